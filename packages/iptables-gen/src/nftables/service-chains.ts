// Generates the nftables chains and session affinity sets of one Service port, for the table layouts. The verdict map
// elements that send packets to these chains are in service-elements.ts.
//
// The input is a `PortView`, which has two parts:
// - `facts` (here also `portInfo`): the port's settings from its Service. `vips` are the load balancer IPs.
// - `endpoints`: those for the Cluster traffic policy (`cluster`), for the Local policy (`local`), and their union
//   (`reachable`).
//
// In a rule, the action `translate` DNATs to a random address, and `pick` goes to a random chain.

import { type Cidr, cidrOf, contains, familyBits } from '@kubewire/kube-model'
import { isExternallyAccessible, usesClusterEndpoints, usesLocalEndpoints } from '../proxy/categorize-endpoints.ts'
import type { EndpointInfo } from '../proxy/endpoint.ts'
import type { PortView } from '../proxy/sections/section.ts'
import type { NftChainsAndSets } from './changes.ts'
import { nftEndpointName, nftServicePortName } from './names.ts'
import type { NftOptions } from './nft-options.ts'
import { podTrafficCondition } from './static-chains.ts'
import type { NftChain, NftCondition, NftRule, NftSet, NftVerdict } from './table.ts'

/** Returns the chains and affinity sets that DNAT the traffic of one Service port. */
export function buildDnatChainsAndSets(port: PortView, options: NftOptions): NftChainsAndSets {
  return {
    chains: [...endpointChains(port), ...endpointChoiceChains(port), ...buildExternalChains(port, options)],
    sets: affinitySets(port),
  }
}

/** Returns the port's protocol as nft spells it, such as `tcp`. */
export function protocolOf({ facts: portInfo }: PortView): string {
  return portInfo.protocol.toLowerCase()
}

export function goto(chain: string): NftVerdict {
  return { kind: 'goto', chain }
}

/** Returns the chains that pick an endpoint: `service-…` among all endpoints, and `local-…` among this node's. */
function endpointChoiceChains(port: PortView): readonly NftChain[] {
  const name = nftServicePortName(port.facts)
  const { cluster, local } = port.endpoints
  const chains: NftChain[] = []
  if (usesClusterEndpoints(port.facts) && cluster.length > 0)
    chains.push({ name: `service-${name}`, rules: endpointChoiceRules(port, cluster) })
  if (usesLocalEndpoints(port.facts) && local.length > 0)
    chains.push({ name: `local-${name}`, rules: endpointChoiceRules(port, local) })
  return chains
}

/**
 * Returns the rules that pick an endpoint. With session affinity, a known client is first sent to its previous
 * endpoint.
 */
function endpointChoiceRules(port: PortView, endpoints: readonly EndpointInfo[]): readonly NftRule[] {
  const { facts: portInfo } = port
  if (portInfo.affinitySeconds === undefined) {
    const to = endpoints.map((endpoint) => ({ address: endpoint.ip.text, port: endpoint.port }))
    return [{ when: [{ kind: 'protocol', protocol: protocolOf(port) }], action: { kind: 'translate', to } }]
  }
  const names = endpoints.map((endpoint) => nftEndpointName(portInfo, endpoint.ip.text, endpoint.port))
  const affinityRules = names.map(
    (name): NftRule => ({
      when: [{ kind: 'in-set', fields: ['saddr'], set: `affinity-${name}` }],
      action: { kind: 'verdict', verdict: goto(`endpoint-${name}`) },
    }),
  )
  return [...affinityRules, { when: [], action: { kind: 'pick', chains: names.map((name) => `endpoint-${name}`) } }]
}

/**
 * Returns the `external-…` chain, which applies `externalTrafficPolicy` to traffic for the NodePort, external IPs and
 * load balancer IPs. Returns nothing if the port has no endpoints or none of those addresses.
 */
function buildExternalChains({ facts: portInfo, endpoints }: PortView, options: NftOptions): readonly NftChain[] {
  if (!endpoints.hasEndpoints || !isExternallyAccessible(portInfo)) return []
  const name = nftServicePortName(portInfo)
  // `hasExternal`: the external traffic policy leaves this node an endpoint to send to.
  const rules = portInfo.isExternalLocal
    ? localPolicyRules(`service-${name}`, endpoints.hasExternal ? `local-${name}` : undefined, options)
    : clusterPolicyRules(`service-${name}`, options)
  return [{ name: `external-${name}`, rules }]
}

/**
 * Returns the rules for external traffic under `externalTrafficPolicy: Cluster`. `clusterChain` picks among all
 * endpoints.
 */
export function clusterPolicyRules(clusterChain: string, { masqueradeBit }: NftOptions): readonly NftRule[] {
  return [
    { when: [], action: { kind: 'mark', mark: 2 ** masqueradeBit }, comment: 'masquerade' },
    gotoRule(clusterChain),
  ]
}

/**
 * Returns the rules for external traffic under `externalTrafficPolicy: Local`. Traffic from the node itself goes to
 * `clusterChain`, which picks among all endpoints. So does traffic from Pods, if a `detector` (`--detect-local-mode`)
 * can recognize it. The rest goes to `localChain`, which picks among this node's endpoints and is `undefined` if there
 * are none.
 */
export function localPolicyRules(
  clusterChain: string,
  localChain: string | undefined,
  { detector, masqueradeBit }: NftOptions,
): readonly NftRule[] {
  const fromNode: NftCondition = { kind: 'local-address', field: 'saddr' }
  return [
    ...(detector === undefined
      ? []
      : [{ ...gotoRule(clusterChain, podTrafficCondition(detector)), comment: 'short-circuit pod traffic' }]),
    { when: [fromNode], action: { kind: 'mark', mark: 2 ** masqueradeBit }, comment: 'masquerade local traffic' },
    { ...gotoRule(clusterChain, fromNode), comment: 'short-circuit local traffic' },
    ...(localChain === undefined ? [] : [gotoRule(localChain)]),
  ]
}

/** Builds a `goto` rule, which continues in another chain and does not return. */
export function gotoRule(chain: string, ...when: readonly NftCondition[]): NftRule {
  return { when, action: { kind: 'verdict', verdict: goto(chain) } }
}

/**
 * Returns the source ranges that may use the load balancer IPs (`vips`), or an empty list if there is no restriction.
 * If the node's IP is allowed, the load balancer IPs are allowed as sources too, because a node that has a load
 * balancer IP as a local address uses it as the source of its own connections to that IP.
 */
export function allowedSourceRanges({ facts: portInfo }: PortView, { nodeIp }: NftOptions): readonly Cidr[] {
  if (portInfo.vips.length === 0 || portInfo.sourceRanges.length === 0) return []
  const isNodeAllowed = nodeIp !== undefined && portInfo.sourceRanges.some((cidr) => contains(cidr, nodeIp))
  const vips = isNodeAllowed ? portInfo.vips.map((ip) => cidrOf(ip, familyBits(ip.family))) : []
  return [...portInfo.sourceRanges, ...vips]
}

/**
 * Returns the chain that enforces `loadBalancerSourceRanges`, if needed. It runs before DNAT, even if the Service has
 * no endpoints.
 */
export function buildFirewallChains(port: PortView, options: NftOptions): readonly NftChain[] {
  const cidrs = allowedSourceRanges(port, options)
  if (cidrs.length === 0) return []
  const rule: NftRule = {
    when: [{ kind: 'source-not-among', cidrs }],
    action: { kind: 'verdict', verdict: { kind: 'drop' } },
  }
  return [{ name: `firewall-${nftServicePortName(port.facts)}`, rules: [rule] }]
}

/**
 * Returns a chain for each endpoint, which adds the client's IP to the endpoint's affinity set and then DNATs. Only
 * session affinity needs these chains.
 */
function endpointChains(port: PortView): readonly NftChain[] {
  if (port.facts.affinitySeconds === undefined) return []
  return port.endpoints.reachable.map(({ ip, port: endpointPort }) => {
    const name = nftEndpointName(port.facts, ip.text, endpointPort)
    const dnatRule: NftRule = {
      when: [{ kind: 'protocol', protocol: protocolOf(port) }],
      action: { kind: 'translate', to: [{ address: ip.text, port: endpointPort }] },
    }
    return {
      name: `endpoint-${name}`,
      rules: [{ when: [], action: { kind: 'remember', set: `affinity-${name}` } }, dnatRule],
    }
  })
}

/** Returns a set for each endpoint, with the client IPs that session affinity keeps on that endpoint. */
function affinitySets({ facts: portInfo, endpoints }: PortView): readonly NftSet[] {
  const { affinitySeconds } = portInfo
  if (affinitySeconds === undefined) return []
  return endpoints.reachable.map(({ ip, port }) => ({
    kind: 'set',
    name: `affinity-${nftEndpointName(portInfo, ip.text, port)}`,
    fields: ['saddr'],
    elements: [],
    timeoutSeconds: affinitySeconds,
  }))
}
