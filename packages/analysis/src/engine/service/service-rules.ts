// Generates kube-proxy's rules for one Service and simulates a packet through them, for service-hop.ts. The result says
// which endpoints the packet reaches and whether it is masqueraded. A `ServiceCall` is the connection to the Service:
// `from` is the client, and `via` says whether it uses the cluster IP, a node port or the load balancer.

import { buildRuleset, explainPacket, simulatePacket, type Trace } from '@kubewire/iptables-gen'
import {
  contains,
  type EndpointSlice,
  type Explanation,
  familyBits,
  type Ip,
  keyOf,
  parseCidr,
  parseIp,
  printRef,
  refOf,
  type ServicePort,
  snapshotOf,
} from '@kubewire/kube-model'
import { missingSetting } from '../../cluster/doubt-reason.ts'
import { admitsNode, isPlacementInvented } from '../../cluster/networks.ts'
import { hasInventedPlacement, unknownPlacement } from '../../cluster/packet-doubts.ts'
import { localAddresses, proxyOptionsOf } from '../../input/proxy-input.ts'
import { parseNodeAddress } from '../../layers/packet-on-node.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { labelsForPolicies } from '../../policy/selectable-labels.ts'
import { withField } from '../edit.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, passingHop, unknownHop } from '../hop.ts'
import type { ServiceCall } from '../plan.ts'
import { sampleKeepingKinds } from '../sample.ts'
import { printServiceEndpoints, type ServiceEndpoint } from './service-endpoints.ts'

/** The number of nodes whose rules are simulated for one connection, besides those with other kinds of endpoints. */
const maxNodes = 20

/** The last part of each placeholder address, such as the 99 of `192.0.2.99` or `2001:db8::99`. */
const placeholderHosts = { client: 99, unrelatedPod: 253, destination: 254 } as const

/**
 * Simulates the packet on the node where it enters or, if a load balancer may choose among several, on up to `maxNodes`
 * of them. `hop` is the step that `explain` reports. If no endpoint gets the packet, `hop` says why, and
 * `reachedEndpoints` falls back to all `endpoints`.
 */
export function simulateServiceRules(
  context: ExplainContext,
  call: ServiceCall,
  port: ServicePort,
  slices: readonly EndpointSlice[],
  endpoints: readonly ServiceEndpoint[],
): { readonly hop: Hop; readonly reachedEndpoints: readonly ServiceEndpoint[]; readonly isSnat: boolean } {
  const { service, from, via } = call
  const { spec = {} } = service
  const policyField = via === 'clusterIP' ? 'internalTrafficPolicy' : 'externalTrafficPolicy'
  const { node, isNodeKnown, furtherNodes } = chooseNodes(context, call, endpoints, spec[policyField] === 'Local')
  // Topology hints select endpoints by the node that the packet enters. If that may be any node, none is excluded.
  const usedSlices = isNodeKnown && entryNodeOf(context, call) !== undefined ? slices : slices.map(withoutHints)
  const trace = traceService(context, call, port, usedSlices, isNodeKnown ? node : undefined)
  const traces = [trace, ...furtherNodes.map((name) => traceService(context, call, port, usedSlices, name))]
  const steps = explainPacket(trace).steps ?? []
  const dnatPackets = traces
    .flatMap(({ outcomes }) => outcomes)
    .filter(({ verdict, packet }) => verdict === 'accept' && packet.isDnat)
    .map(({ packet }) => packet)
  const reachedEndpoints = endpoints.filter(({ ip }) =>
    dnatPackets.some(({ destination }) => destination.text === ip.text),
  )
  const keepsClientIp = via === 'clusterIP' || (spec.externalTrafficPolicy === 'Local' && from.kind !== 'pod')
  const isSnat = !keepsClientIp && dnatPackets.some((packet) => packet.isSnat)
  const simulation = { call, endpoints, reachedEndpoints, steps }
  const hop =
    sourceRangeHop(simulation) ??
    (spec[policyField] === 'Local'
      ? localPolicyHop(context, simulation, policyField, { node, isNodeKnown })
      : undefined) ??
    forwardingHop(simulation, port, trace)
  return { hop, reachedEndpoints: reachedEndpoints.length > 0 ? reachedEndpoints : endpoints, isSnat }
}

function withoutHints(slice: EndpointSlice): EndpointSlice {
  return { ...slice, endpoints: (slice.endpoints ?? []).map(({ hints: _, ...endpoint }) => endpoint) }
}

/** The nodes whose rules are simulated. */
interface NodeChoice {
  readonly node: string | undefined
  /** True if enough is known about the nodes to simulate a Local traffic policy. */
  readonly isNodeKnown: boolean
  /** The other nodes to which a load balancer may send the packet. */
  readonly furtherNodes: readonly (string | undefined)[]
}

function chooseNodes(
  context: ExplainContext,
  call: ServiceCall,
  endpoints: readonly ServiceEndpoint[],
  isPolicyLocal: boolean,
): NodeChoice {
  const { from, via } = call
  const entryNode = entryNodeOf(context, call)
  // An external load balancer chooses the node, so assume one that has an endpoint.
  const isNodeChosenByBalancer = via !== 'clusterIP' && from.kind !== 'pod' && entryNode === undefined
  const node = isNodeChosenByBalancer ? endpoints[0]?.nodeName : entryNode
  // A Local traffic policy is simulated if the caller names the node, or if both the packet's node and the nodes of all
  // endpoints are known.
  const isPlacementKnown = !isPolicyLocal || !hasInventedPlacement(context.input, call.service)
  const isClientPlaced = !isPolicyLocal || from.kind !== 'pod' || !isPlacementInvented(context.snapshot, from.pod)
  const isNodeKnown =
    call.node !== undefined ||
    (node !== undefined &&
      isPlacementKnown &&
      isClientPlaced &&
      endpoints.every(({ nodeName }) => nodeName !== undefined))
  // With the Local policy, the load balancer's health checks select every node that has an endpoint.
  const reachesAllEndpointNodes = isNodeChosenByBalancer && isNodeKnown && isPolicyLocal
  const byNode = reachesAllEndpointNodes ? [...Map.groupBy(endpoints, ({ nodeName }) => nodeName)] : []
  const furtherNodes = sampleKeepingKinds(byNode, maxNodes, ([, onNode]) =>
    onNode.map(({ peer, port }) => [peer.kind === 'pod' && labelsForPolicies(context.input, peer.pod.labels), port]),
  )
    .slice(1)
    .map(([name]) => name)
  return { node, isNodeKnown, furtherNodes }
}

/** Returns the name of the node that the packet reaches first, if it is known. */
function entryNodeOf({ snapshot }: ExplainContext, { node, via, ip, from }: ServiceCall): string | undefined {
  if (node !== undefined) return node
  const addressedNode = [...snapshot.nodes].find(({ status }) =>
    status?.addresses?.some(({ address }) => address === ip?.text),
  )
  if (via === 'nodePort' && addressedNode) return keyOf(addressedNode)
  return from.kind === 'pod' ? from.pod.nodeName : undefined
}

/** A simulated connection: the Service's endpoints, those that the packet reached, and the rules that it passed. */
interface Simulation {
  readonly call: ServiceCall
  readonly endpoints: readonly ServiceEndpoint[]
  readonly reachedEndpoints: readonly ServiceEndpoint[]
  readonly steps: readonly Explanation[]
}

/**
 * Reports the endpoints that the packet reaches. Source ranges and Local policies have been ruled out, so a packet that
 * reaches none is taken to have the wrong address family.
 */
function forwardingHop({ call, reachedEndpoints, steps }: Simulation, { port }: ServicePort, trace: Trace): Hop {
  const object = refOf(call.service, 'Service')
  if (reachedEndpoints.length > 0)
    return passingHop(
      'service',
      `${printRef(object)} port ${port} forwards to ${printServiceEndpoints(reachedEndpoints)}`,
      [object],
      steps,
    )
  return failingHop('service', {
    what: `the packet ${explainPacket(trace).what}`,
    message: 'no endpoint has the address family of the connection',
    object,
    field: 'spec.ipFamilies',
    fix: 'use the other address family',
    steps,
  })
}

/** Returns a hop if `loadBalancerSourceRanges` drops the packet or might. */
function sourceRangeHop({ call, reachedEndpoints, steps }: Simulation): Hop | undefined {
  const { service, from, via } = call
  const { spec = {} } = service
  // The ranges do not apply to external IPs.
  const isToLoadBalancerIp = via === 'loadBalancer' && !spec.externalIPs?.includes(call.ip?.text ?? '')
  const ranges = isToLoadBalancerIp ? (spec.loadBalancerSourceRanges ?? []) : []
  if (ranges.length === 0 || ranges.some((text) => text.trim().endsWith('/0'))) return undefined
  const source = from.kind === 'pod' && from.pod.isAddressAssumed ? undefined : from.ip
  const problem = { object: refOf(service, 'Service'), field: 'spec.loadBalancerSourceRanges', ranges, steps }
  if (source === undefined)
    return unknownHop('service', {
      ...problem,
      what: `only ${ranges.join(', ')} may connect, and the client's address is not known`,
      reason: missingSetting({ name: 'from' }),
    })
  const isInRanges = ranges.flatMap((text) => parseCidr(text.trim()) ?? []).some((range) => contains(range, source))
  if (reachedEndpoints.length > 0 || isInRanges) return undefined
  return failingHop('service', {
    ...problem,
    what: `${source.text} is in none of the source ranges ${ranges.join(', ')}`,
    fix: "add the client's range",
  })
}

/** For a traffic policy that is Local, returns a hop if the packet's node has no endpoint or may have none. */
function localPolicyHop(
  { snapshot }: ExplainContext,
  { call, endpoints, reachedEndpoints, steps }: Simulation,
  policyField: string,
  { node, isNodeKnown }: { readonly node: string | undefined; readonly isNodeKnown: boolean },
): Hop | undefined {
  const { service, via } = call
  const fix = 'set it to Cluster, or run a Pod on every node'
  const candidateFixes = [{ instruction: fix, changedObject: withField(service, `spec.${policyField}`, 'Cluster') }]
  const problem = { object: refOf(service, 'Service'), field: `spec.${policyField}`, steps, fix, candidateFixes }
  if (reachedEndpoints.length === 0 && isNodeKnown)
    return failingHop('service', {
      ...problem,
      what: `the policy is Local, and ${node ? `node ${node}` : 'the node'} has no ready endpoint`,
    })
  // A load balancer chooses a node that has an endpoint.
  if (isNodeKnown || via === 'loadBalancer' || hasDaemonSetEndpoint(snapshot, call, endpoints, node)) return undefined
  return unknownHop('service', {
    ...problem,
    what: "the policy is Local, and it is not known whether the connection's node has an endpoint",
    ...unknownPlacement(problem.object),
    candidateFixes: [],
  })
}

/** Reports whether a DaemonSet behind the Service runs on every node on which the client may run. */
function hasDaemonSetEndpoint(
  snapshot: ExplainContext['snapshot'],
  { from }: ServiceCall,
  endpoints: readonly ServiceEndpoint[],
  node: string | undefined,
): boolean {
  const isNodeCertain = node !== undefined && (from.kind !== 'pod' || !isPlacementInvented(snapshot, from.pod))
  const pods = endpoints.flatMap(({ peer }) =>
    peer.kind === 'pod' && peer.pod.ref.kind === 'DaemonSet' ? peer.pod : [],
  )
  return [...Map.groupBy(pods, ({ ref }) => ref.name).values()].some((ofDaemonSet) => {
    const besideClient = ofDaemonSet.filter(({ nodeName }) =>
      isNodeCertain
        ? nodeName === node
        : from.kind !== 'pod' || admitsNode(from.pod, snapshot.nodes.get(nodeName ?? '')),
    )
    return (besideClient.length > 0 ? besideClient : ofDaemonSet).every((pod) => !isPlacementInvented(snapshot, pod))
  })
}

/**
 * Returns a node address to use as the source after SNAT: the node port's address, or else preferably a node other than
 * the endpoint's.
 */
export function snatSourceOf(
  { snapshot }: ExplainContext,
  { via, ip }: ServiceCall,
  [endpoint]: readonly ServiceEndpoint[],
): Extract<FlowEnd, { kind: 'address' }> {
  const source = { kind: 'address', isMasquerade: true } as const
  if (via === 'nodePort' && ip !== undefined) return { ...source, ip }
  const nodes = [...snapshot.nodes]
  const node = nodes.find((one) => keyOf(one) !== endpoint?.nodeName) ?? nodes[0]
  const nodeIp = (node?.status?.addresses ?? [])
    .flatMap(({ type, address }) => (type === 'InternalIP' ? (parseIp(address) ?? []) : []))
    .find(({ family }) => family === endpoint?.ip.family)
  return nodeIp ? { ...source, ip: nodeIp } : { ...source, ip: endpoint?.ip, isAddressAssumed: true }
}

/**
 * Generates the rules for this Service alone, and simulates the packet on `node`. Addresses that the input lacks are
 * replaced by ones from the documentation ranges.
 */
function traceService(
  context: ExplainContext,
  call: ServiceCall,
  port: ServicePort,
  slices: readonly EndpointSlice[],
  node: string | undefined,
): Trace {
  const { service, from, via } = call
  const clusterIps = [service.spec?.clusterIP ?? [], service.spec?.clusterIPs ?? []]
    .flat()
    .flatMap((text) => parseIp(text) ?? [])
  // A client that is given as an address connects in that IP family, if the Service has it.
  const clusterIp = clusterIps.find((ip) => from.kind !== 'pod' && ip.family === from.ip?.family) ?? clusterIps[0]
  const family = call.ip?.family ?? clusterIp?.family ?? 4
  const documentationIp = (host: number): Ip => parseIp(family === 4 ? `192.0.2.${host}` : `2001:db8::${host}`) as Ip
  const destination =
    call.ip ?? (via === 'clusterIP' ? clusterIp : undefined) ?? documentationIp(placeholderHosts.destination)
  const podIp = from.kind === 'pod' ? from.pod.addresses.find((ip) => ip.family === family) : undefined
  const source = podIp ?? (from.ip?.family === family ? from.ip : documentationIp(placeholderHosts.client))
  const isSourceAssumed = from.kind === 'pod' && from.pod.isAddressAssumed
  const isSourceKnown = from.ip !== undefined && !isSourceAssumed
  // Disable the settings that cannot be simulated: Local policies on an unknown node, and source ranges for an unknown
  // client or an external IP. `simulateServiceRules` reports the unknown cases itself.
  const spec = {
    ...service.spec,
    ...(node === undefined ? { internalTrafficPolicy: 'Cluster', externalTrafficPolicy: 'Cluster' } : {}),
    ...((!isSourceKnown || service.spec?.externalIPs?.includes(destination.text)) && { loadBalancerSourceRanges: [] }),
  }
  const status = { loadBalancer: { ingress: via === 'loadBalancer' ? [{ ip: destination.text }] : [] } }
  const serviceSnapshot = snapshotOf([{ ...service, kind: 'Service', spec, status }, ...slices])
  // kube-proxy recognizes Pod traffic by the cluster CIDR. Use a single address as that CIDR: an unrelated one if the
  // client is given as a plain address, and otherwise the client's own.
  const clusterCidrs = [
    `${(from.kind === 'address' ? documentationIp(placeholderHosts.unrelatedPod) : source).text}/${familyBits(family)}`,
  ]
  const options = proxyOptionsOf(context.snapshot, { ...context.options.proxy, node: node ?? '', clusterCidrs }, family)
  const isNodePort = via === 'nodePort'
  const packet = {
    entry: 'arriving',
    protocol: call.protocol.toLowerCase(),
    source,
    destination,
    destinationPort: isNodePort ? (port.nodePort ?? 0) : port.port,
  } as const
  return simulatePacket(buildRuleset(serviceSnapshot, options).ruleset, packet, {
    localAddresses: [...localAddresses(undefined), ...(isNodePort ? [parseNodeAddress(destination.text)] : [])],
  })
}
