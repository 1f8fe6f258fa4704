// Evaluates NetworkPolicy between any workload and any Service port, for commands such as `kubewire diff` that need all
// pairs. It uses the same endpoints and policy decisions as `kubewire explain`, but does not simulate DNS or
// kube-proxy. A `FlowEnd` is one end of a connection, such as a Pod or an IP address.

import { printRef, refOf, type Service, type ServicePort, sortedObjects } from '@kubewire/kube-model'
import type { Doubt } from '../../cluster/doubt.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { declaredPorts } from '../../input/pod-ports.ts'
import { isExposedService } from '../../input/service-entry-points.ts'
import { allMatch, type FlowEnd, typicalDnsPod } from '../../policy/network-policy.ts'
import { peerOf } from '../clients/peers.ts'
import type { ExplainContext } from '../explain-context.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../service/service-endpoints.ts'

/** A destination of connections: a Service port, the cluster DNS or the internet. */
export interface Callee {
  /** The name in reports, such as `Service shop/web`. */
  readonly destinationName: string
  /** The protocol and port, for example `TCP 80`. */
  readonly protocolAndPort: string
  readonly protocol: string
  /** One endpoint for each workload behind the destination. */
  readonly endpoints: readonly { readonly peer: FlowEnd; readonly port: number }[]
  /** True if clients outside the cluster can address the Service. */
  readonly isExposed?: boolean
  readonly service?: Service
}

/**
 * Whether NetworkPolicy allows a client to reach a destination. `partly allowed` means that only some endpoints are
 * allowed.
 */
export type PolicyAccess = 'allowed' | 'denied' | 'partly allowed' | 'not known'

/**
 * The cluster DNS and the internet, which are checked for every client in addition to the Services. `typicalDnsPod` is
 * an assumed CoreDNS Pod, and a peer of the kind `address` without an IP is any host outside the cluster.
 */
export const dnsAndInternetCallees: ReadonlyMap<string, Callee> = new Map([
  [
    'dns',
    {
      destinationName: 'cluster DNS',
      protocolAndPort: 'UDP 53',
      protocol: 'UDP',
      endpoints: [{ peer: peerOf(typicalDnsPod), port: 53 }],
    },
  ],
  [
    'internet',
    {
      destinationName: 'the internet',
      protocolAndPort: 'TCP 443',
      protocol: 'TCP',
      endpoints: [{ peer: { kind: 'address' }, port: 443 }],
    },
  ],
])

/** Returns the Pods and workloads being analysed, by keys such as `Deployment shop/web`. */
export function indexClientPods({ pods }: ExplainContext): ReadonlyMap<string, KnownPod> {
  return new Map(pods.all.map((pod) => [printRef(pod.ref), pod]))
}

/** Returns the Service ports that lead to Pods, keyed by Service and port, together with `dnsAndInternetCallees`. */
export function buildCallees(context: ExplainContext): ReadonlyMap<string, Callee> {
  const callees = new Map<string, Callee>()
  for (const service of sortedObjects(context.snapshot.services)) {
    const { ports = [] } = service.spec ?? {}
    for (const port of ports) {
      const { protocol = 'TCP' } = port
      const destinationName = printRef(refOf(service, 'Service'))
      const protocolAndPort = `${protocol} ${port.port}`
      const endpoints = workloadEndpoints(context, service, port)
      const isExposed = isExposedService(service)
      if (endpoints.length > 0)
        callees.set(`${destinationName} ${protocolAndPort}`, {
          destinationName,
          protocolAndPort,
          protocol,
          endpoints,
          isExposed,
          service,
        })
    }
  }
  return new Map([...callees, ...dnsAndInternetCallees])
}

/** Evaluates the client's egress policies and the ingress policies of each endpoint. */
export function evaluatePolicyAccess(context: ExplainContext, from: FlowEnd, callee: Callee): PolicyAccess {
  return decidePolicyAccess(context, from, callee).access
}

/** Like `evaluatePolicyAccess`, but also returns the doubts of both ends for each endpoint that may be allowed. */
export function decidePolicyAccess(
  { policies }: ExplainContext,
  from: FlowEnd,
  { endpoints, protocol }: Callee,
): { readonly access: PolicyAccess; readonly doubts: readonly Doubt[] } {
  const verdictsByEndpoint = endpoints.map(({ peer: to, port }) => {
    // The DNS Pod is only assumed, so the policies that select it are not known. Check only the client's egress.
    const isAssumedDnsPod = to.kind === 'pod' && to.pod === typicalDnsPod
    const directions = isAssumedDnsPod ? (['egress'] as const) : (['egress', 'ingress'] as const)
    return directions.map((direction) => policies.decide({ from, to, port, protocol }, direction).verdict)
  })
  const decisions = verdictsByEndpoint.map(allMatch)
  const doubts = verdictsByEndpoint
    .filter((verdicts) => !verdicts.includes(false))
    .flatMap((verdicts) => verdicts.filter((verdict) => typeof verdict === 'object'))
  if (decisions.includes(true) && decisions.includes(false)) return { access: 'partly allowed', doubts }
  if (doubts.length > 0) return { access: 'not known', doubts }
  return { access: decisions[0] ? 'allowed' : 'denied', doubts }
}

/**
 * Returns one endpoint for each workload behind a Service port. Replicas are merged, because policies treat them alike.
 */
function workloadEndpoints(context: ExplainContext, service: Service, port: ServicePort): Callee['endpoints'] {
  const ready = findServiceEndpoints(context, knownOrInferredSlices(context, service), port).filter(
    ({ peer }) => peer.kind === 'pod',
  )
  const endpoints = ready.length > 0 ? ready : expectedEndpoints(context, service, port)
  const keyOf = ({ peer, port: podPort }: Callee['endpoints'][number]): string => {
    if (peer.kind !== 'pod') return ''
    // `ref` names the workload or, for an actual Pod, the Pod itself. Pods with equal labels count as replicas.
    const { ref, labels } = peer.pod
    return JSON.stringify([ref.kind === 'Pod' ? labels : ref, podPort])
  }
  return [...new Map(endpoints.map((endpoint) => [keyOf(endpoint), endpoint])).values()]
}

/**
 * Returns the expected endpoints of a Service that has no ready one: the workloads that its selector matches. If there
 * are none, assumes a Pod with the selector's labels, such as an operator would create.
 */
function expectedEndpoints(
  { pods }: ExplainContext,
  service: Service,
  { port, targetPort = port }: ServicePort,
): Callee['endpoints'] {
  const { selector: labels = {}, type } = service.spec ?? {}
  if (Object.keys(labels).length === 0 || type === 'ExternalName') return []
  const ref = refOf(service, 'Service')
  const { namespace = 'default', name } = ref
  const selected = pods.select(namespace, { matchLabels: labels })
  // The assumed Pod declares the target port. The number of a named port is unknown, so the Service's port is used.
  const number = typeof targetPort === 'number' ? targetPort : port
  const spec = { containers: [{ ports: [{ name: String(targetPort), containerPort: number }] }] }
  // The assumed Pod is unrelated to DNS: `typicalDnsPod` only fills in the other fields of `KnownPod`.
  const assumedPod: KnownPod = { ...typicalDnsPod, ref, name, namespace, labels, spec }
  return (selected.length > 0 ? selected : [assumedPod]).flatMap((pod) => {
    const podPort =
      typeof targetPort === 'number' ? targetPort : declaredPorts(pod).find((one) => one.name === targetPort)?.port
    return podPort === undefined ? [] : { peer: peerOf(pod), port: podPort }
  })
}
