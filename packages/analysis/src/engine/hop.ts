// The result types of `explain`, the command that predicts whether a connection arrives. A connection's path is a list
// of hops, each one step such as DNS or a NetworkPolicy check. This file also builds hops, and combines hops and
// alternative paths into one verdict. The "input" is the objects that were read from manifests or from a cluster.

import type { Explanation, ObjectRef, Position } from '@kubewire/kube-model'
import type { CandidateFix } from './edit.ts'

/**
 * Whether a connection arrives. `partly` means that some connections arrive and others do not. `unknown` means that the
 * input is not enough to decide.
 */
export type Verdict = 'reaches' | 'fails' | 'partly' | 'unknown'

/** Why a connection fails, or why its outcome is unknown. */
export interface Cause {
  /** The object to fix, or the one that is missing. Absent if no object is involved. */
  readonly object?: ObjectRef
  /** The path of the field, such as `spec.selector`; empty for the whole object. */
  readonly field: string
  readonly message: string
  /** The field's position in the manifest files. */
  readonly position?: Position
}

/**
 * One step of a connection, such as the DNS lookup, a Service or a NetworkPolicy check. The stages `egress` and
 * `ingress` are the two directions of NetworkPolicy. The ingress controller's stage is `route`.
 */
export interface Hop {
  readonly stage: 'client' | 'dns' | 'service' | 'egress' | 'ingress' | 'route' | 'backend'
  /** `reaches` if the connection gets past this hop. */
  readonly verdict: Verdict
  /** What happens here, in one line. */
  readonly what: string
  readonly objects: readonly ObjectRef[]
  /** The DNS queries, rules or nginx directives that led to the verdict. */
  readonly steps?: readonly Explanation[]
  readonly cause?: Cause
  /** What to change or, if the verdict is `unknown`, how to find out. */
  readonly fix?: string
  /** True if the verdict is `unknown` but some endpoints, backends or clients certainly fail. */
  readonly failsForSome?: boolean
  /** True if this hop requires a password, a session or a client certificate. */
  readonly needsLogin?: boolean
  /** The source ranges that deny the client, or might. */
  readonly ranges?: readonly string[]
  /** The directive of an nginx snippet that cannot be simulated, if that makes the verdict `unknown`. */
  readonly directive?: string
  /** True if the cluster may have other objects than those of the path, so that its backends are unknown too. */
  readonly doubtsPath?: boolean
}

/** A backend that may receive the connection. */
export interface Arrival {
  /** The Service through which the connection arrives. */
  readonly service?: ObjectRef
  /** The Pod or, for manifest files, its workload. Absent if it is not in the input. */
  readonly workload?: ObjectRef
  readonly port: number
}

/** A condition that the connection depends on and that the objects cannot confirm. */
export interface Assumption {
  readonly what: string
  /** A shell command that checks the condition. */
  readonly check: string
}

/** The result of `explain`. `printDiagnosis` formats it as text. */
export interface Diagnosis {
  readonly verdict: Verdict
  /** The connection and its outcome in one line. */
  readonly summary: string
  /** Absent if the verdict is `reaches`. */
  readonly cause?: Cause
  /** What to change or, if the verdict is `unknown`, how to find out. */
  readonly fix?: string
  readonly hops: readonly Hop[]
  /** Every backend that may receive the connection. Empty if the verdict is `fails`. */
  readonly backends?: readonly Arrival[]
  /** If the verdict is `reaches`, what could still fail on this path, the most likely first. */
  readonly assumptions?: readonly Assumption[]
  /** What was assumed, and what was not evaluated. */
  readonly notes: readonly string[]
  /** The notes whose assumption a real connection would confirm or refute, each with its stage and objects. */
  readonly unobserved?: readonly (Pick<Hop, 'stage' | 'objects'> & { readonly note: string })[]
}

/** Creates a hop that the connection gets past. */
export function passingHop(
  stage: Hop['stage'],
  what: string,
  objects: readonly ObjectRef[] = [],
  steps: readonly Explanation[] = [],
): Hop {
  return { stage, verdict: 'reaches', what, objects, ...(steps.length > 0 ? { steps } : {}) }
}

/** The description of a hop that fails or is unknown: what is wrong, in which object and field, and how to fix it. */
export interface HopProblem extends Pick<Hop, 'needsLogin' | 'ranges'> {
  readonly what: string
  readonly object?: ObjectRef | undefined
  readonly field?: string
  /** The message of the cause. Defaults to `what`. */
  readonly message?: string
  readonly fix: string
  /**
   * Changes to the objects that may fix the problem, the best first. `explain` simulates them to find out. Without any,
   * `fix` is offered.
   */
  readonly candidateFixes?: readonly CandidateFix[]
  readonly steps?: readonly Explanation[]
}

/** A hop whose candidate fixes have not been simulated yet. */
export type HopWithCandidateFixes = Hop & Pick<HopProblem, 'candidateFixes'>

/** Creates a hop at which the connection fails. */
export function failingHop(stage: Hop['stage'], problem: HopProblem): HopWithCandidateFixes {
  const { what, object, field = '', message = what, fix, candidateFixes = [], steps, needsLogin, ranges } = problem
  const cause = { ...(object === undefined ? {} : { object }), field, message }
  return {
    ...passingHop(stage, what, object === undefined ? [] : [object], steps),
    verdict: 'fails',
    cause,
    fix,
    candidateFixes,
    ...(needsLogin && { needsLogin }),
    ...(ranges && { ranges }),
  }
}

/** Creates a hop whose outcome cannot be determined from the input. */
export function unknownHop(stage: Hop['stage'], problem: HopProblem): Hop {
  return { ...failingHop(stage, problem), verdict: 'unknown' }
}

/**
 * Returns the hop that determines a path's verdict: the first that is `fails`, else `unknown`, else `partly`. Returns
 * undefined if every hop passes.
 */
export function decidingHop(hops: readonly Hop[]): Hop | undefined {
  const firstWith = (verdict: Verdict): Hop | undefined => hops.find((hop) => hop.verdict === verdict)
  return firstWith('fails') ?? firstWith('unknown') ?? firstWith('partly')
}

/** Returns the `fails` and `partly` hops other than the deciding one, such as a second policy that denies access. */
export function furtherFailures(hops: readonly Hop[]): readonly Hop[] {
  const deciding = decidingHop(hops)
  return hops.filter((hop) => hop !== deciding && (hop.verdict === 'fails' || hop.verdict === 'partly'))
}

/** Returns the verdict of the deciding hop, or `reaches` if every hop passes. */
export function verdictOf(hops: readonly Hop[]): Verdict {
  return decidingHop(hops)?.verdict ?? 'reaches'
}

/** Returns the path with the best verdict, in the order `reaches`, `partly`, `unknown`, `fails`. */
export function bestByVerdict<T extends { readonly hops: readonly Hop[] }>(paths: readonly T[]): T | undefined {
  return (['reaches', 'partly', 'unknown', 'fails'] as const)
    .map((verdict) => paths.find(({ hops }) => verdictOf(hops) === verdict))
    .find(Boolean)
}

/**
 * Returns the Services to which the request is sent, as `svc/NAMESPACE/NAME`. Includes Services that are not in the
 * input. The list is empty if the verdict is `fails`, or if the request may go elsewhere.
 */
export function routedServices({ verdict, hops, backends = [] }: Diagnosis): readonly string[] {
  if (verdict === 'fails' || hops.some(({ directive, doubtsPath }) => directive !== undefined || doubtsPath)) return []
  // `backends` may omit a Service that is missing from the input, but the hops after the last routing step name it.
  const afterRoute = hops
    .slice(hops.findLastIndex(({ stage }) => stage === 'route') + 1)
    .flatMap(({ objects }) => objects)
  const services = [
    ...backends.flatMap(({ service }) => service ?? []),
    ...afterRoute.filter(({ kind }) => kind === 'Service'),
  ]
  return services.map(({ namespace, name }) => `svc/${namespace}/${name}`)
}

/** Appends `rest()` to a path, unless the path has already failed. */
export function continueUnlessFailed<T>(hops: readonly Hop[], rest: () => readonly T[]): readonly (Hop | T)[] {
  return verdictOf(hops) === 'fails' ? hops : [...hops, ...rest()]
}

/**
 * Combines paths that each carry a share of the connections, such as one for each endpoint. Returns the worst path, in
 * the order `fails`, `partly`, `unknown`, `reaches`. If only some paths fail, the failing hops of the result become
 * `partly`, or `unknown` if every path that does not fail is `unknown`.
 *
 * @param noun - What the paths represent, for messages such as "for 1 of 3 endpoints".
 */
export function combineTrafficShares(paths: readonly (readonly Hop[])[], noun: string): readonly Hop[] {
  const withVerdict = (verdict: Verdict): readonly (readonly Hop[])[] =>
    paths.filter((hops) => verdictOf(hops) === verdict)
  const failingPaths = withVerdict('fails')
  const unknownPaths = withVerdict('unknown')
  const [failing] = failingPaths
  if (failing === undefined) return withVerdict('partly')[0] ?? unknownPaths[0] ?? paths[0] ?? []
  if (failingPaths.length === paths.length) return failing
  const areOthersUnknown = failingPaths.length + unknownPaths.length === paths.length
  return failing.map((hop): Hop => {
    if (hop.verdict !== 'fails') return hop
    const what = `for ${failingPaths.length} of ${paths.length} ${noun}, ${hop.what}`
    if (!areOthersUnknown) return { ...hop, verdict: 'partly', what }
    const reason = decidingHop(unknownPaths[0] ?? [])?.what
    return { ...hop, verdict: 'unknown', what: `${what}; the others are not known: ${reason}`, failsForSome: true }
  })
}

/**
 * Combines alternative paths when the input does not show which one is taken. If their verdicts differ, returns the
 * first failing path, or else the first that is not `reaches`, with its `fails` and `partly` hops changed to `unknown`.
 * For those hops, `what` says what is not known, and `fix` says how to find out.
 */
export function combineAlternatives(paths: readonly (readonly Hop[])[], what: string, fix: string): readonly Hop[] {
  const [first = []] = paths
  if (paths.every((hops) => verdictOf(hops) === verdictOf(first))) return first
  const worst =
    paths.find((hops) => verdictOf(hops) === 'fails') ?? paths.find((hops) => verdictOf(hops) !== 'reaches') ?? first
  return worst.map((hop) =>
    hop.verdict === 'fails' || hop.verdict === 'partly'
      ? { ...hop, verdict: 'unknown', what: `${what}; in one case, ${hop.what}`, fix, candidateFixes: [] }
      : hop,
  )
}
