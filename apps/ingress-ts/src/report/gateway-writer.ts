// Makes the controller's Gateway API writes: statuses, GatewayClass finalizers, and the Services and EndpointSlices
// that expose Gateways. The imported `plan*` functions compute the writes; this file decides when to call them, and
// sends the result. Each kind of write has a loop, which computes its writes again after `markDirty`.

import type { Log } from '@kubewire/daemon-kit'
import { type Cluster, resourcePath } from '@kubewire/informer'
import { gatewayResource } from '@kubewire/informer/resources'
import { type LoadBalancerIngress, refOf } from '@kubewire/kube-model'
import { planGatewayServices, planGatewaySlices } from '@kubewire/nginx-gen/gateway'
import { type AcceptedChanges, type Pipeline, planClassFinalizers } from '@kubewire/nginx-gen/internal'
import type { StateChange } from '../cluster/cluster-state.ts'
import { createGatewayStatusWriter } from './gateway-status-writer.ts'
import { createWriteLoop } from './write-loop.ts'
import { writeObject } from './write-object.ts'
import type { PendingApiWrite, WriteQueue } from './write-queue.ts'

export interface GatewayWriterParts {
  readonly cluster: Cluster
  readonly log: Log
  /** Generates nginx's configuration. It provides the cached cluster objects, and the state that nginx has accepted. */
  readonly pipeline: Pipeline
  /** The `namespace/name` of the Service that selects the controller's Pods. */
  readonly controllerService: string
}

/**
 * Receives the notifications that can make a write necessary. Only the leader writes statuses, finalizers and Services.
 */
export interface GatewayWriter {
  onLeadershipChange(isLeader: boolean): void
  /** Sets the controller's addresses, the same ones that are published in Ingress statuses. */
  onAddresses(addresses: readonly LoadBalancerIngress[]): void
  /** Called when nginx has accepted a configuration, with the routes that changed in it. */
  onConfigAccepted(accepted: Pick<AcceptedChanges, 'routes' | 'haveGatewaysChanged'>): void
  /** Called when a watched object changes. */
  onChange(change: StateChange): void
  /** Removes the GatewayClass finalizers. Called when the last replica shuts down. */
  removeClassFinalizers(): Promise<void>
  close(): Promise<void>
}

export function createGatewayWriter(parts: GatewayWriterParts): GatewayWriter {
  const { cluster, log, pipeline, controllerService } = parts
  let isLeader = false
  const statusWriter = createGatewayStatusWriter({ cluster, log, pipeline, isLeader: () => isLeader })
  const serviceLoop = createWriteLoop('the Service or ports of a Gateway', log, (queue) =>
    queueServiceWrites(queue, parts, isLeader),
  )
  const finalizerLoop = createWriteLoop('the finalizer of a GatewayClass', log, (queue) =>
    queue.replacePending(isLeader ? planFinalizerWrites(parts, { isLastReplicaStopping: false }) : []),
  )
  return {
    onLeadershipChange: (leads) => {
      isLeader = leads
      statusWriter.reconcileAll()
      finalizerLoop.markDirty()
      serviceLoop.markDirty()
    },
    onAddresses: statusWriter.setAddresses,
    onConfigAccepted: ({ routes, haveGatewaysChanged }) => {
      if (haveGatewaysChanged) {
        serviceLoop.markDirty()
        statusWriter.reconcileAll()
      } else if (routes.length > 0) statusWriter.reconcileRoutes(routes)
    },
    onChange: ({ kind, key, previousIfSameConfig }) => {
      // The change `kinds` means that the set of watched Gateway API kinds has changed.
      if (['gatewayClasses', 'gateways', 'kinds'].includes(kind)) finalizerLoop.markDirty()
      // `previousIfSameConfig`, the object before the change, is set only if the spec is unchanged, as in a status
      // update. Reconcile that status again, unless this writer made the update itself. Ingress statuses have their own
      // writer.
      const isStatusUpdate = previousIfSameConfig !== undefined && kind !== 'ingresses'
      if (isStatusUpdate && !statusWriter.hasWrittenStatusOver(previousIfSameConfig))
        statusWriter.reconcileRoutes([`${previousIfSameConfig.kind} ${key}`])
      if (kind !== 'services' && kind !== 'endpointSlices') return
      // `key` is `namespace/name`, and the names of the Services of Gateways start with `gateway-`.
      const affectsGateways = key === controllerService || key.includes('/gateway-')
      if (!affectsGateways) return
      serviceLoop.markDirty()
      statusWriter.reconcileGateways()
    },
    removeClassFinalizers: async () => {
      isLeader = false
      await finalizerLoop.close()
      await Promise.all(planFinalizerWrites(parts, { isLastReplicaStopping: true }).map(({ send }) => send()))
    },
    close: async () => {
      await Promise.all([statusWriter.close(), serviceLoop.close(), finalizerLoop.close()])
    },
  }
}

/** Queues the writes of the Services and EndpointSlices that expose Gateways. */
function queueServiceWrites(
  queue: WriteQueue,
  { cluster, pipeline, controllerService }: GatewayWriterParts,
  isLeader: boolean,
): void {
  // The model describes what nginx serves. The empty list selects no routes, because they are not needed here.
  const model = pipeline.acceptedState([])?.model
  // Gateways get their own Services only with `--gateway-service-type`.
  if (model?.options.gateway?.serviceType === undefined) return
  const snapshot = pipeline.view.snapshot()
  const writes = [
    // Every replica writes the EndpointSlices, so that a rollout need not wait for a new leader.
    ...planGatewaySlices(snapshot, model.options.gateway, controllerService),
    ...(isLeader ? planGatewayServices(model, snapshot) : []),
  ]
  queue.replacePending(
    writes.map((write) => ({
      objectRef: refOf(write.object),
      fingerprint: JSON.stringify(write),
      send: () => writeObject(cluster, write),
    })),
  )
}

/** Returns the patches of the GatewayClasses. With `isLastReplicaStopping`, they remove this controller's finalizer. */
function planFinalizerWrites(
  { cluster, pipeline }: GatewayWriterParts,
  { isLastReplicaStopping }: { readonly isLastReplicaStopping: boolean },
): readonly PendingApiWrite[] {
  return planClassFinalizers(pipeline.view.snapshot(), pipeline.options.options, isLastReplicaStopping).map(
    (object) => {
      const { name = '', resourceVersion, finalizers } = object.metadata ?? {}
      const path = resourcePath(gatewayResource('GatewayClass', object.apiVersion?.split('/')[1] ?? 'v1'), { name })
      const body = { metadata: { resourceVersion, finalizers } }
      return {
        objectRef: { kind: 'GatewayClass', name },
        fingerprint: JSON.stringify(body),
        send: () => cluster.request({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body }),
      }
    },
  )
}
