// Writes what Gateway API needs to the cluster: statuses, finalizers, and the Services and EndpointSlices of Gateways.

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

/** What the writer works with. */
export interface GatewayWriterParts {
  readonly cluster: Cluster
  readonly log: Log
  readonly pipeline: Pipeline
  /** `namespace/name` of the Service that selects the controller's Pods. */
  readonly controllerService: string
}

/** The writer. Only the leader writes statuses and Services. */
export interface GatewayWriter {
  onLeader(isLeader: boolean): void
  /** The addresses of the Ingresses. */
  onAddresses(addresses: readonly LoadBalancerIngress[]): void
  onAccepted(accepted: Pick<Accepted, 'routes' | 'haveGatewaysChanged'>): void
  onChange(change: StateChange): void
  /** Removes the finalizers, when the last replica stops. */
  release(): Promise<void>
  close(): Promise<void>
}

/** Creates the writer. */
export function createGatewayWriter({ cluster, log, pipeline, controllerService }: GatewayWriterParts): GatewayWriter {
  let isLeader = false
  let addresses: readonly LoadBalancerIngress[] | undefined
  /** `KIND namespace/name` of the routes whose status may be out of date; `undefined` for all. */
  let routes: Set<string> | undefined
  /** The status last sent for a version of an object, by its metadata. The store lags behind the writes. */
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
      // The version after one that this writer replaced is its own.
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

function textOf(status: object): string {
  return JSON.stringify(status, (key, value: unknown) => (key === 'lastTransitionTime' ? undefined : value))
}
