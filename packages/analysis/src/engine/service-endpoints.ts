// Finds the endpoints of a Service port and the Pods behind them, for `explain`, `diff` and `--probe`.

import {
  contains,
  type EndpointSlice,
  type Ip,
  joinHostPort,
  parseIp,
  type Service,
  type ServicePort,
} from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { slicesOf, usableEndpoints } from '../input/slices-of.ts'
import type { Peer } from '../policy/network-policy.ts'
import { type ExplainContext, peerAt } from './explain-context.ts'

/** An endpoint that receives connections to a Service port. */
export interface ServiceEndpoint {
  readonly peer: Peer
  readonly ip: Ip
  readonly port: number
  readonly nodeName: string | undefined
}

/**
 * Returns a Service's EndpointSlices. If RBAC did not allow listing them in a live cluster, they are derived from the
 * Pods.
 */
export function slicesFor(context: ExplainContext, service: Service): readonly EndpointSlice[] {
  const { namespace } = service.metadata ?? {}
  if (!context.input.isCluster || context.hasAll('EndpointSlice', namespace)) return slicesOf(context.snapshot, service)
  const pods = [...context.snapshot.pods].filter(({ metadata }) => metadata?.namespace === namespace)
  return [...manifestSnapshot([service, ...pods]).snapshot.endpointSlices]
}

/**
 * Returns the endpoints that receive connections to a Service port: the ready ones or, if there are none, those that
 * are terminating but still serving. Each has a `peer`, the owner of its address: a known Pod, a plain address, or
 * `unseen` if it may be a Pod that is not in the input (the manifests or cluster being analysed).
 */
export function endpointsOf(
  context: ExplainContext,
  slices: readonly EndpointSlice[],
  { name = '', protocol = 'TCP' }: ServicePort,
): readonly ServiceEndpoint[] {
  const usable = new Set(usableEndpoints(slices))
  return slices.flatMap(({ ports = [], endpoints = [], metadata }) => {
    const port = ports.find((one) => (one.name ?? '') === name && (one.protocol ?? 'TCP') === protocol)?.port
    return endpoints
      .filter((one) => usable.has(one))
      .flatMap(({ addresses = [], targetRef, nodeName }) => {
        const ip = parseIp(addresses[0] ?? '')
        if (ip === undefined || port === undefined) return []
        const isPod = targetRef?.kind === 'Pod'
        const pod = isPod
          ? context.pods.named(targetRef.namespace ?? metadata?.namespace ?? '', targetRef.name ?? '')
          : undefined
        const addressOwner = pod === undefined ? peerAt(context, ip) : ({ kind: 'pod', pod, ip } as const)
        // The endpoint is certainly not a Pod if no known Pod has its address, its `targetRef` is not a Pod, and it
        // lies outside the Pod networks.
        const isOutside =
          addressOwner.kind === 'address' &&
          !isPod &&
          !context.policies.environment.podNetworks.some((network) => contains(network, ip))
        const peer: Peer =
          addressOwner.kind === 'pod' || isOutside
            ? addressOwner
            : { kind: 'unseen', name: isPod ? `Pod ${targetRef.name}` : `the endpoint ${ip.text}`, ip }
        return [{ peer, ip, port, nodeName }]
      })
  })
}

/**
 * Prints the number of endpoints and the first three, for example `2 ready endpoints (10.0.0.1:80, 10.0.0.2:80)`. A Pod
 * for which the input gives no address is shown by name. If that applies to all, `assumed` replaces `ready`.
 */
export function printServiceEndpoints(backends: readonly ServiceEndpoint[]): string {
  const isAssumed = ({ peer }: ServiceEndpoint): boolean => peer.kind === 'pod' && peer.pod.isAddressAssumed
  const examples = backends
    .slice(0, 3)
    .map(({ peer, ip, port }) =>
      peer.kind === 'pod' && peer.pod.isAddressAssumed ? `${peer.pod.name}:${port}` : joinHostPort(ip.text, port),
    )
  if (backends.length > examples.length) examples.push('…')
  const state = backends.every(isAssumed) ? 'assumed' : 'ready'
  const noun = backends.length === 1 ? 'endpoint' : 'endpoints'
  return `${backends.length} ${state} ${noun} (${examples.join(', ')})`
}
