// Writes the statuses of Gateway API objects while this replica is the leader. The statuses describe the configuration
// that nginx has accepted, which comes from `Pipeline`, the configuration generator. To "check" an object is to compute
// its status and write it if it differs. Routes can be numerous, so only those that may have changed are checked.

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
}

export interface GatewayStatusWriter {
  /**
   * Schedules a check of these routes, given as `KIND namespace/name`, or of all routes if `routeKeys` is undefined. Objects
   * of other kinds are checked every time.
   */
  scheduleReconcile(routeKeys: readonly string[] | undefined): void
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
}: GatewayStatusWriterParts): GatewayStatusWriter {
  let addresses: readonly LoadBalancerIngress[] | undefined
  /** The routes whose status may be out of date, as `KIND namespace/name`. `undefined` means all routes. */
  let staleRoutes: Set<string> | undefined
  /**
   * The last status written for each object, which prevents duplicate writes while the informer cache lags behind. The
   * key is the cached `metadata` object, so an entry no longer matches once the cache has a newer version.
   */
  const writtenStatuses = new WeakMap<object, string>()
  const scheduleReconcile = (routeKeys: readonly string[] | undefined): void => {
    // A replica that is not the leader does not track changed routes, so it checks all routes if it becomes the leader.
    if (routeKeys === undefined || !isLeader()) staleRoutes = undefined
    else for (const key of routeKeys) staleRoutes?.add(key)
    if (isLeader()) loop.markDirty()
  }
  const writeStatus = async ({ kind, object }: StatusUpdate): Promise<void> => {
    const { metadata = {}, apiVersion = '' } = object
    if (!isLeader()) return
    const version = apiVersion.split('/')[1] ?? ''
    const path = resourcePath(gatewayResource(kind, version), {
      ...metadata,
      subresource: 'status',
    })
    await cluster.request({ method: 'PUT', path, body: object }).catch((error: unknown) => {
      // The write queue does not retry a 409 Conflict, so schedule a new check of this object.
      if (error instanceof WatchError && error.status?.code === 409) scheduleReconcile([`${kind} ${keyOf(object)}`])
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
    for (const update of planGatewayStatuses(state, pipeline.view.snapshot(), addresses, now)) {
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
    // Replace the pending writes of the objects just checked. The queue keeps those of the other routes.
    queue.replacePending(writes, wasReconciled)
  })
  return {
    scheduleReconcile,
    setAddresses(newAddresses) {
      // `check([])` adds no route, but it schedules a pass, and every pass checks the Gateways.
      if (!deepEqual(addresses, newAddresses)) scheduleReconcile([])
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
