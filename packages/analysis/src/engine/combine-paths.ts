// Combines the branches of a connection into the one path that is reported. That path keeps the other branches, so
// that no doubt or backend is lost.

import { printRef } from '@kubewire/kube-model'
import type { Doubt } from '../cluster/doubt.ts'
import { invalidField } from '../cluster/doubt-reason.ts'
import { backendsOf, bestByVerdict, decidingHop, type EngineHop, type Verdict, verdictOf, weakenHop } from './hop.ts'

type Path = readonly EngineHop[]

/** Keeps the doubts and backends of the `others` with a path. */
export function withOtherPaths(reported: Path, others: readonly Path[], marks: Partial<EngineHop> = {}): Path {
  const last = reported.at(-1)
  if (last === undefined || others.length === 0) return reported
  return reported.with(-1, { ...marks, ...last, otherPaths: [...(last.otherPaths ?? []), ...others] })
}

const without = (paths: readonly Path[], path: Path): readonly Path[] => paths.filter((other) => other !== path)

function worstOf(paths: readonly Path[]): Path {
  const firstWith = (verdict: Verdict): Path | undefined => paths.find((hops) => verdictOf(hops) === verdict)
  return firstWith('fails') ?? firstWith('partly') ?? firstWith('unknown') ?? paths[0] ?? []
}

/**
 * Summarizes paths that each carry a share of the connections, such as one for each endpoint. Returns the worst path,
 * in the order `fails`, `partly`, `unknown`, `reaches`. If only some paths fail, the failing hops of the result become
 * `partly`, or `unknown` if every path that does not fail is `unknown`.
 *
 * @param noun - What the paths represent, for messages such as "for 1 of 3 endpoints".
 */
export function summarizeTrafficShares(paths: readonly Path[], noun: string): Path {
  const others = paths.filter((hops) => verdictOf(hops) !== 'fails')
  if (others.length === 0) return worstOf(paths)
  const areOthersUnknown = others.every((hops) => verdictOf(hops) === 'unknown')
  return worstOf(paths).map((hop): EngineHop => {
    if (hop.verdict !== 'fails') return hop
    const what = `for ${paths.length - others.length} of ${paths.length} ${noun}, ${hop.what}`
    if (!areOthersUnknown) return { ...hop, verdict: 'partly', what }
    const reason = decidingHop(others[0] ?? [])?.what
    return { ...hop, verdict: 'unknown', what: `${what}; the others are not known: ${reason}`, failsForSome: true }
  })
}

/** Like `summarizeTrafficShares`, but keeps the other paths. */
export function combineTrafficShares(paths: readonly Path[], noun: string): Path {
  const reported = summarizeTrafficShares(paths, noun).map((hop) =>
    hop.failsForSome ? { ...hop, doubt: invalidField(hop.cause?.field ?? '') } : hop,
  )
  return withOtherPaths(reported, without(paths, worstOf(paths)))
}

/**
 * Combines alternative paths when the input does not show which one is taken. The doubt applies to each fact on which
 * they differ:
 *
 * - For the verdict, the result is the first failing path, or else the first that is not `reaches`, with its `fails`
 *   and `partly` hops changed to `unknown`.
 * - For the backends, the last hop gets `doubtsPath`.
 */
export function combineAlternatives(paths: readonly Path[], doubt: Doubt): Path {
  const [first = []] = paths
  const marks = haveSameBackends(paths) ? {} : { doubtsPath: true, doubt: doubt.reason }
  if (paths.every((hops) => verdictOf(hops) === verdictOf(first))) return withOtherPaths(first, paths.slice(1), marks)
  const worst =
    paths.find((hops) => verdictOf(hops) === 'fails') ?? paths.find((hops) => verdictOf(hops) !== 'reaches') ?? first
  // If every other path is a denial in doubt, then deciding that denial decides the answer.
  const others: readonly (EngineHop | undefined)[] = paths.map(decidingHop).filter((hop) => hop?.verdict !== 'fails')
  const denial = others.every((hop) => hop?.isBypassable) ? others[0] : undefined
  const remedy = denial?.doubt ? { reason: denial.doubt, fix: `${denial.what}: ${denial.fix}` } : doubt
  const reported = worst.map((hop) =>
    hop.verdict === 'fails' || hop.verdict === 'partly'
      ? weakenHop({ ...hop, what: `${doubt.what}; in one case, ${hop.what}` }, remedy)
      : hop,
  )
  return withOtherPaths(reported, without(paths, worst), marks)
}

/** A path that is stopped before any backend, as by a source range, does not count. */
function haveSameBackends(paths: readonly Path[]): boolean {
  const keys = paths.map((hops) =>
    [...new Set(backendsOf(hops).map(({ service, port }) => `${printRef(service)} ${port}`))].sort().join(),
  )
  return new Set(keys.filter(Boolean)).size <= 1
}

/** Combines paths among which the client can choose. Returns the most open one or, of several, the longest. */
export function combineChoices(paths: readonly Path[]): Path {
  return bestByVerdict(paths.toSorted((a, b) => b.length - a.length).map((hops) => ({ hops })))?.hops ?? []
}
