// Finds the Ingresses that nginx rejects by running `nginx -t` on batches of them, guided by its error message. The
// usual cause is a snippet: raw nginx configuration in an annotation such as `configuration-snippet`.

import type { Ingress } from '@kubewire/kube-model'
import { snippetVariables } from '../../read/annotations/variables.ts'
import {
  errorRefersTo,
  hasSameError,
  identifiesOneIngress,
  type Rejection,
  snippetsOf,
  unknownVariableOf,
} from './match-error.ts'

/** Tests a configuration that has only these Ingresses. Resolves to `undefined` if nginx accepts it. */
export type IngressTest<R extends Rejection> = (ingresses: readonly Ingress[]) => Promise<R | undefined>

/** The Ingresses of one `nginx -t` test. */
type Batch = readonly Ingress[]

const batchSize = 16

/**
 * Returns the Ingresses that are invalid by themselves, each with its error. It does not find conflicts between two
 * valid Ingresses; the bisection in search.ts does.
 *
 * @param concurrency - the maximum number of concurrent tests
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
