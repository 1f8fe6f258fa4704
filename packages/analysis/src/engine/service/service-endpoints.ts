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
import { endpointSlicesOf, usableEndpoints } from '../../input/slices-of.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { peerAt } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'

/** An endpoint that receives connections to a Service port. */
export interface ServiceEndpoint {
  readonly peer: FlowEnd
  readonly ip: Ip
  readonly port: number
  readonly nodeName: string | undefined
}

/**
 * Returns a Service's EndpointSlices. If RBAC did not allow listing them in a live cluster, they are derived from the
 * Pods.
 */
export function knownOrInferredSlices(context: ExplainContext, service: Service): readonly EndpointSlice[] {
  const { namespace } = service.metadata ?? {}
  if (!context.input.isCluster || context.inputHasAll('EndpointSlice', namespace))
    return endpointSlicesOf(context.snapshot, service)
  const pods = [...context.snapshot.pods].filter(({ metadata }) => metadata?.namespace === namespace)
  return [...manifestSnapshot([service, ...pods]).snapshot.endpointSlices]
}

/**
 * Returns the endpoints that receive connections to a Service port: the ready ones or, if there are none, those that
 * are terminating but still serving. Each has a `peer`, the owner of its address: a known Pod, a plain address, or
 * `unseen` if it may be a Pod that is not in the input (the manifests or cluster being analysed).
 */
export function findServiceEndpoints(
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
        return [{ peer: findEndpointPeer(context, ip, targetRef, metadata?.namespace), ip, port, nodeName }]
      })
  })
}

type TargetRef = NonNullable<EndpointSlice['endpoints']>[number]['targetRef']

/** Identifies the owner of an endpoint by its `targetRef`, or else by its address. */
function findEndpointPeer(
  context: ExplainContext,
  ip: Ip,
  targetRef: TargetRef,
  sliceNamespace: string | undefined,
): FlowEnd {
  const refersToPod = targetRef?.kind === 'Pod'
  if (refersToPod) {
    const pod = context.pods.findByName(targetRef.namespace ?? sliceNamespace ?? '', targetRef.name ?? '')
    if (pod !== undefined) return { kind: 'pod', pod, ip }
  }
  const addressOwner = peerAt(context, ip)
  if (addressOwner.kind === 'pod') return addressOwner
  if (refersToPod) return { kind: 'unseen', name: `Pod ${targetRef.name}`, ip }
  const { podNetworks } = context.policies.environment
  const mayBePod = addressOwner.kind === 'unseen' || podNetworks.some((network) => contains(network, ip))
  return mayBePod ? { kind: 'unseen', name: `the endpoint ${ip.text}`, ip } : addressOwner
}

/**
 * Prints the number of endpoints and the first three, for example `2 ready endpoints (10.0.0.1:80, 10.0.0.2:80)`. A Pod
 * for which the input gives no address is shown by name. If that applies to all, `assumed` replaces `ready`.
 */
export function printServiceEndpoints(endpoints: readonly ServiceEndpoint[]): string {
  const isAssumed = ({ peer }: ServiceEndpoint): boolean => peer.kind === 'pod' && peer.pod.isAddressAssumed
  const examples = endpoints
    .slice(0, 3)
    .map(({ peer, ip, port }) =>
      peer.kind === 'pod' && peer.pod.isAddressAssumed ? `${peer.pod.name}:${port}` : joinHostPort(ip.text, port),
    )
  if (endpoints.length > examples.length) examples.push('…')
  const state = endpoints.every(isAssumed) ? 'assumed' : 'ready'
  const noun = endpoints.length === 1 ? 'endpoint' : 'endpoints'
  return `${endpoints.length} ${state} ${noun} (${examples.join(', ')})`
}
