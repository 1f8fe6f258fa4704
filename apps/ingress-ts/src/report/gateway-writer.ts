// Writes what Gateway API needs to the cluster: statuses, and the Services and EndpointSlices of Gateways.

import { createSyncLoop, type Log, type SyncLoop, systemClock } from '@kubewire/daemon-kit'
import { type Cluster, resourcePath, WatchError } from '@kubewire/informer'
import { ConfigMaps, EndpointSlices, gatewayResource, Services } from '@kubewire/informer/resources'
import { deepEqual, type KubeObject, type LoadBalancerIngress, refOf } from '@kubewire/kube-model'
import type { GatewaySnapshot, StatusUpdate } from '@kubewire/kube-model/gateway'
import {
  type InfrastructureWrite,
  planGatewayServices,
  planGatewaySlices,
  planGatewayStatuses,
} from '@kubewire/nginx-gen/gateway'
import type { WantedState } from '@kubewire/nginx-gen/quarantine'
import { createWriteQueue, type Write } from './write-queue.ts'

/** What the writer works with. */
export interface GatewayWriterParts {
  readonly cluster: Cluster
  readonly log: Log
  readonly snapshot: () => GatewaySnapshot
  readonly running: () => WantedState | undefined
  /** `namespace/name` of the Service that selects the controller's Pods. */
  readonly controllerService: string
}

/** The writer. Only the leader writes statuses and Services. */
export interface GatewayWriter {
  onLeader(isLeader: boolean): void
  /** The addresses of the Ingresses. */
  onAddresses(addresses: readonly LoadBalancerIngress[]): void
  onSynced(isFull: boolean): void
  /** The status of this version of an object was replaced, perhaps by another controller. */
  onStatus(previous: KubeObject): void
  close(): Promise<void>
}

/** Creates the writer. */
export function createGatewayWriter({
  cluster,
  log,
  snapshot,
  running,
  controllerService,
}: GatewayWriterParts): GatewayWriter {
  let isLeader = false
  let addresses: readonly LoadBalancerIngress[] | undefined
  /** The status last sent for a version of an object, by its metadata. The store lags behind the writes. */
  const sent = new WeakMap<object, string>()
  const loopOf = (
    what: string,
    plan: (state: WantedState) => readonly Write[],
  ): Pick<SyncLoop, 'markDirty' | 'close'> => {
    const queue = createWriteQueue(what, log)
    const loop = createSyncLoop({
      minIntervalMs: 100,
      snapshot: running,
      plan: (state) => state && plan(state),
      apply: async (writes) => queue.replace(writes),
      onFailure: (error) => log.warn(`failed to compute ${what}, retrying`, { error: String(error) }),
    })
    return { markDirty: loop.markDirty, close: () => loop.close().then(queue.close) }
  }
  const writeStatus = async ({ kind, object }: StatusUpdate): Promise<void> => {
    const { metadata = {}, apiVersion = '' } = object
    if (!isLeader) return
    const path = resourcePath(gatewayResource(kind, apiVersion.split('/')[1] ?? ''), {
      ...metadata,
      subresource: 'status',
    })
    await cluster.request({ method: 'PUT', path, body: object }).catch((error: unknown) => {
      if (error instanceof WatchError && error.status?.code === 409) statuses.markDirty()
      throw error
    })
    sent.set(metadata, textOf(object.status))
  }
  const statuses = loopOf('a Gateway API status', (state) => {
    const now = new Date(systemClock.nowMs()).toISOString().replace(/\.\d+/, '')
    return [...(isLeader ? planGatewayStatuses(state, snapshot(), addresses, now) : [])].flatMap((update) => {
      const { object, kind } = update
      const text = textOf(object.status)
      const content = `${object.metadata?.resourceVersion} ${text}`
      return sent.get(object.metadata ?? {}) === text
        ? []
        : { object: refOf(object, kind), content, send: () => writeStatus(update) }
    })
  })
  const infrastructure = loopOf('the Service or ports of a Gateway', ({ model }) => {
    const options = model.options.gateway
    if (options?.serviceType === undefined) return []
    return [
      ...planGatewaySlices(snapshot(), options, controllerService),
      ...(isLeader ? planGatewayServices(model, snapshot()) : []),
    ].map((write) => ({
      object: refOf(write.object),
      content: JSON.stringify(write),
      send: () => writeObject(cluster, write),
    }))
  })
  const onSynced = (isFull: boolean): void => {
    infrastructure.markDirty()
    if (isFull) statuses.markDirty()
  }
  return {
    onSynced,
    onLeader: (leads) => {
      isLeader = leads
      onSynced(true)
    },
    onAddresses: (found) => {
      if (!deepEqual(addresses, found)) statuses.markDirty()
      addresses = found
    },
    // The version after one that this writer replaced is its own; otherwise the write has a conflict.
    onStatus: ({ metadata = {} }) => {
      if (!sent.has(metadata)) statuses.markDirty()
    },
    close: async () => void (await Promise.all([statuses.close(), infrastructure.close()])),
  }
}

function textOf(status: object): string {
  return JSON.stringify(status, (key, value: unknown) => (key === 'lastTransitionTime' ? undefined : value))
}

function writeObject(cluster: Cluster, { verb, object }: InfrastructureWrite): Promise<unknown> {
  const resource = [ConfigMaps, Services].find(({ kind }) => kind === object.kind) ?? EndpointSlices
  const { namespace = '', name = '' } = object.metadata ?? {}
  const path = resourcePath(resource, verb === 'create' ? { namespace } : { namespace, name })
  if (verb === 'delete') return cluster.request({ method: 'DELETE', path })
  if (verb !== 'apply') return cluster.request({ method: verb === 'create' ? 'POST' : 'PUT', path, body: object })
  return cluster.request({
    method: 'PATCH',
    path,
    query: { fieldManager: 'ingress-ts', force: 'true' },
    contentType: 'application/apply-patch+yaml',
    body: object,
  })
}
