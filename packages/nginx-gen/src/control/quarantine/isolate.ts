// Finds the Ingresses that nginx rejects by running `nginx -t` on batches of them, guided by its error message. The
// usual cause is a snippet: raw nginx configuration in an annotation such as `configuration-snippet`.
// ../sync/find-rejected.ts calls it.

import type { Ingress } from '@kubewire/kube-model'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { snippetVariables } from '../../read/annotations/variables.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'

/** The error that `nginx -t` reported. */
export interface Rejection {
  readonly message: string
  /** The text of the configuration line that the message refers to. */
  readonly statement?: string | undefined
}

/** Tests a configuration that has only these Ingresses. Resolves to `undefined` if nginx accepts it. */
export type IngressTest<R extends Rejection> = (ingresses: readonly Ingress[]) => Promise<R | undefined>

/** The Ingresses of one `nginx -t` test. */
type Batch = readonly Ingress[]

const batchSize = 16

/**
 * Returns the Ingresses that are invalid by themselves, each with its error. It does not find conflicts between two
 * valid Ingresses; the bisection in search.ts does.
 *
 * @param parallel - the maximum number of concurrent tests
 */
export async function findInvalidIngresses<R extends Rejection>(
  suspects: readonly Ingress[],
  test: IngressTest<R>,
  concurrency = 1,
): Promise<ReadonlyMap<Ingress, R>> {
  const invalid = new Map<Ingress, R>()
  let validIngressCount = 0
  let failedBatchCount = 0
  const withSnippets = suspects.filter((ingress) => snippetsOf(ingress).length > 0)
  // Ingresses without snippets rarely fail, so they all go into one batch.
  const batches: Batch[] = [suspects.filter((ingress) => snippetsOf(ingress).length === 0)]
  for (let at = 0; at < withSnippets.length; at += batchSize) batches.push(withSnippets.slice(at, at + batchSize))

  // Tests one batch. If it fails, records the Ingresses that the error proves invalid, and queues the rest again.
  const testBatch = async (queued: Batch): Promise<void> => {
    const batch = queued.filter((ingress) => !invalid.has(ingress))
    const rejection = batch.length === 0 ? undefined : await test(batch)
    if (rejection === undefined) {
      validIngressCount += batch.length
      return
    }
    failedBatchCount++
    const mentionedInError = batch.length === 1 ? batch : batch.filter((ingress) => errorRefersTo(ingress, rejection))
    const certainlyInvalid = withSnippets.filter((ingress) => hasSameError(ingress, rejection))
    if (batch.length === 1 || identifiesOneIngress(rejection, mentionedInError))
      certainlyInvalid.push(...mentionedInError)
    for (const ingress of certainlyInvalid) invalid.set(ingress, rejection)
    batches.push(...batchesAfterFailure(batch, mentionedInError))
  }

  const batchesAfterFailure = (failed: Batch, mentionedInError: readonly Ingress[]): readonly Batch[] => {
    // This is an estimate: each failed test indicates at least one invalid Ingress. The margin of 2 keeps the first two
    // failures from deciding it.
    const areMostInvalid = failedBatchCount > validIngressCount + 2
    const isSmallBatch = failed.length > 1 && failed.length <= batchSize
    // Testing each Ingress alone is then cheaper than bisecting.
    if (areMostInvalid && isSmallBatch) return failed.map((ingress) => [ingress])
    // The next test of this batch skips the Ingresses that are now known to be invalid.
    if (failed.some((ingress) => invalid.has(ingress))) return [failed]
    return splitBatch(failed, mentionedInError)
  }

  await testAll(batches, testBatch, concurrency)
  return invalid
}

/** Empties `batches` from its end, with at most `concurrency` tests at a time. A test may add further batches. */
async function testAll(
  batches: Batch[],
  testBatch: (batch: Batch) => Promise<void>,
  concurrency: number,
): Promise<void> {
  const running = new Set<Promise<void>>()
  while (batches.length + running.size > 0) {
    const next = running.size < concurrency ? batches.pop() : undefined
    if (next === undefined) await Promise.race(running)
    else {
      const run: Promise<void> = testBatch(next).finally(() => running.delete(run))
      running.add(run)
    }
  }
}

/** Splits a failed batch so that each Ingress that the error refers to is alone. If there is none, halves it. */
function splitBatch(batch: Batch, mentionedInError: readonly Ingress[]): readonly Batch[] {
  if (mentionedInError.length > 0) {
    const others = batch.filter((ingress) => !mentionedInError.includes(ingress))
    return [others, ...mentionedInError.map((ingress) => [ingress])]
  }
  const middle = Math.floor(batch.length / 2)
  return [batch.slice(0, middle), batch.slice(middle)]
}

/** Reports whether the error refers to exactly one Ingress, and the rejected line is in a snippet of that Ingress. */
function identifiesOneIngress(rejection: Rejection, mentionedInError: readonly Ingress[]): boolean {
  const [ingress] = mentionedInError
  if (ingress === undefined || mentionedInError.length > 1) return false
  // For a duplicate, nginx reports the second occurrence, which may belong to a valid Ingress.
  return containsStatement(ingress, rejection) && !/duplicate|already/.test(rejection.message)
}

/**
 * Wraps a test so that, if it fails on an unknown variable, it is repeated with an Ingress from `all` that defines the
 * variable. Variables are global in nginx, so one Ingress's snippet may rely on another's.
 */
export function withUnknownVariableRetry<R extends Rejection>(
  all: readonly Ingress[],
  test: IngressTest<R>,
): IngressTest<R> {
  return async (ingresses) => {
    const rejection = await test(ingresses)
    const name = rejection && unknownVariableOf(rejection)
    if (name === undefined) return rejection
    const definers = all.filter((other) => !ingresses.includes(other) && snippetVariables(other).has(name))
    if (definers.length === 0) return rejection
    // The repeated test may in turn fail on another variable.
    const retest = withUnknownVariableRetry(
      all.filter((other) => !definers.includes(other)),
      test,
    )
    for (const definer of definers) if ((await retest([...ingresses, definer])) === undefined) return undefined
    return rejection
  }
}

const snippetsOf = memoizeByIdentity(({ metadata }: Ingress) =>
  Object.entries(metadata?.annotations ?? {}).flatMap(([key, text]) =>
    /\/(?:configuration|server|auth|stream)-snippet$/.test(key) ? [text] : [],
  ),
)

const snippetDirectiveNames = memoizeByIdentity(
  (ingress: Ingress) =>
    new Set(flattenDirectives(snippetsOf(ingress).flatMap(snippetDirectives)).map(({ name }) => name)),
)

function unknownVariableOf({ message }: Rejection): string | undefined {
  return /unknown "(\w+)" variable/.exec(message)?.[1]
}

/** Reports whether one of the Ingress's snippets contains the line that nginx rejected. */
function containsStatement(ingress: Ingress, { statement = '' }: Rejection): boolean {
  return (
    // The line must contain a directive, since a lone `}` could come from any snippet.
    /[;{]/.test(statement) &&
    snippetsOf(ingress).some((text) => text.split('\n').some((line) => line.trim() === statement))
  )
}

/** Reports whether the error refers to a line, variable or value in this Ingress's annotations. */
export function errorRefersTo(ingress: Ingress, rejection: Rejection): boolean {
  if (containsStatement(ingress, rejection)) return true
  const variable = unknownVariableOf(rejection)
  if (variable !== undefined)
    return snippetsOf(ingress).some((text) => new RegExp(`\\$\\{?${variable}\\b`, 'i').test(text))
  // For an error that shows no complete directive, look for the last value that the message quotes.
  const quoted = [...rejection.message.matchAll(/"([^"]+)"/g)].at(-1)?.[1]
  if (rejection.statement?.includes(';') || quoted === undefined) return false
  return Object.values(ingress.metadata?.annotations ?? {}).some((text) => text.includes(quoted))
}

/**
 * Reports whether the Ingress must fail with the same error, so that it needs no test of its own. That is true of
 * errors that do not depend on the directive's context, such as an unknown directive.
 */
function hasSameError(ingress: Ingress, rejection: Rejection): boolean {
  const unknown = /unknown directive "([^"]+)"/.exec(rejection.message)?.[1]
  if (unknown !== undefined) return snippetDirectiveNames(ingress).has(unknown)
  return /invalid (?:number of arguments|value)/.test(rejection.message) && containsStatement(ingress, rejection)
}
