// Computes the `status` of each Gateway API object from the resolver's result, for the controller to write. Conditions
// and entries that belong to other controllers are preserved.

import { deepEqual } from '../deep-equal.ts'
import { type GatewayReference, gatewayGroup } from '../objects/gateway.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import { type GatewayKind, type GatewaySnapshot, gatewayKinds } from '../snapshot.ts'
import {
  type Condition,
  condition,
  type Fault,
  ignoredOptionsCondition,
  isTrue,
  lostHostCondition,
  lostTieCondition,
} from './conditions.ts'
import type { GatewayResolution, Resolved, ResolvedGateway, ResolvedListener } from './resolution.ts'

/** The data plane's state for a Gateway: its addresses, and whether it is programmed. */
export interface GatewayProgress {
  readonly addresses: readonly { readonly type: string; readonly value: string }[]
  /** The reason why the Gateway is not programmed, if it is not. */
  readonly fault?: Fault | undefined
  /** Additional conditions for the Gateway. */
  readonly notices?: readonly Condition[]
}

/** The options of `gatewayStatusUpdates`. */
export interface StatusOptions {
  readonly controllerName: string
  /** The current time in RFC 3339 format, for the `lastTransitionTime` of conditions that change. */
  readonly now: string
  readonly supportedFeatures: readonly string[]
  /**
   * Returns the data plane's state for a Gateway. If it returns `undefined`, the Gateway's status is left unchanged.
   */
  readonly progressOf: (gateway: ResolvedGateway) => GatewayProgress | undefined
}

/** An object whose status must be replaced. */
export interface StatusUpdate {
  readonly kind: GatewayKind
  /** The current object with its new status. Its `resourceVersion` makes a conflicting write fail. */
  readonly object: KubeObject & { readonly status: object }
}

interface StoredConditions {
  readonly conditions?: readonly {
    readonly type: string
    readonly status: string
    readonly message?: string
    readonly lastTransitionTime?: string
  }[]
}

interface StoredEntry extends StoredConditions {
  readonly controllerName?: string
  readonly parentRef?: GatewayReference
  readonly ancestorRef?: GatewayReference
}

interface StoredStatus extends StoredConditions {
  readonly listeners?: readonly (StoredConditions & { readonly name: string })[]
  readonly parents?: readonly StoredEntry[]
  readonly ancestors?: readonly StoredEntry[]
}

/**
 * Combines the stored conditions with the wanted ones. It keeps other controllers' conditions, and the
 * `lastTransitionTime` of those whose status is unchanged.
 */
type Merge = (
  stored: StoredConditions | undefined,
  wanted: readonly Condition[],
) => NonNullable<StoredConditions['conditions']>

/** A Kubewire-specific route condition type: an Ingress on the same address serves one of the route's hosts. */
export const shadowedCondition = 'kubewire/ShadowedByIngress'

/** The condition types that this controller writes, and so removes when they no longer apply. */
const ownTypes: ReadonlySet<string> = new Set([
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
  lostHostCondition,
  lostTieCondition,
  ignoredOptionsCondition,
])

/**
 * Lazily yields each object whose status in `current` needs an update. An object whose UID or generation has changed
 * since the resolution is skipped.
 */
export function* gatewayStatusUpdates(
  resolution: GatewayResolution,
  current: GatewaySnapshot,
  options: StatusOptions,
): Generator<StatusUpdate> {
  const update = (
    { ref, object }: Pick<Resolved<KubeObject>, 'ref' | 'object'>,
    build: (stored: StoredStatus, merge: Merge) => object,
  ): readonly StatusUpdate[] => {
    const kind = ref.kind as GatewayKind
    const latest: (KubeObject & { readonly status?: StoredStatus }) | undefined = current[gatewayKinds[kind]]?.get(
      ref.name,
      ref.namespace,
    )
    const { uid, generation } = object.metadata ?? {}
    if (latest === undefined || latest.metadata?.uid !== uid || latest.metadata?.generation !== generation) return []
    const stored = latest.status ?? {}
    const status = { ...stored, ...build(stored, conditionMerger(generation, options.now)) }
    return deepEqual(stored, status) ? [] : [{ kind, object: { ...latest, status } }]
  }
  const supportedFeatures = [...options.supportedFeatures].sort().map((name) => ({ name }))
  for (const one of resolution.classes)
    yield* update(one, (stored, merge) => ({ conditions: merge(stored, one.conditions), supportedFeatures }))
  // Gateway conditions have no `controllerName`, so the message includes it. That identifies this controller's Gateways
  // after their class has been deleted.
  const programmed = { ...condition('Programmed'), message: `programmed by ${options.controllerName}` }
  // Mark the Gateways that this controller programmed and whose class no longer exists as pending.
  for (const object of current.gateways ?? []) {
    const className = object.spec?.gatewayClassName ?? ''
    const { conditions = [], listeners } = (object as { readonly status?: StoredStatus }).status ?? {}
    const isOrphan = current.gatewayClasses !== undefined && current.gatewayClasses.get(className) === undefined
    if (!isOrphan || !conditions.some(({ message }) => message === programmed.message)) continue
    const fault = { reason: 'Pending', message: `GatewayClass ${className} does not exist` }
    yield* update({ ref: refOf(object, 'Gateway'), object }, (stored, merge) => ({
      conditions: merge(stored, [condition('Accepted', fault), condition('Programmed', fault)]),
      listeners: listeners?.map((one) => ({ ...one, conditions: merge(one, [condition('Programmed', fault)]) })),
    }))
  }
  for (const gateway of resolution.gateways) {
    const progress = options.progressOf(gateway)
    if (progress === undefined) continue
    const { addresses, fault, notices = [] } = progress
    const attached = gateway.listenerSets.filter(({ conditions }) => isTrue(conditions, 'Accepted')).length
    const rejection = gateway.conditions.find(
      ({ type, status, reason }) => type === 'Accepted' && status === 'False' && reason !== 'ListenersNotValid',
    )
    const invalid = gateway.listeners.every((one) => one.fault)
      ? { reason: 'Invalid', message: rejection?.message ?? 'no listener is valid' }
      : undefined
    const statusOf = (
      { ref, conditions }: Resolved<KubeObject>,
      own: Fault | undefined,
      stored: StoredStatus,
      merge: Merge,
    ): object => ({
      conditions: merge(stored, [
        ...conditions,
        (own ?? fault) ? condition('Programmed', own ?? fault) : programmed,
        ...(ref === gateway.ref ? notices : []),
      ]),
      listeners: gateway.listeners
        .filter((one) => one.ref === ref)
        .map((one) => listenerStatus(one, fault, stored, merge)),
    })
    yield* update(gateway, (stored, merge) => ({
      ...statusOf(gateway, invalid, stored, merge),
      // The CRD allows at most 16 addresses.
      addresses: addresses.length === 0 ? undefined : addresses.slice(0, 16),
      attachedListenerSets: current.listenerSets && attached,
    }))
    for (const set of gateway.listenerSets)
      yield* update(set, (stored, merge) =>
        statusOf(
          set,
          set.conditions.find(({ status }) => status === 'False'),
          stored,
          merge,
        ),
      )
  }
  for (const policy of resolution.policies) {
    const wanted = policy.ancestors.map((ref) => ({
      ancestorRef: { group: gatewayGroup, ...ref },
      conditions: policy.conditions,
    }))
    yield* update(policy, (stored, merge) => ({
      // The CRD allows at most 16 ancestors.
      ancestors: mergeEntries(stored.ancestors, wanted, options, merge)?.slice(0, 16),
    }))
  }
  // Update the newest routes first, because a user is most likely waiting for those.
  for (const route of resolution.routes.toReversed())
    yield* update(route, (stored, merge) => ({ parents: mergeEntries(stored.parents, route.parents, options, merge) }))
}

function listenerStatus(
  { object: { name }, supportedKinds, routes, conditions, fault }: ResolvedListener,
  pending: Fault | undefined,
  stored: StoredStatus,
  merge: Merge,
): object {
  const invalid = fault && (isTrue(conditions, 'Conflicted') ? fault : { ...fault, reason: 'Invalid' })
  return {
    name,
    supportedKinds: supportedKinds.map((kind) => ({ group: gatewayGroup, kind })),
    attachedRoutes: routes.filter(({ parents }) => parents.some((parent) => isTrue(parent.conditions, 'Accepted')))
      .length,
    conditions: merge(
      stored.listeners?.find((one) => one.name === name),
      [...conditions, condition('Programmed', invalid ?? (pending && { ...pending, reason: 'Pending' }))],
    ),
  }
}

function conditionMerger(observedGeneration: number | undefined, now: string): Merge {
  return ({ conditions: stored = [] } = {}, wanted) => {
    const own = wanted.map(({ type, status, reason, message }) => ({
      type,
      status,
      reason,
      message,
      observedGeneration,
      lastTransitionTime: stored.find((one) => one.type === type && one.status === status)?.lastTransitionTime ?? now,
    }))
    return replaceOwn(
      stored,
      own,
      ({ type }) => ownTypes.has(type),
      (a, b) => a.type === b.type,
    )
  }
}

/** Updates this controller's entries in a route's `parents` or a policy's `ancestors`, and keeps all others. */
function mergeEntries(
  stored: readonly StoredEntry[] | undefined,
  wanted: readonly (Omit<StoredEntry, 'conditions'> & { readonly conditions: readonly Condition[] })[],
  { controllerName }: StatusOptions,
  merge: Merge,
): readonly StoredEntry[] | undefined {
  if (stored === undefined && wanted.length === 0) return undefined
  const isOwn = (entry: StoredEntry): boolean => entry.controllerName === controllerName
  const isSame = (a: StoredEntry, b: StoredEntry): boolean =>
    deepEqual(a.parentRef ?? a.ancestorRef, b.parentRef ?? b.ancestorRef)
  const own = wanted.map((entry) => ({
    ...entry,
    controllerName,
    conditions: merge(
      stored?.find((one) => isOwn(one) && isSame(one, entry)),
      entry.conditions,
    ),
  }))
  return replaceOwn<StoredEntry>(stored ?? [], own, isOwn, isSame)
}

/**
 * Replaces this controller's items in a list, and appends new ones. The stored order is kept, because two controllers
 * would otherwise reorder the list forever.
 */
function replaceOwn<T>(
  stored: readonly T[],
  own: readonly T[],
  isOwn: (item: T) => boolean,
  isSame: (a: T, b: T) => boolean,
): readonly T[] {
  const unmatched = [...own]
  const kept = stored.flatMap((item) => {
    if (!isOwn(item)) return [item]
    const at = unmatched.findIndex((one) => isSame(one, item))
    return at < 0 ? [] : unmatched.splice(at, 1)
  })
  return [...kept, ...unmatched]
}
