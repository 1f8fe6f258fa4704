// Selects the endpoints that a node uses for a Service port, according to topology hints, traffic policies and the
// fallback to terminating endpoints. The iptables and nftables modes both use the result.
// Source: kube-proxy 1.36 pkg/proxy/topology.go; KEP-1669 (terminating), KEP-2433 and KEP-3015 (hints).

import { compareText } from '@kubewire/kube-model'
import type { EndpointInfo } from './endpoint.ts'
import type { ServicePortInfo } from './service-port.ts'

/** The endpoints of one Service port, grouped by the traffic that they receive. */
export interface CategorizedEndpoints {
  /** The endpoints for traffic that may go to any node (the Cluster policy). Empty unless `usesClusterEndpoints`. */
  readonly cluster: readonly EndpointInfo[]
  /** The endpoints for the Local traffic policy. Empty if no traffic uses that policy. */
  readonly local: readonly EndpointInfo[]
  /** The union of `cluster` and `local`. In iptables mode, each gets a KUBE-SEP chain. */
  readonly reachable: readonly EndpointInfo[]
  /** True if the port has a usable endpoint on any node. External addresses get NAT rules only then. */
  readonly hasEndpoints: boolean
  /** True if cluster IP traffic has an endpoint. With `internalTrafficPolicy: Local`, it must be on this node. */
  readonly hasInternal: boolean
  /** True if external traffic has an endpoint. With `externalTrafficPolicy: Local`, it must be on this node. */
  readonly hasExternal: boolean
}

/** Reports whether the port has a NodePort, a load balancer IP (`vips`) or an external IP. */
export function isExternallyAccessible(port: ServicePortInfo): boolean {
  return port.nodePort !== undefined || port.vips.length > 0 || port.externalIps.length > 0
}

/**
 * Reports whether any traffic to the port may go to endpoints on all nodes. That is true of every externally accessible
 * port: even with `externalTrafficPolicy: Local`, traffic from Pods and the node to an external address may do so.
 */
export function usesClusterEndpoints(port: ServicePortInfo): boolean {
  return !port.isInternalLocal || isExternallyAccessible(port)
}

/** Reports whether any traffic to the port is restricted to endpoints on this node. */
export function usesLocalEndpoints(port: ServicePortInfo): boolean {
  return port.isInternalLocal || (port.isExternalLocal && isExternallyAccessible(port))
}

const noEndpoints: readonly EndpointInfo[] = []

/** Groups the endpoints of a Service port for the given node and zone. */
export function categorizeEndpoints(
  endpoints: readonly EndpointInfo[],
  port: ServicePortInfo,
  node: { readonly nodeName: string; readonly zone?: string | undefined },
): CategorizedEndpoints {
  const usesCluster = usesClusterEndpoints(port)
  const usesLocal = usesLocalEndpoints(port)
  const mode = usesCluster ? chooseTopologyMode(endpoints, node) : 'none'
  const cluster = usesCluster
    ? selectReadyOrTerminating(endpoints, (endpoint) => matchesHints(endpoint, mode, node))
    : noEndpoints
  const localReady = usesLocal ? endpoints.filter((endpoint) => endpoint.isLocal && endpoint.isReady) : noEndpoints
  const isLocalFallback = usesLocal && localReady.length === 0
  const local = isLocalFallback
    ? endpoints.filter((endpoint) => endpoint.isLocal && isServingTerminating(endpoint))
    : localReady
  // `cluster` is empty if only the Local policy is used, so then check the endpoints of all nodes directly.
  const hasEndpoints = cluster.length > 0 || (usesLocal && endpoints.some(isUsable))
  const hasLocal = local.length > 0
  return {
    cluster,
    local,
    reachable: reachableEndpoints(cluster, local, { usesCluster, mode, isLocalFallback }),
    hasEndpoints,
    hasInternal: port.isInternalLocal ? hasLocal : hasEndpoints,
    hasExternal: port.isExternalLocal ? hasLocal : hasEndpoints,
  }
}

/** Reports whether an endpoint is terminating but still serving, which makes it a fallback for ready endpoints. */
function isServingTerminating(endpoint: EndpointInfo): boolean {
  return endpoint.isServing && endpoint.isTerminating
}

function isUsable(endpoint: EndpointInfo): boolean {
  return endpoint.isReady || isServingTerminating(endpoint)
}

/** Which hints restrict the endpoints: those for this node, those for its zone, or none. */
type TopologyMode = 'node' | 'zone' | 'none'

// Hints are used only if every ready endpoint has them, and at least one names this node or its zone.
function chooseTopologyMode(
  endpoints: readonly EndpointInfo[],
  { nodeName, zone }: { readonly nodeName: string; readonly zone?: string | undefined },
): TopologyMode {
  if (endpoints.every((endpoint) => endpoint.zoneHints.length + endpoint.nodeHints.length === 0)) return 'none'
  const ready = endpoints.filter((endpoint) => endpoint.isReady)
  if (ready.length === 0) return 'none'
  const allHaveNodeHints = ready.every((endpoint) => endpoint.nodeHints.length > 0)
  if (allHaveNodeHints && ready.some((endpoint) => endpoint.nodeHints.includes(nodeName))) return 'node'
  if (zone === undefined || zone === '') return 'none'
  const allHaveZoneHints = ready.every((endpoint) => endpoint.zoneHints.length > 0)
  return allHaveZoneHints && ready.some((endpoint) => endpoint.zoneHints.includes(zone)) ? 'zone' : 'none'
}

function matchesHints(
  endpoint: EndpointInfo,
  mode: TopologyMode,
  { nodeName, zone }: { readonly nodeName: string; readonly zone?: string | undefined },
): boolean {
  if (mode === 'node') return endpoint.nodeHints.includes(nodeName)
  if (mode === 'zone') return zone !== undefined && endpoint.zoneHints.includes(zone)
  return true
}

/**
 * Returns the ready endpoints that the hints allow. If there are none, falls back to all endpoints that are terminating
 * but still serving, regardless of hints.
 */
function selectReadyOrTerminating(
  endpoints: readonly EndpointInfo[],
  isAllowedByHints: (endpoint: EndpointInfo) => boolean,
): readonly EndpointInfo[] {
  const isUsed = (endpoint: EndpointInfo): boolean => endpoint.isReady && isAllowedByHints(endpoint)
  // Usually all endpoints qualify, and the list can be reused without copying.
  const ready = endpoints.every(isUsed) ? endpoints : endpoints.filter(isUsed)
  return ready.length > 0 ? ready : endpoints.filter(isServingTerminating)
}

function reachableEndpoints(
  cluster: readonly EndpointInfo[],
  local: readonly EndpointInfo[],
  selection: { readonly usesCluster: boolean; readonly mode: TopologyMode; readonly isLocalFallback: boolean },
): readonly EndpointInfo[] {
  if (!selection.usesCluster) return local
  // Without hints or the fallback to terminating endpoints, `local` is a subset of `cluster`.
  if (selection.mode === 'none' && !selection.isLocalFallback) return cluster
  // `text` is the endpoint's `ip:port`.
  const union = new Map([...cluster, ...local].map((endpoint) => [endpoint.text, endpoint]))
  return [...union.values()].sort((a, b) => compareText(a.text, b.text))
}
