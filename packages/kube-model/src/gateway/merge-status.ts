// Merges this controller's conditions into the status of a Gateway API object, and keeps what other controllers have
// written there. "Stored" is the status that the API server has now, and "wanted" is what this controller has computed.

import { deepEqual } from '../deep-equal.ts'
import type { GatewayReference } from '../objects/gateway.ts'
import {
  type Condition,
  ignoredOptionsCondition,
  shadowedByGatewayType,
  shadowedByHttpRouteType,
} from './conditions.ts'

interface StoredConditions {
  readonly conditions?: readonly {
    readonly type: string
    readonly status: string
    readonly message?: string
    readonly lastTransitionTime?: string
  }[]
}

/** An entry of a route's `status.parents` or a policy's `status.ancestors`, as stored in the API server. */
interface StoredEntry extends StoredConditions {
  readonly controllerName?: string
  readonly parentRef?: GatewayReference
  readonly ancestorRef?: GatewayReference
}

/** The fields of a stored status that are merged. Which ones exist depends on the object's kind. */
export interface StoredStatus extends StoredConditions {
  readonly listeners?: readonly (StoredConditions & { readonly name: string })[]
  readonly parents?: readonly StoredEntry[]
  readonly ancestors?: readonly StoredEntry[]
}

/**
 * Replaces this controller's stored conditions with the wanted ones, and keeps those of other controllers. A wanted
 * condition keeps its stored `lastTransitionTime` if its status is unchanged.
 */
export type MergeConditions = (
  stored: StoredConditions | undefined,
  wanted: readonly Condition[],
) => NonNullable<StoredConditions['conditions']>

/** A Kubewire-specific route condition type: an Ingress on the same address serves one of the route's hosts. */
export const shadowedCondition = 'kubewire/ShadowedByIngress'

/** The condition types that this controller writes, and so removes when they no longer apply. */
const managedConditionTypes: ReadonlySet<string> = new Set([
  'Accepted',
  'Programmed',
  'ResolvedRefs',
  'Conflicted',
  'OverlappingTLSConfig',
  'InsecureFrontendValidationMode',
  'PartiallyInvalid',
  'kubewire/SharedAddress',
  'kubewire/LastGoodParameters',
  'kubewire/HostnameOwned',
  shadowedCondition,
  shadowedByGatewayType,
  shadowedByHttpRouteType,
  ignoredOptionsCondition,
])

/** Returns a `MergeConditions` that stamps the wanted conditions with an object's generation. */
export function createConditionMerger(observedGeneration: number | undefined, now: string): MergeConditions {
  return ({ conditions: stored = [] } = {}, wanted) => {
    const ownConditions = wanted.map(({ type, status, reason, message }) => ({
      type,
      status,
      reason,
      message,
      observedGeneration,
      lastTransitionTime:
        stored.find((candidate) => candidate.type === type && candidate.status === status)?.lastTransitionTime ?? now,
    }))
    return replaceOwnItems(
      stored,
      ownConditions,
      ({ type }) => managedConditionTypes.has(type),
      (a, b) => a.type === b.type,
    )
  }
}

/** Updates this controller's entries in a route's `parents` or a policy's `ancestors`, and keeps all others. */
export function mergeEntries(
  stored: readonly StoredEntry[] | undefined,
  wanted: readonly (Omit<StoredEntry, 'conditions'> & { readonly conditions: readonly Condition[] })[],
  { controllerName }: { readonly controllerName: string },
  mergeConditions: MergeConditions,
): readonly StoredEntry[] | undefined {
  if (stored === undefined && wanted.length === 0) return undefined
  const isOwn = (entry: StoredEntry): boolean => entry.controllerName === controllerName
  const isSame = (a: StoredEntry, b: StoredEntry): boolean =>
    deepEqual(a.parentRef ?? a.ancestorRef, b.parentRef ?? b.ancestorRef)
  const ownEntries = wanted.map((entry) => ({
    ...entry,
    controllerName,
    conditions: mergeConditions(
      stored?.find((candidate) => isOwn(candidate) && isSame(candidate, entry)),
      entry.conditions,
    ),
  }))
  return replaceOwnItems<StoredEntry>(stored ?? [], ownEntries, isOwn, isSame)
}

/**
 * Replaces this controller's items in a list with `ownItems`: it updates matching items in place, removes its other
 * items, and appends new ones. The stored order is kept, because two controllers would otherwise reorder the list
 * forever.
 */
function replaceOwnItems<T>(
  stored: readonly T[],
  ownItems: readonly T[],
  isOwn: (item: T) => boolean,
  isSame: (a: T, b: T) => boolean,
): readonly T[] {
  const unmatched = [...ownItems]
  const kept: T[] = []
  for (const item of stored) {
    if (!isOwn(item)) {
      kept.push(item)
      continue
    }
    const index = unmatched.findIndex((candidate) => isSame(candidate, item))
    if (index < 0) continue
    kept.push(unmatched[index] as T)
    unmatched.splice(index, 1)
  }
  return [...kept, ...unmatched]
}
