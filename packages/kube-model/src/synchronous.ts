// Rejects promises in the results of user-written functions that must be synchronous. Plain JavaScript has no type
// check, and a promise looks like an empty object to the code that reads the result.

/**
 * Returns `result`, unless it is a promise. `source` names the function in the error.
 *
 * @param parts - the values that must not be promises, if there are more than `result` itself
 * @throws Error for a promise. Its later rejection is ignored, because an unhandled one would end the process.
 */
export function expectSynchronous<T>(result: T, source: string, parts: Iterable<unknown> = [result]): T {
  let hasPromise = false
  for (const part of parts) {
    if (typeof part !== 'object' || part === null || !('then' in part) || typeof part.then !== 'function') continue
    hasPromise = true
    Promise.resolve(part).catch(() => {})
  }
  if (hasPromise) throw new Error(`${source} returns a promise, but must be synchronous`)
  return result
}

/** Returns `value`, and each object or function that is nested in it. */
export function nestedValuesOf(value: unknown): ReadonlySet<unknown> {
  // Iterating a Set also visits the members that are added meanwhile.
  const found = new Set([value])
  for (const one of found) {
    if (typeof one !== 'object' || one === null || ArrayBuffer.isView(one)) continue
    for (const member of one instanceof Map || one instanceof Set ? one.values() : Object.values(one))
      if (typeof member === 'object' || typeof member === 'function') found.add(member)
  }
  return found
}
