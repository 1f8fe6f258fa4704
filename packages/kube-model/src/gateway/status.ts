// Computes the `status` of each Gateway API object, for the controller to write. The input is a "resolution": the
// controller's objects with the conditions that follow from their specs. Conditions and entries that belong to other
// controllers are preserved. A `Fault` is the reason and message of a failed condition, and "stored" means the status
// that the API server has now.

import { deepEqual } from '../deep-equal.ts'
import { gatewayGroup } from '../objects/gateway.ts'
import { type KubeObject, type ObjectRef, refOf } from '../objects/meta.ts'
import { type GatewayKind, type GatewaySnapshot, gatewayKinds } from '../snapshot.ts'
import { buildCondition, type Condition, type Fault, isTrue } from './conditions.ts'
import { createConditionMerger, type MergeConditions, mergeEntries, type StoredStatus } from './merge-status.ts'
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

interface UpdateContext {
  readonly currentSnapshot: GatewaySnapshot
  readonly options: StatusOptions
}

/**
 * Builds the status fields of one object. `mergeConditions(stored, wanted)` returns the wanted conditions, stamped with
 * the object's generation, together with the stored conditions of other controllers.
 */
type BuildStatus = (stored: StoredStatus, mergeConditions: MergeConditions) => object

/**
 * Lazily yields each object whose status in `currentSnapshot` needs an update. An object whose UID or generation has
 * changed since the resolution is skipped.
 */
export function* gatewayStatusUpdates(
  resolution: GatewayResolution,
  currentSnapshot: GatewaySnapshot,
  options: StatusOptions,
): Generator<StatusUpdate> {
  const supportedFeatures = [...options.supportedFeatures].sort().map((name) => ({ name }))
  const context: UpdateContext = { currentSnapshot, options }
  for (const gatewayClass of resolution.classes)
    yield* updateIfChanged(context, gatewayClass, (stored, mergeConditions) => ({
      conditions: mergeConditions(stored, gatewayClass.conditions),
      supportedFeatures,
    }))
  yield* orphanedGatewayUpdates(context)
  for (const gateway of resolution.gateways) yield* gatewayUpdates(context, gateway)
  for (const policy of resolution.policies) {
    const wanted = policy.ancestors.map((ref) => ({
      ancestorRef: { group: gatewayGroup, ...ref },
      conditions: policy.conditions,
    }))
    yield* updateIfChanged(context, policy, (stored, mergeConditions) => ({
      // The CRD allows at most 16 ancestors.
      ancestors: mergeEntries(stored.ancestors, wanted, options, mergeConditions)?.slice(0, 16),
    }))
  }
  // The routes are sorted oldest first. Update the newest first, because a user is most likely waiting for those.
  for (const route of resolution.routes.toReversed())
    yield* updateIfChanged(context, route, (stored, mergeConditions) => ({
      parents: mergeEntries(stored.parents, route.parents, options, mergeConditions),
    }))
}

/**
 * Returns an update that sets the status fields that `build` returns. Returns nothing if they are already stored, or if
 * the object has been deleted, recreated or given a new generation since the resolution.
 */
function updateIfChanged(
  { currentSnapshot, options }: UpdateContext,
  { ref, object }: Pick<Resolved<KubeObject>, 'ref' | 'object'>,
  build: BuildStatus,
): readonly StatusUpdate[] {
  const kind = ref.kind as GatewayKind
  const collection = currentSnapshot[gatewayKinds[kind]]
  const latest: (KubeObject & { readonly status?: StoredStatus }) | undefined = collection?.get(ref.name, ref.namespace)
  if (latest === undefined) return []
  const { uid, generation } = object.metadata ?? {}
  if (latest.metadata?.uid !== uid || latest.metadata?.generation !== generation) return []
  const stored = latest.status ?? {}
  const status = { ...stored, ...build(stored, createConditionMerger(generation, options.now)) }
  return deepEqual(stored, status) ? [] : [{ kind, object: { ...latest, status } }]
}

// Gateway conditions have no `controllerName` field, so the name goes into the message. `orphanedGatewayUpdates` uses
// the message to recognize this controller's Gateways after their GatewayClass has been deleted.
function programmedCondition({ controllerName }: StatusOptions): Condition {
  return { ...buildCondition('Programmed'), message: `programmed by ${controllerName}` }
}

/** Marks as pending the Gateways that this controller programmed and whose class no longer exists. */
function* orphanedGatewayUpdates(context: UpdateContext): Generator<StatusUpdate> {
  const { gateways = [], gatewayClasses } = context.currentSnapshot
  const programmed = programmedCondition(context.options)
  for (const object of gateways) {
    const className = object.spec?.gatewayClassName ?? ''
    const { conditions = [], listeners } = (object as { readonly status?: StoredStatus }).status ?? {}
    // If the snapshot has no GatewayClass collection, it is unknown whether the class exists.
    const isOrphan = gatewayClasses !== undefined && gatewayClasses.get(className) === undefined
    if (!isOrphan || !conditions.some(({ message }) => message === programmed.message)) continue
    const pending = { reason: 'Pending', message: `GatewayClass ${className} does not exist` }
    yield* updateIfChanged(context, { ref: refOf(object, 'Gateway'), object }, (stored, mergeConditions) => ({
      conditions: mergeConditions(stored, [buildCondition('Accepted', pending), buildCondition('Programmed', pending)]),
      listeners: listeners?.map((listener) => ({
        ...listener,
        conditions: mergeConditions(listener, [buildCondition('Programmed', pending)]),
      })),
    }))
  }
}

/** Yields the updates of a Gateway and its ListenerSets. */
function* gatewayUpdates(context: UpdateContext, gateway: ResolvedGateway): Generator<StatusUpdate> {
  const progress = context.options.progressOf(gateway)
  if (progress === undefined) return
  const { addresses, fault: dataPlaneError, notices = [] } = progress
  const programmed = (specError: Fault | undefined): Condition => {
    const error = specError ?? dataPlaneError
    return error ? buildCondition('Programmed', error) : programmedCondition(context.options)
  }
  // `gateway.listeners` includes those of its ListenerSets, but each object's status lists only its own.
  const listenerStatuses = (
    owner: ObjectRef,
    stored: StoredStatus,
    mergeConditions: MergeConditions,
  ): readonly object[] =>
    gateway.listeners
      .filter((listener) => listener.ref === owner)
      .map((listener) => listenerStatus(listener, dataPlaneError, stored, mergeConditions))
  const acceptedSets = gateway.listenerSets.filter(({ conditions }) => isTrue(conditions, 'Accepted'))
  yield* updateIfChanged(context, gateway, (stored, mergeConditions) => ({
    conditions: mergeConditions(stored, [...gateway.conditions, programmed(invalidGatewayError(gateway)), ...notices]),
    listeners: listenerStatuses(gateway.ref, stored, mergeConditions),
    // The CRD allows at most 16 addresses.
    addresses: addresses.length === 0 ? undefined : addresses.slice(0, 16),
    // The field is omitted if the snapshot has no ListenerSet collection.
    attachedListenerSets: context.currentSnapshot.listenerSets && acceptedSets.length,
  }))
  for (const set of gateway.listenerSets) {
    const setError = set.conditions.find(({ status }) => status === 'False')
    yield* updateIfChanged(context, set, (stored, mergeConditions) => ({
      conditions: mergeConditions(stored, [...set.conditions, programmed(setError)]),
      listeners: listenerStatuses(set.ref, stored, mergeConditions),
    }))
  }
}

/** Returns an error if none of the Gateway's listeners can serve traffic. */
function invalidGatewayError({ conditions, listeners }: ResolvedGateway): Fault | undefined {
  if (listeners.some((listener) => !listener.fault)) return undefined
  // Prefer the message of an error in the Gateway itself, such as invalid parameters.
  const rejection = conditions.find(
    ({ type, status, reason }) => type === 'Accepted' && status === 'False' && reason !== 'ListenersNotValid',
  )
  return { reason: 'Invalid', message: rejection?.message ?? 'no listener is valid' }
}

/**
 * Builds one entry of `status.listeners`. If the listener is not programmed, its own error takes precedence over the
 * data plane's. A conflict keeps its reason, and any other error of the listener is reported as `Invalid`.
 */
function listenerStatus(
  { object: { name }, supportedKinds, routes, conditions, fault }: ResolvedListener,
  dataPlaneError: Fault | undefined,
  stored: StoredStatus,
  mergeConditions: MergeConditions,
): object {
  let notProgrammed: Fault | undefined
  if (fault) notProgrammed = isTrue(conditions, 'Conflicted') ? fault : { ...fault, reason: 'Invalid' }
  else if (dataPlaneError) notProgrammed = { ...dataPlaneError, reason: 'Pending' }
  const acceptedRoutes = routes.filter(({ parents }) => parents.some((parent) => isTrue(parent.conditions, 'Accepted')))
  const storedListener = stored.listeners?.find((listener) => listener.name === name)
  return {
    name,
    supportedKinds: supportedKinds.map((kind) => ({ group: gatewayGroup, kind })),
    attachedRoutes: acceptedRoutes.length,
    conditions: mergeConditions(storedListener, [...conditions, buildCondition('Programmed', notProgrammed)]),
  }
}
