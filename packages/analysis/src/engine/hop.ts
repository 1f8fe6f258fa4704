// The result of `explain`: a list of hops, and how hops and alternative paths add up to a verdict.

import type { Explanation, ObjectRef, Position } from '@kubewire/kube-model'
import type { Edit } from './edit.ts'

/** `partly` means that some connections arrive and others do not; `unknown`, that the input does not decide it. */
export type Verdict = 'reaches' | 'fails' | 'partly' | 'unknown'

/** Why a connection fails, or why that is not known. */
export interface Cause {
  /** The object to fix, or the one that is missing. Absent if no object is involved. */
  readonly object?: ObjectRef
  /** The path of the field, such as `spec.selector`; empty for the whole object. */
  readonly field: string
  readonly message: string
  /** Where the field is in the files. */
  readonly position?: Position
}

/** One step of a connection. */
export interface Hop {
  readonly stage: 'client' | 'dns' | 'service' | 'egress' | 'ingress' | 'route' | 'backend'
  /** `reaches` if the connection gets past this hop. */
  readonly verdict: Verdict
  /** What happens here, in one line. */
  readonly what: string
  readonly objects: readonly ObjectRef[]
  /** The details: queries, rules or directives. */
  readonly steps?: readonly Explanation[]
  readonly cause?: Cause
  /** What to change or, for `unknown`, what would decide it. */
  readonly fix?: string
  /** For `unknown`: some endpoints, backends or clients certainly fail, and the others are not known. */
  readonly failsForSome?: boolean
  /** It asks for a password, a session or a client certificate. */
  readonly needsLogin?: boolean
  /** The source ranges that deny the client, or may. */
  readonly ranges?: readonly string[]
}

/** Where a connection may end. */
export interface Arrival {
  /** The Service through which it gets there. */
  readonly service?: ObjectRef
  /** The Pod, or on files its workload. Absent if it is not in the input. */
  readonly workload?: ObjectRef
  readonly port: number
}

/** Something that no object shows. */
export interface Assumption {
  readonly what: string
  /** A shell command that shows whether it holds. */
  readonly check: string
}

/** The answer of `explain`. */
export interface Diagnosis {
  readonly verdict: Verdict
  /** The question and its answer in one line. */
  readonly summary: string
  /** Absent if the verdict is `reaches`. */
  readonly cause?: Cause
  /** What to change or, for `unknown`, what would decide it. */
  readonly fix?: string
  readonly hops: readonly Hop[]
  /** Every backend that may get the connection; empty if it fails. */
  readonly backends?: readonly Arrival[]
  /** For `reaches`: what could still fail on this path, the most likely first. */
  readonly assumptions?: readonly Assumption[]
  /** What was assumed, and what was not evaluated. */
  readonly notes: readonly string[]
  /** The notes that a real connection would settle, each with the stage and the objects that it is about. */
  readonly unobserved?: readonly (Pick<Hop, 'stage' | 'objects'> & { readonly note: string })[]
}

/** A hop that the connection gets past. */
export function passes(
  stage: Hop['stage'],
  what: string,
  objects: readonly ObjectRef[] = [],
  steps: readonly Explanation[] = [],
): Hop {
  return { stage, verdict: 'reaches', what, objects, ...(steps.length > 0 ? { steps } : {}) }
}

/** What is wrong at a hop. */
export interface Trouble extends Pick<Hop, 'needsLogin' | 'ranges'> {
  readonly what: string
  readonly object?: ObjectRef | undefined
  readonly field?: string
  /** Default: `what`. */
  readonly message?: string
  readonly fix: string
  /** Fixes to try, the best first. `fix` is offered if there is none. */
  readonly edits?: readonly Edit[]
  readonly steps?: readonly Explanation[]
}

/** A hop before its fixes have been tried. */
export type UntriedHop = Hop & Pick<Trouble, 'edits'>

/** A hop at which the connection ends. */
export function fails(stage: Hop['stage'], trouble: Trouble): UntriedHop {
  const { what, object, field = '', message = what, fix, edits = [], steps, needsLogin, ranges } = trouble
  const cause = { ...(object === undefined ? {} : { object }), field, message }
  return {
    ...passes(stage, what, object === undefined ? [] : [object], steps),
    verdict: 'fails',
    cause,
    fix,
    edits,
    ...(needsLogin && { needsLogin }),
    ...(ranges && { ranges }),
  }
}

/** A hop that the input does not decide. */
export function unknown(stage: Hop['stage'], trouble: Trouble): Hop {
  return { ...fails(stage, trouble), verdict: 'unknown' }
}

/** The hop that decides a path: a certain failure outweighs any doubt. */
export function decidingHop(hops: readonly Hop[]): Hop | undefined {
  return (['fails', 'unknown', 'partly'] as const)
    .map((verdict) => hops.find((hop) => hop.verdict === verdict))
    .find(Boolean)
}

/** The failures besides the deciding one, such as a second policy that denies the connection. */
export function furtherFailures(hops: readonly Hop[]): readonly Hop[] {
  const deciding = decidingHop(hops)
  return hops.filter((hop) => hop !== deciding && (hop.verdict === 'fails' || hop.verdict === 'partly'))
}

/** The verdict of a path. */
export function verdictOf(hops: readonly Hop[]): Verdict {
  return decidingHop(hops)?.verdict ?? 'reaches'
}

/** The Services to which an Ingress or route leads a request, as `svc/NAMESPACE/NAME`; also those that the input lacks. */
export function routedServices({ verdict, hops, backends = [] }: Diagnosis): readonly string[] {
  const behind = hops.slice(hops.findLastIndex(({ stage }) => stage === 'route') + 1).flatMap(({ objects }) => objects)
  const services = [
    ...backends.flatMap(({ service }) => service ?? []),
    ...behind.filter(({ kind }) => kind === 'Service'),
  ]
  return verdict === 'fails' ? [] : services.map(({ namespace, name }) => `svc/${namespace}/${name}`)
}

/** Appends the rest of a path, unless it has ended. */
export function andThen<T>(hops: readonly Hop[], rest: () => readonly T[]): readonly (Hop | T)[] {
  return verdictOf(hops) === 'fails' ? hops : [...hops, ...rest()]
}

/** One path for several that share the connections: the worst, with a failure weakened to what holds for all. */
export function shared(paths: readonly (readonly Hop[])[], noun: string): readonly Hop[] {
  const having = (verdict: Verdict): readonly (readonly Hop[])[] => paths.filter((hops) => verdictOf(hops) === verdict)
  const [failing] = having('fails')
  if (failing === undefined) return having('partly')[0] ?? having('unknown')[0] ?? paths[0] ?? []
  const count = having('fails').length
  if (count === paths.length) return failing
  const verdict = count + having('unknown').length === paths.length ? 'unknown' : 'partly'
  const rest =
    verdict === 'unknown' ? `; the others are not known: ${decidingHop(having('unknown')[0] ?? [])?.what}` : ''
  return failing.map((hop) =>
    hop.verdict === 'fails'
      ? {
          ...hop,
          verdict,
          what: `for ${count} of ${paths.length} ${noun}, ${hop.what}${rest}`,
          ...(verdict === 'unknown' && { failsForSome: true }),
        }
      : hop,
  )
}

/** One path for several of which the input does not say which is taken. */
export function either(paths: readonly (readonly Hop[])[], what: string, fix: string): readonly Hop[] {
  const [first = []] = paths
  if (paths.every((hops) => verdictOf(hops) === verdictOf(first))) return first
  const worst =
    paths.find((hops) => verdictOf(hops) === 'fails') ?? paths.find((hops) => verdictOf(hops) !== 'reaches') ?? first
  return worst.map((hop) =>
    hop.verdict === 'fails' || hop.verdict === 'partly'
      ? { ...hop, verdict: 'unknown', what: `${what}; in one case, ${hop.what}`, fix, edits: [] }
      : hop,
  )
}
