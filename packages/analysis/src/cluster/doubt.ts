// Defines `Doubt`, and the doubts about single objects that all kinds of traffic share.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hasAllOfKind } from '../input/completeness.ts'
import type { Input } from '../input/input.ts'
import { podIndex } from '../input/pod-index.ts'
import { placeholderPattern } from '../input/repository-files.ts'
import { endpointSlicesOf } from '../input/slices-of.ts'
import { type DoubtReason, invalidField, type MissingObject, missingObject } from './doubt-reason.ts'
import { printRemedy, type RemedySyntax } from './remedy.ts'

/** Why a simulated answer rests on a guess. Neither an assertion about it nor the negation passes. */
export interface Doubt {
  readonly what: string
  readonly reason: DoubtReason
  /** What to change or try. It names no setting, because `printRemedy` adds that from `reason`. */
  readonly fix?: string
  readonly object?: ObjectRef | undefined
  readonly field?: string
  readonly message?: string
  /** True if an assertion that expects exactly the simulated answer still passes, because it states the missing fact. */
  readonly allowsExpected?: boolean
}

export const placeholderFix = 'give it a value, as under variables in kubewire.yaml'

/** The objects, and whether they are declared to be the whole cluster. */
export interface KnownObjects {
  readonly input: Input
  readonly isComplete: boolean
}

/** Prints the first doubt that leaves an assertion undecided. `isMet` says whether the simulated answer satisfies it. */
export function whyUndecided(doubts: readonly Doubt[], syntax: RemedySyntax, isMet = false): string | undefined {
  const doubt = doubts.find(({ allowsExpected }) => !(allowsExpected && isMet))
  return doubt && `${doubt.what}; ${printRemedy(doubt.fix, doubt.reason, syntax)}`
}

/** Returns the reason and remedy for an object that may exist although the input lacks it. */
export function notInInput({ isCluster }: Input, object: MissingObject): Required<Pick<Doubt, 'reason' | 'fix'>> {
  const { kind, namespace } = object
  const scope = namespace === undefined ? '' : ` in namespace ${namespace}`
  return isCluster
    ? { reason: missingObject(object), fix: `run it with permission to list ${kind} objects${scope}` }
    : { reason: missingObject(object, { name: 'complete' }), fix: `add the files that define the ${kind}` }
}

const rejectionsOf = memoizeByIdentity((problems: Input['problems']) =>
  Map.groupBy(
    // The message quotes the value. A placeholder in it is substituted before the object is applied.
    problems.filter(({ code, message }) => code === 'CLI_REFUSED' && !placeholderPattern.test(message)),
    ({ object }) => printRef(object),
  ),
)

/** If the API server rejects an object, the cluster has an earlier version of it, or none. */
export function invalidObjectDoubts({ input }: KnownObjects, objects: readonly ObjectRef[]): readonly Doubt[] {
  return objects
    .flatMap((object) => rejectionsOf(input.problems).get(printRef(object)) ?? [])
    .map(({ object, path: field, message }) => ({
      what: `the API server rejects ${printRef(object)}: ${field}: ${message}`,
      reason: invalidField(field),
      fix: 'correct the field',
      object,
      field,
      message,
    }))
}

/** Doubts that a Service has no endpoints, if something outside the files may create them. */
export function unknownPodDoubts({ input, isComplete }: KnownObjects, object: ObjectRef): readonly Doubt[] {
  const { snapshot, objects } = input
  if (hasAllOfKind(input, isComplete, 'EndpointSlice', object.namespace)) return []
  const service = snapshot.services.get(object.name, object.namespace)
  if (service !== undefined) {
    const { selector: matchLabels = {}, type } = service.spec ?? {}
    const selectsPods =
      Object.keys(matchLabels).length > 0 && podIndex(objects).select(object.namespace, { matchLabels }).length > 0
    if (type === 'ExternalName' || selectsPods || endpointSlicesOf(snapshot, service).length > 0) return []
  }
  const what = `the Pods of ${printRef(object)} are not in the files`
  const reason = missingObject({ ...object, kind: 'Pod' }, { name: 'complete' })
  return [{ what, reason, fix: 'add their workload', object, allowsExpected: true }]
}

/** Doubts any denial, if a subdirectory that cannot be simulated has networking objects. */
export function denialDoubts({ input, isComplete }: KnownObjects): readonly Doubt[] {
  if (isComplete) return []
  return (input.unreadSubdirectories ?? []).map((directory) => subdirectoryDoubt(directory, 'may allow this'))
}

/** @param effect - what the subdirectory's objects do to the answer */
export function subdirectoryDoubt(directory: string, effect: string): Doubt {
  return {
    what: `the subdirectory ${directory} was not read, and its objects ${effect}`,
    reason: missingObject({ kind: 'directory', name: directory }),
    fix: 'list it under manifests or, if it is not deployed, list the files instead of their directory',
  }
}
