// Writes the statuses of Gateway API objects while this replica is the leader. The statuses describe the configuration
// that nginx has accepted, which comes from `Pipeline`, the configuration generator. Routes can be numerous, so only
// those that may have changed are reconciled. Objects of other kinds, such as Gateways, are reconciled in every pass.

import type { Log } from '@kubewire/daemon-kit'
import { wallClockMs } from '@kubewire/daemon-kit/internal'
import { type Cluster, resourcePath, WatchError } from '@kubewire/informer'
import { gatewayResource } from '@kubewire/informer/resources'
import { deepEqual, type KubeObject, keyOf, type LoadBalancerIngress, printRef, refOf } from '@kubewire/kube-model'
import type { StatusUpdate } from '@kubewire/kube-model/gateway'
import { planGatewayStatuses } from '@kubewire/nginx-gen/gateway'
import type { Pipeline } from '@kubewire/nginx-gen/internal'
import { createWriteLoop } from './write-loop.ts'
import type { PendingApiWrite } from './write-queue.ts'

export interface GatewayStatusWriterParts {
  readonly cluster: Cluster
  readonly log: Log
  readonly pipeline: Pipeline
  readonly isLeader: () => boolean
  /** Returns a message for each Gateway, by `namespace/name`, whose Service the API server has rejected. */
  readonly serviceRejections: () => ReadonlyMap<string, string>
}

export interface GatewayStatusWriter {
  /** Schedules a pass that includes all routes. */
  reconcileAll(): void
  /** Schedules a pass that includes these routes, given as `KIND namespace/name`. */
  reconcileRoutes(routeKeys: readonly string[]): void
  /** Schedules a pass without adding any route to it. */
  reconcileGateways(): void
  /** Sets the controller's load balancer addresses, which Ingress statuses list and Gateways may share. */
  setAddresses(addresses: readonly LoadBalancerIngress[]): void
  /**
   * Reports whether this writer has written a status on top of this version of an object. Given the old object of an
   * update event, it lets the caller recognize the writer's own updates.
   */
  hasWrittenStatusOver(object: KubeObject): boolean
  close(): Promise<void>
}

export function createGatewayStatusWriter({
  cluster,
  log,
  pipeline,
  isLeader,
  serviceRejections,
}: GatewayStatusWriterParts): GatewayStatusWriter {
  let addresses: readonly LoadBalancerIngress[] | undefined
  /** The routes whose status may be out of date, as `KIND namespace/name`. `undefined` means all routes. */
  let staleRoutes: Set<string> | undefined
  /**
   * The last status written for each object, which prevents duplicate writes while the informer cache lags behind. The
   * key is the cached `metadata` object, so an entry no longer matches once the cache has a newer version.
   */
  const writtenStatuses = new WeakMap<object, string>()
  const reconcileAll = (): void => {
    staleRoutes = undefined
    if (isLeader()) loop.markDirty()
  }
  const reconcileRoutes = (routeKeys: readonly string[]): void => {
    if (isLeader()) {
      for (const key of routeKeys) staleRoutes?.add(key)
      loop.markDirty()
    } else {
      // Only the leader tracks changed routes, so this replica reconciles all routes if it becomes the leader.
      staleRoutes = undefined
    }
  }
  const reconcileGateways = (): void => reconcileRoutes([])
  const writeStatus = async ({ kind, object }: StatusUpdate): Promise<void> => {
    const { metadata = {}, apiVersion = '' } = object
    if (!isLeader()) return
    const version = apiVersion.split('/')[1] ?? ''
    const path = resourcePath(gatewayResource(kind, version), {
      ...metadata,
      subresource: 'status',
    })
    await cluster.request({ method: 'PUT', path, body: object }).catch((error: unknown) => {
      // The write queue does not retry a 409 Conflict, so reconcile this object again.
      if (error instanceof WatchError && error.status?.code === 409) reconcileRoutes([`${kind} ${keyOf(object)}`])
      throw error
    })
    writtenStatuses.set(metadata, serializeStatus(object.status))
  }
  // After `markDirty`, the loop runs this callback, which puts the necessary writes into a queue that sends them.
  const loop = createWriteLoop('a Gateway API status', log, (queue) => {
    const reconciledRoutes = staleRoutes
    const state = pipeline.acceptedState(reconciledRoutes)
    // nginx has not accepted a configuration yet.
    if (state === undefined) return
    staleRoutes = new Set()
    // Kubernetes timestamps have no fractional seconds.
    const now = new Date(wallClockMs()).toISOString().replace(/\.\d+/, '')
    const writes: PendingApiWrite[] = []
    for (const update of planGatewayStatuses(state, pipeline.view.snapshot(), addresses, now, serviceRejections())) {
      // `object` is the cached object with the status that it should have.
      const { object, kind } = update
      const text = serializeStatus(object.status)
      if (writtenStatuses.get(object.metadata ?? {}) === text) continue
      writes.push({
        objectRef: refOf(object, kind),
        fingerprint: `${object.metadata?.resourceVersion} ${text}`,
        send: () => writeStatus(update),
      })
    }
    const wasReconciled = (object: PendingApiWrite['objectRef']): boolean =>
      reconciledRoutes === undefined || !object.kind.endsWith('Route') || reconciledRoutes.has(printRef(object))
    // Replace the pending writes of the objects just reconciled. The queue keeps those of the other routes.
    queue.replacePending(writes, wasReconciled)
  })
  return {
    reconcileAll,
    reconcileRoutes,
    reconcileGateways,
    setAddresses(newAddresses) {
      if (!deepEqual(addresses, newAddresses)) reconcileGateways()
      addresses = newAddresses
    },
    hasWrittenStatusOver: ({ metadata = {} }) => writtenStatuses.has(metadata),
    close: loop.close,
  }
}

/** Serializes a status for comparison, without the transition times. */
function serializeStatus(status: object): string {
  return JSON.stringify(status, (key, value: unknown) => (key === 'lastTransitionTime' ? undefined : value))
}
