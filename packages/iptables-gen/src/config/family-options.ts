// Combines the configuration with the node's current state into the `ProxyOptions` for one IP family. The kube-proxy
// daemon and the tests pass the result to the generator of iptables and nftables rules.

import { type Ip, type IpFamily, type Node, parseCidrSloppy, zoneLabel } from '@kubewire/kube-model'
import type { TextDigest } from '../proxy/hash.ts'
import type { LocalDetector } from '../proxy/local-traffic.ts'
import { nodePortAddresses } from '../proxy/node-addresses.ts'
import { type ProxyOptions, proxyOptions } from '../proxy/options.ts'
import type { ProxyConfiguration } from './defaults.ts'
import type { NodeIps } from './node-ips.ts'

/** The state of the node that affects rule generation. */
export interface NodeFacts {
  readonly nodeName: string
  readonly node: Node | undefined
  readonly nodeIps: NodeIps
  /** The addresses currently assigned to the node's interfaces. */
  readonly interfaceAddresses: readonly Ip[]
  /** Whether `nf_conntrack_tcp_be_liberal` was already set when the proxy started. */
  readonly isTcpLiberal: boolean
  /** Whether the kernel supports nfacct, the named packet counters behind some of the proxy's metrics. */
  readonly hasNfacct: boolean
  /** A faster SHA-256 implementation for chain names, if the platform has one. */
  readonly digest?: TextDigest
}

/** Returns the rule generator's options for one IP family. */
export function familyOptions(configuration: ProxyConfiguration, nodeState: NodeFacts, family: IpFamily): ProxyOptions {
  const { nodeIps, node } = nodeState
  const nodePorts = nodePortAddresses(
    configuration.nodePortAddresses,
    family,
    [nodeIps.v4, nodeIps.v6],
    nodeState.interfaceAddresses,
  )
  const detector = buildLocalDetector(configuration, node, family)
  const zone = node?.metadata?.labels?.[zoneLabel]
  return proxyOptions({
    family,
    nodeName: nodeState.nodeName,
    nodeIp: family === 4 ? nodeIps.v4 : nodeIps.v6,
    masqueradeBit: configuration.masqueradeBit,
    masqueradeAll: configuration.masqueradeAll,
    nodePortAddresses: nodePorts.addresses,
    localhostNodePorts: family === 4 && configuration.localhostNodePorts && nodePorts.includesLoopback,
    // Packets in conntrack state INVALID need no DROP rule if conntrack accepts out-of-window TCP packets.
    dropsInvalid: !(nodeState.isTcpLiberal || configuration.conntrack.tcpBeLiberal),
    nfacct: nodeState.hasNfacct,
    ...(nodeState.digest === undefined ? {} : { digest: nodeState.digest }),
    allowsExternalIps: configuration.featureGates['AllowServiceExternalIPs'] !== false,
    ...(detector === undefined ? {} : { detector }),
    ...(zone === undefined ? {} : { zone }),
  })
}

/**
 * Returns the detector of local (Pod) traffic, or `undefined` if `detectLocalMode` needs a CIDR and this family has
 * none.
 */
function buildLocalDetector(
  configuration: ProxyConfiguration,
  node: Node | undefined,
  family: IpFamily,
): LocalDetector | undefined {
  switch (configuration.detectLocalMode) {
    case 'BridgeInterface':
      return { kind: 'interface', name: configuration.bridgeInterface }
    case 'InterfaceNamePrefix':
      // In iptables, a trailing `+` makes the interface name a prefix.
      return { kind: 'interface', name: `${configuration.interfaceNamePrefix}+` }
    case 'NodeCIDR':
      return cidrDetector(node?.spec?.podCIDRs ?? [], family)
    // The `ClusterCIDR` mode.
    default:
      return cidrDetector(configuration.clusterCidrs, family)
  }
}

/** Returns a detector for the first valid CIDR of the family. The "sloppy" parser accepts leading zeros in IPv4. */
function cidrDetector(texts: readonly string[], family: IpFamily): LocalDetector | undefined {
  for (const text of texts) {
    const cidr = parseCidrSloppy(text)
    if (cidr?.family === family) return { kind: 'cidr', cidr }
  }
  return undefined
}
