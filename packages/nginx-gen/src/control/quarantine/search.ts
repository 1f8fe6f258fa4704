// Finds by bisection the items that make a test fail. The controller uses it with `nginx -t` to find invalid Ingresses
// and settings. It does no I/O other than through the test that it is given.

/** An item that makes the test fail: the last item of the shortest failing prefix of the list. */
export interface Guilty<T, R> {
  readonly item: T
  /** The error that the test returned for that prefix. */
  readonly refusal: R
}

/**
 * The result of `findGuilty`. `guilty` lists the items that make the test fail, in the order in which they were found.
 */
export interface Guilt<T, R> {
  readonly guilty: readonly Guilty<T, R>[]
  /** Whether the test passes without the items that were found. */
  readonly isResolved: boolean
  readonly testCount: number
}

/**
 * Finds the items that make a test fail. It bisects for the shortest failing prefix, removes that prefix's last item,
 * and repeats, which costs about log2(n) tests for each item found. It finds nothing if even the empty list fails.
 *
 * Of two items that conflict, the later one is reported. So start the list with the items that are already in use.
 *
 * @param items - the candidates, which must be distinct; the caller has already seen the test fail on the whole list
 * @param refusal - the error from that failed test
 * @param testSubset - tests a subset and returns its error, or `undefined` if it passes; it must give consistent
 * results during the search
 * @param limit - the maximum number of items to find; unlimited by default
 */
export async function findGuilty<T, R>(
  items: readonly T[],
  refusal: R,
  testSubset: (kept: readonly T[]) => Promise<R | undefined>,
  limit: number = Number.POSITIVE_INFINITY,
): Promise<Guilt<T, R>> {
  let testCount = 0
  const test = (kept: readonly T[]): Promise<R | undefined> => {
    testCount++
    return testSubset(kept)
  }
  const guilty: Guilty<T, R>[] = []
  let kept = items
  let lastError: R | undefined = refusal
  while (guilty.length < limit && lastError !== undefined) {
    const found = await lastOfFailingPrefix(kept, lastError, test)
    if (found === undefined) break
    guilty.push(found)
    kept = kept.filter((item) => item !== found.item)
    lastError = await test(kept)
  }
  return { guilty, isResolved: lastError === undefined, testCount }
}

// Returns the last item of the shortest failing prefix, or `undefined` if even the empty list fails.
async function lastOfFailingPrefix<T, R>(
  items: readonly T[],
  refusal: R,
  testSubset: (kept: readonly T[]) => Promise<R | undefined>,
): Promise<Guilty<T, R> | undefined> {
  if (items.length === 0 || (await testSubset([])) !== undefined) return undefined
  let passingLength = 0
  let failingLength = items.length
  let lastError = refusal
  while (failingLength - passingLength > 1) {
    const middle = Math.floor((passingLength + failingLength) / 2)
    const error = await testSubset(items.slice(0, middle))
    if (error === undefined) passingLength = middle
    else {
      failingLength = middle
      lastError = error
    }
  }
  return { item: items[failingLength - 1] as T, refusal: lastError }
}
