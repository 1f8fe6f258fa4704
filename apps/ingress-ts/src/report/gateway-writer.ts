// Makes the controller's Gateway API writes: statuses, GatewayClass finalizers, and the Services and EndpointSlices
// that expose Gateways. The imported `plan*` functions compute the writes; this file decides when to call them, and
// sends the result. Each kind of write has a loop, which computes its writes again after `markDirty`.

import { resourcePath } from '@kubewire/informer'
import { gatewayResource } from '@kubewire/informer/resources'
import type { LoadBalancerIngress } from '@kubewire/kube-model'
import { type AcceptedChanges, planClassFinalizers } from '@kubewire/nginx-gen/internal'
import type { StateChange } from '../cluster/cluster-state.ts'
import { createGatewayServiceWriter, type GatewayServiceWriterParts } from './gateway-service-writer.ts'
import { createGatewayStatusWriter } from './gateway-status-writer.ts'
import { createWriteLoop } from './write-loop.ts'
import type { PendingApiWrite } from './write-queue.ts'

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

export function createGatewayWriter(parts: GatewayServiceWriterParts): GatewayWriter {
  const { cluster, log, pipeline, controllerService } = parts
  let isLeader = false
  const serviceWriter = createGatewayServiceWriter(parts, () => statusWriter.reconcileGateways())
  const serviceRejections = serviceWriter.rejections
  const statusWriter = createGatewayStatusWriter({
    cluster,
    log,
    pipeline,
    serviceRejections,
    isLeader: () => isLeader,
  })
  const finalizerLoop = createWriteLoop('the finalizer of a GatewayClass', log, (queue) =>
    queue.replacePending(isLeader ? planFinalizerWrites(parts, { isLastReplicaStopping: false }) : []),
  )
  return {
    onLeadershipChange: (leads) => {
      isLeader = leads
      statusWriter.reconcileAll()
      finalizerLoop.markDirty()
      serviceWriter.onLeadershipChange(leads)
    },
    onAddresses: statusWriter.setAddresses,
    onConfigAccepted: ({ routes, haveGatewaysChanged }) => {
      if (haveGatewaysChanged) {
        serviceWriter.reconcile()
        statusWriter.reconcileAll()
      } else if (routes.length > 0) statusWriter.reconcileRoutes(routes)
    },
    onChange: ({ kind, key, previousIfSameConfig }) => {
      // The change `kinds` means that the watched Gateway API kinds or versions have changed. A write to a version that
      // is no longer served got a 404, and was dropped.
      if (kind === 'kinds') statusWriter.reconcileAll()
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
      serviceWriter.reconcile()
      statusWriter.reconcileGateways()
    },
    removeClassFinalizers: async () => {
      isLeader = false
      await finalizerLoop.close()
      await Promise.all(planFinalizerWrites(parts, { isLastReplicaStopping: true }).map(({ send }) => send()))
    },
    close: async () => {
      await Promise.all([statusWriter.close(), serviceWriter.close(), finalizerLoop.close()])
    },
  }
}

/** Returns the patches of the GatewayClasses. With `isLastReplicaStopping`, they remove this controller's finalizer. */
function planFinalizerWrites(
  { cluster, pipeline }: GatewayServiceWriterParts,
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
