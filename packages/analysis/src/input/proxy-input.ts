// The `proxy` commands, `explain` and `diff` compute a node's kube-proxy rules without running on that node. This file
// converts their flags (`--node`, `--cluster-cidr`) into options for the rule generator, and lists a node's addresses.

import type { NftLayout, ProxyOptions } from '@kubewire/iptables-gen'
import {
  detectNodeIps,
  familyOptions,
  nodeAddresses,
  type ProxyConfiguration,
  withDefaults,
} from '@kubewire/iptables-gen/config'
import {
  type Cidr,
  type ClusterSnapshot,
  cidrOf,
  contains,
  familyBits,
  type Ip,
  type IpFamily,
  type Node,
  parseCidr,
  parseIp,
  sortedObjects,
} from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'

/** The node whose rules are built, and the configuration of its kube-proxy. */
export interface ProxySettings {
  /** The name of the node. Default: the first Node by name, if there is one. */
  readonly node?: string
  /**
   * The Pod CIDRs of the cluster. Default: those of `configuration` or, without a configuration, the node's Pod CIDRs.
   */
  readonly clusterCidrs?: readonly string[]
  readonly masqueradeAll?: boolean
  readonly configuration?: ProxyConfiguration
  /** The layout of the nftables table. Setting it selects nftables mode when a packet is traced. */
  readonly nftablesLayout?: NftLayout
}

/**
 * Checks that `--node` names a Node of the input. If the input has no Nodes, any name is accepted, because endpoints
 * may still refer to it.
 *
 * @throws ArgumentError when there are Nodes and none has that name
 */
export function checkNodeName(snapshots: readonly ClusterSnapshot[], { node = '' }: ProxySettings): void {
  const nodeNames = [
    ...new Set(snapshots.flatMap(({ nodes }) => [...nodes].map(({ metadata }) => metadata?.name ?? ''))),
  ]
  if (node === '' || nodeNames.length === 0 || nodeNames.includes(node)) return
  throw new ArgumentError(`expected --node with one of ${nodeNames.sort().join(', ')}, found ${JSON.stringify(node)}`)
}

/** Returns the Node that the settings name, by default the first by name, or `undefined` if there is no such Node. */
export function selectedNodeOf(snapshot: ClusterSnapshot, settings: ProxySettings): Node | undefined {
  return settings.node ? snapshot.nodes.get(settings.node) : sortedObjects(snapshot.nodes)[0]
}

/**
 * Returns the options of the rule generator for one IP family.
 *
 * @throws ArgumentError when `--cluster-cidr` is not a valid CIDR
 */
export function proxyOptionsOf(snapshot: ClusterSnapshot, settings: ProxySettings, family: IpFamily): ProxyOptions {
  const node = selectedNodeOf(snapshot, settings)
  const configuration = configurationOf(node, settings)
  const nodeInfo = {
    nodeName: node?.metadata?.name ?? settings.node ?? '',
    node,
    nodeIps: detectNodeIps(nodeAddresses(node), configuration.bindAddress),
    interfaceAddresses: [...allAddresses(node), ...['127.0.0.1', '::1'].flatMap((text) => parseIp(text) ?? [])],
    // The node's kernel cannot be inspected, so assume that `nf_conntrack_tcp_be_liberal` and nfacct counters are off.
    isTcpLiberal: false,
    hasNfacct: false,
  }
  return familyOptions(configuration, nodeInfo, family)
}

/**
 * Adjusts the settings for a Pod whose address was invented because the input has none. If the address lies outside the
 * configured Pod network, it replaces that network, so that kube-proxy recognizes the traffic as a Pod's. Without a Pod
 * network of that IP family, kube-proxy recognizes no Pod by address, so the settings stay as they are.
 */
export function withAssumedPodAddress(settings: ProxySettings, node: Node | undefined, podIp: Ip): ProxySettings {
  const { clusterCidrs, detectLocalMode } = configurationOf(node, settings)
  const podCidrs = detectLocalMode === 'NodeCIDR' ? (node?.spec?.podCIDRs ?? []) : clusterCidrs
  const networks = podCidrs.flatMap((text) => parseCidr(text) ?? []).filter(({ family }) => family === podIp.family)
  // Only ClusterCIDR and NodeCIDR recognize Pod traffic by its address. The other modes go by its interface.
  const detectsByAddress = detectLocalMode.endsWith('CIDR')
  if (!detectsByAddress || networks.length === 0) return settings
  if (networks.every((network) => contains(network, podIp))) return settings
  return { ...settings, clusterCidrs: [`${podIp.text}/${familyBits(podIp.family)}`] }
}

/** Returns the addresses that are local to a node: loopback, and those in the Node's status. */
export function localAddresses(node: Node | undefined): Cidr[] {
  const loopback = ['127.0.0.0/8', '::1/128'].map(parseCidr).filter((cidr) => cidr !== undefined)
  return [...loopback, ...nodeAddressCidrs(node)]
}

/** Returns the addresses of a Node, each as a /32 or /128 CIDR. */
export function nodeAddressCidrs(node: Node | undefined): Cidr[] {
  return allAddresses(node).map((ip) => cidrOf(ip, familyBits(ip.family)))
}

function allAddresses(node: Node | undefined): Ip[] {
  return (node?.status?.addresses ?? []).map(({ address }) => parseIp(address)).filter((ip) => ip !== undefined)
}

/** Returns the kube-proxy configuration of the settings, or a default one, with the settings' overrides applied. */
function configurationOf(node: Node | undefined, settings: ProxySettings): ProxyConfiguration {
  const { podCIDR, podCIDRs = podCIDR === undefined ? [] : [podCIDR] } = node?.spec ?? {}
  const explicitFields = new Map(settings.nftablesLayout === undefined ? [] : [['mode', 'nftables']])
  const configuration = settings.configuration ?? { ...withDefaults(explicitFields), clusterCidrs: podCIDRs }
  const { clusterCidrs = [] } = settings
  const invalid = clusterCidrs.find((text) => parseCidr(text) === undefined)
  if (invalid !== undefined)
    throw new ArgumentError(`expected a network such as 10.244.0.0/16, found ${JSON.stringify(invalid)}`)
  return {
    ...configuration,
    ...(clusterCidrs.length === 0 ? {} : { clusterCidrs, detectLocalMode: 'ClusterCIDR' }),
    masqueradeAll: settings.masqueradeAll === true || configuration.masqueradeAll,
  }
}
