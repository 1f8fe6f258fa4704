// Makes the controller's Gateway API writes: statuses, GatewayClass finalizers, and the Services and EndpointSlices
// that expose Gateways. nginx-gen plans the writes; this file decides when to plan and sends them. `startReporting`
// creates the writer and notifies it of changes.

import { createSyncLoop, type Log, type SyncLoop } from '@kubewire/daemon-kit'
import { wallMs } from '@kubewire/daemon-kit/internal'
import { type Cluster, resourcePath, WatchError } from '@kubewire/informer'
import { gatewayResource } from '@kubewire/informer/resources'
import { deepEqual, keyOf, type LoadBalancerIngress, printRef, refOf } from '@kubewire/kube-model'
import type { StatusUpdate } from '@kubewire/kube-model/gateway'
import { planGatewayServices, planGatewaySlices, planGatewayStatuses } from '@kubewire/nginx-gen/gateway'
import { type Accepted, type Pipeline, planClassFinalizers } from '@kubewire/nginx-gen/internal'
import type { StateChange } from '../cluster/cluster-state.ts'
import { writeObject } from './write-object.ts'
import { createWriteQueue, type Write, type WriteQueue } from './write-queue.ts'

export interface GatewayWriterParts {
  readonly cluster: Cluster
  readonly log: Log
  readonly pipeline: Pipeline
  /** The `namespace/name` of the Service that selects the controller's Pods. */
  readonly controllerService: string
}

/**
 * Receives the notifications that can make a write necessary. Only the leader writes statuses, finalizers and Services.
 */
export interface GatewayWriter {
  onLeader(isLeader: boolean): void
  /** Sets the controller's addresses, the same ones that are published in Ingress statuses. */
  onAddresses(addresses: readonly LoadBalancerIngress[]): void
  onAccepted(accepted: Pick<Accepted, 'routes' | 'haveGatewaysChanged'>): void
  onChange(change: StateChange): void
  /** Removes the GatewayClass finalizers. Called when the last replica shuts down. */
  release(): Promise<void>
  close(): Promise<void>
}

export function createGatewayWriter({ cluster, log, pipeline, controllerService }: GatewayWriterParts): GatewayWriter {
  let isLeader = false
  let addresses: readonly LoadBalancerIngress[] | undefined
  /** The routes whose status may be out of date, as `KIND namespace/name`. `undefined` means all routes. */
  let routes: Set<string> | undefined
  /**
   * The last status written for each cached version of an object, keyed by its `metadata`. It prevents duplicate writes
   * while the cache lags behind.
   */
  const sent = new WeakMap<object, string>()
  const loopOf = (what: string, plan: (queue: WriteQueue) => void): Pick<SyncLoop, 'markDirty' | 'close'> => {
    const queue = createWriteQueue(what, log)
    const loop = createSyncLoop({
      minIntervalMs: 100,
      snapshot: () => queue,
      plan,
      apply: async () => {},
      onFailure: (error) => log.warn(`failed to compute ${what}, retrying`, { error: String(error) }),
    })
    return { markDirty: loop.markDirty, close: () => loop.close().then(queue.close) }
  }
  const check = (keys: readonly string[] | undefined): void => {
    if (keys === undefined || !isLeader) routes = undefined
    for (const key of keys ?? []) routes?.add(key)
    if (isLeader) statuses.markDirty()
  }
  const writeStatus = async ({ kind, object }: StatusUpdate): Promise<void> => {
    const { metadata = {}, apiVersion = '' } = object
    if (!isLeader) return
    const path = resourcePath(gatewayResource(kind, apiVersion.split('/')[1] ?? ''), {
      ...metadata,
      subresource: 'status',
    })
    await cluster.request({ method: 'PUT', path, body: object }).catch((error: unknown) => {
      if (error instanceof WatchError && error.status?.code === 409) check([`${kind} ${keyOf(object)}`])
      throw error
    })
    sent.set(metadata, textOf(object.status))
  }
  const statuses = loopOf('a Gateway API status', (queue) => {
    const checked = routes
    const state = pipeline.acceptedState(checked)
    if (state === undefined) return
    routes = new Set()
    const now = new Date(wallMs()).toISOString().replace(/\.\d+/, '')
    const writes = [...planGatewayStatuses(state, pipeline.view.snapshot(), addresses, now)].flatMap((update) => {
      const { object, kind } = update
      const text = textOf(object.status)
      if (sent.get(object.metadata ?? {}) === text) return []
      return {
        object: refOf(object, kind),
        content: `${object.metadata?.resourceVersion} ${text}`,
        send: () => writeStatus(update),
      }
    })
    queue.replace(writes, (object) => !object.kind.endsWith('Route') || (checked?.has(printRef(object)) ?? true))
  })
  const infrastructure = loopOf('the Service or ports of a Gateway', (queue) => {
    const model = pipeline.acceptedState([])?.model
    if (model?.options.gateway?.serviceType === undefined) return
    const snapshot = pipeline.view.snapshot()
    const writes = [
      ...planGatewaySlices(snapshot, model.options.gateway, controllerService),
      ...(isLeader ? planGatewayServices(model, snapshot) : []),
    ]
    queue.replace(
      writes.map((write) => ({
        object: refOf(write.object),
        content: JSON.stringify(write),
        send: () => writeObject(cluster, write),
      })),
    )
  })
  const finalizerWrites = (isLeaving: boolean): readonly Write[] =>
    planClassFinalizers(pipeline.view.snapshot(), pipeline.options.options, isLeaving).map((object) => {
      const { name = '', resourceVersion, finalizers } = object.metadata ?? {}
      const path = resourcePath(gatewayResource('GatewayClass', object.apiVersion?.split('/')[1] ?? 'v1'), { name })
      const body = { metadata: { resourceVersion, finalizers } }
      return {
        object: { kind: 'GatewayClass', name },
        content: JSON.stringify(body),
        send: () => cluster.request({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body }),
      }
    })
  const finalizers = loopOf('the finalizer of a GatewayClass', (queue) =>
    queue.replace(isLeader ? finalizerWrites(false) : []),
  )
  return {
    onLeader: (leads) => {
      isLeader = leads
      check(undefined)
      finalizers.markDirty()
      infrastructure.markDirty()
    },
    onAddresses: (found) => {
      if (!deepEqual(addresses, found)) check([])
      addresses = found
    },
    onAccepted: ({ routes: changed, haveGatewaysChanged }) => {
      if (haveGatewaysChanged) infrastructure.markDirty()
      if (haveGatewaysChanged || changed.length > 0) check(haveGatewaysChanged ? undefined : changed)
    },
    onChange: ({ kind, key, previous }) => {
      if (['gatewayClasses', 'gateways', 'kinds'].includes(kind)) finalizers.markDirty()
      // Check a status that another process changed. If this writer updated the previous version, the change is its own
      // write.
      if (previous !== undefined && kind !== 'ingresses' && !sent.has(previous.metadata ?? {}))
        check([`${previous.kind} ${key}`])
      if (
        (kind !== 'services' && kind !== 'endpointSlices') ||
        (key !== controllerService && !key.includes('/gateway-'))
      )
        return
      infrastructure.markDirty()
      check([])
    },
    release: async () => {
      isLeader = false
      await finalizers.close()
      await Promise.all(finalizerWrites(true).map(({ send }) => send()))
    },
    close: async () => void (await Promise.all([statuses.close(), infrastructure.close(), finalizers.close()])),
  }
}

/** Serializes a status for comparison, without the transition times. */
function textOf(status: object): string {
  return JSON.stringify(status, (key, value: unknown) => (key === 'lastTransitionTime' ? undefined : value))
}
