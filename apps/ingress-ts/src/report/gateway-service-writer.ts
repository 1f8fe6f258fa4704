// Writes the Services and EndpointSlices that expose Gateways, and remembers which Services the API server has
// rejected, for the statuses of their Gateways.

import type { Log } from '@kubewire/daemon-kit'
import { type Cluster, WatchError } from '@kubewire/informer'
import { objectKey, printRef, refOf } from '@kubewire/kube-model'
import { type InfrastructureWrite, planGatewayServices, planGatewaySlices } from '@kubewire/nginx-gen/gateway'
import { type Pipeline, storedServiceRejections } from '@kubewire/nginx-gen/internal'
import { createWriteLoop } from './write-loop.ts'
import { writeObject } from './write-object.ts'

export interface GatewayServiceWriterParts {
  readonly cluster: Cluster
  readonly log: Log
  /** Generates nginx's configuration. It provides the cached cluster objects, and the state that nginx has accepted. */
  readonly pipeline: Pipeline
  /** The `namespace/name` of the Service that selects the controller's Pods. */
  readonly controllerService: string
}

export interface GatewayServiceWriter {
  /** Schedules a pass over all Gateways. */
  reconcile(): void
  onLeadershipChange(isLeader: boolean): void
  /** Returns a message for each Gateway, by `namespace/name`, whose Service the API server has rejected. */
  rejections(): ReadonlyMap<string, string>
  close(): Promise<void>
}

const rangesFieldManager = 'ingress-ts-source-ranges'

export function createGatewayServiceWriter(
  { cluster, log, pipeline, controllerService }: GatewayServiceWriterParts,
  onRejectionsChange: () => void,
): GatewayServiceWriter {
  let isLeader = false
  let knownRejections: Map<string, string> | undefined
  // A new leader starts from the statuses, so that no condition is cleared before its write has succeeded.
  const rejections = (): Map<string, string> => {
    knownRejections ??= new Map(storedServiceRejections(pipeline.view.snapshot()))
    return knownRejections
  }
  const setRejection = (gateway: string, message: string | undefined): void => {
    if (!isLeader || rejections().get(gateway) === message) return
    if (message === undefined) rejections().delete(gateway)
    else rejections().set(gateway, message)
    onRejectionsChange()
    // The write may have become unnecessary while it was in flight.
    if (message !== undefined) loop.markDirty()
  }
  const applyRanges = (object: InfrastructureWrite['object']): Promise<unknown> =>
    writeObject(cluster, { verb: 'apply', object }, rangesFieldManager)
  const applyService = async (gateway: string, write: InfrastructureWrite): Promise<void> => {
    try {
      await writeObject(cluster, write)
    } catch (error) {
      if (!isRejection(error)) throw error
      const object = printRef(refOf(write.object))
      if (write.ifRejected !== undefined)
        await applyRanges(write.ifRejected).then(
          () => log.info('applied only the source ranges of a rejected update', { object }),
          (cause: unknown) => log.debug('failed to apply only the source ranges', { object, error: String(cause) }),
        )
      setRejection(gateway, describeRejection(object, error))
      throw error
    }
    setRejection(gateway, undefined)
    if (write.ifAccepted !== undefined) await applyRanges(write.ifAccepted)
  }
  const loop = createWriteLoop('the Service or ports of a Gateway', log, (queue) => {
    // The model describes what nginx serves. The empty list selects no routes, because they are not needed here.
    const model = pipeline.acceptedState([])?.model
    if (model === undefined) return
    const snapshot = pipeline.view.snapshot()
    const options = model.options.gateway
    const writes = [
      // Every replica writes the EndpointSlices, so that a rollout need not wait for a new leader. Gateways get their
      // own Services only with `--gateway-service-type`.
      ...(options?.serviceType === undefined ? [] : planGatewaySlices(snapshot, options, controllerService)),
      ...(isLeader ? planGatewayServices(model, snapshot) : []),
    ]
    const outdatedGateways = new Set(writes.map(gatewayOfApply))
    if (isLeader)
      for (const gateway of rejections().keys()) if (!outdatedGateways.has(gateway)) setRejection(gateway, undefined)
    queue.replacePending(
      writes.map((write) => {
        const gateway = gatewayOfApply(write)
        return {
          objectRef: refOf(write.object),
          fingerprint: JSON.stringify(write),
          send: () => (gateway === undefined ? writeObject(cluster, write) : applyService(gateway, write)),
        }
      }),
    )
  })
  return {
    reconcile: loop.markDirty,
    onLeadershipChange: (leads) => {
      isLeader = leads
      knownRejections = undefined
      loop.markDirty()
    },
    rejections,
    close: loop.close,
  }
}

/** Returns the `namespace/name` of the Gateway whose Service a write applies, if it applies one. */
function gatewayOfApply({ verb, object: { kind, metadata } }: InfrastructureWrite): string | undefined {
  if (verb !== 'apply' || kind !== 'Service') return undefined
  return objectKey(metadata?.namespace, metadata?.ownerReferences?.[0]?.name ?? '')
}

function describeRejection(object: string, { status, message }: WatchError): string {
  // A new class needs a new load balancer. Only the Gateway's owner can decide to give up the address.
  const advice = status?.causes?.some(({ field }) => field === 'spec.loadBalancerClass')
    ? `restore load-balancer-class, or delete ${object} to get a new load balancer, usually with a new address; `
    : ''
  return `${advice}the API server rejects ${object}: ${status?.message ?? message}`.slice(0, 2048)
}

/** Reports whether the API server objects to the write itself, as opposed to a conflict or an outage. */
function isRejection(error: unknown): error is WatchError {
  const code = error instanceof WatchError ? (error.status?.code ?? 0) : 0
  return code >= 400 && code < 500 && ![401, 404, 408, 409, 429].includes(code)
}
