// The base chains and other nftables chains that exist regardless of Services. Hook priorities are written as
// numbers, because nft 1.0.6 does not accept the name `dstnat` at the output hook: -100 is `dstnat`, 0 is `filter` and
// 100 is `srcnat`. Source: kube-proxy 1.36 pkg/proxy/nftables/proxier.go.

import type { Cidr } from '@kubewire/kube-model'
import { parseCidr } from '@kubewire/kube-model'
import type { LocalDetector } from '../proxy/local-traffic.ts'
import type { NftOptions } from './nft-options.ts'
import type { NftChain, NftCondition, NftHook, NftRule, PacketField } from './table.ts'

/** The lookup key for a Service IP: `address . protocol . port`. */
export const serviceIpKeyFields: readonly PacketField[] = ['daddr', 'l4proto', 'dport']
/** The lookup key for a NodePort: `protocol . port`. */
export const nodePortKeyFields: readonly PacketField[] = ['l4proto', 'dport']

/** Returns all chains that do not belong to a Service. */
export function buildNftStaticChains(options: NftOptions): readonly NftChain[] {
  return [...baseChains(), ...buildFilterCheckChains(options), ...natChains(options, 2 ** options.masqueradeBit)]
}

function baseChain(name: string, hook: NftHook, ...rules: readonly NftRule[]): NftChain {
  return { name, hook, rules }
}

/** Builds a `jump` rule, which runs another chain and then returns. */
export function jumpRule(chain: string, ...when: readonly NftCondition[]): NftRule {
  return { when, action: { kind: 'verdict', verdict: { kind: 'jump', chain } } }
}

const isNewConnection: NftCondition = { kind: 'new-connection' }

function baseChains(): readonly NftChain[] {
  const filter = (hook: NftHook['hook'], priority = 0): NftHook => ({ type: 'filter', hook, priority })
  const nat = (hook: NftHook['hook'], priority: number): NftHook => ({ type: 'nat', hook, priority })
  const checkEndpoints = jumpRule('service-endpoints-check', isNewConnection)
  const checkClusterIps = jumpRule('cluster-ips-check', isNewConnection)
  return [
    // Source ranges are checked before DNAT, while the destination is still the load balancer IP.
    baseChain('filter-prerouting-pre-dnat', filter('prerouting', -110), jumpRule('firewall-check', isNewConnection)),
    baseChain('filter-output-pre-dnat', filter('output', -110), jumpRule('firewall-check', isNewConnection)),
    baseChain('filter-input', filter('input'), jumpRule('nodeport-endpoints-check', isNewConnection), checkEndpoints),
    baseChain('filter-forward', filter('forward'), checkEndpoints, checkClusterIps),
    baseChain('filter-output', filter('output'), checkEndpoints, checkClusterIps),
    baseChain('nat-prerouting', nat('prerouting', -100), jumpRule('services')),
    baseChain('nat-output', nat('output', -100), jumpRule('services')),
    baseChain('nat-postrouting', nat('postrouting', 100), jumpRule('masquerading')),
  ]
}

/** Returns the filter chains, which drop or reject traffic that no endpoint should receive. */
function buildFilterCheckChains(options: NftOptions): readonly NftChain[] {
  const toClusterIp: NftCondition = { kind: 'in-set', fields: ['daddr'], set: 'cluster-ips' }
  const dropUnallocatedRules = options.serviceCidrs.map(
    (cidr): NftRule => ({
      when: [{ kind: 'address', field: 'daddr', cidr }],
      action: { kind: 'verdict', verdict: { kind: 'drop' } },
      comment: 'Drop traffic to unallocated ClusterIPs',
    }),
  )
  // `cluster-ips-check` runs after DNAT, so a packet that is still addressed to a cluster IP matched no Service port.
  const rejectInvalidPortRule: NftRule = {
    when: [toClusterIp],
    action: { kind: 'reject' },
    comment: 'Reject traffic to invalid ports of ClusterIPs',
  }
  return [
    { name: 'cluster-ips-check', rules: [rejectInvalidPortRule, ...dropUnallocatedRules] },
    { name: 'reject-chain', rules: [{ when: [], action: { kind: 'reject' } }] },
    { name: 'service-endpoints-check', rules: [verdictMapRule(serviceIpKeyFields, 'no-endpoint-services')] },
    {
      name: 'nodeport-endpoints-check',
      rules: [verdictMapRule(nodePortKeyFields, 'no-endpoint-nodeports', nodePortAddressCondition(options))],
    },
    { name: 'firewall-check', rules: [verdictMapRule(serviceIpKeyFields, 'firewall-ips')] },
  ]
}

/** Returns the chains that dispatch to Services and masquerade. `mark` is the packet mark for masquerading. */
function natChains(options: NftOptions, mark: number): readonly NftChain[] {
  // A NodePort applies only to the node's own addresses. If they are all allowed, no set lists them, so the rule must
  // test that the destination is local.
  const toLocalAddress: readonly NftCondition[] =
    options.nodePortAddresses.kind === 'all' ? [{ kind: 'local-address', field: 'daddr' }] : []
  const serviceRules = [
    ...clusterIpMasqueradeRules(options, mark),
    verdictMapRule(serviceIpKeyFields, 'service-ips'),
    verdictMapRule(nodePortKeyFields, 'service-nodeports', ...toLocalAddress, nodePortAddressCondition(options)),
  ]
  // A Pod that reaches itself through a Service must be masqueraded, or its reply would bypass the NAT.
  const hairpin: NftCondition = {
    kind: 'in-set',
    fields: ['saddr', 'daddr', 'l4proto', 'dport'],
    set: 'hairpin-connections',
  }
  const masqueradeRules: readonly NftRule[] = [
    // Masquerade a marked packet, and clear its mark.
    { when: [{ kind: 'marked', mark }], action: { kind: 'masquerade', clears: mark } },
    // `translated` matches a connection to which DNAT was applied.
    { when: [{ kind: 'translated' }, hairpin], action: { kind: 'masquerade' } },
  ]
  return [
    { name: 'services', rules: serviceRules },
    { name: 'masquerading', rules: masqueradeRules },
  ]
}

/**
 * Returns the rule that marks traffic to cluster IPs for masquerading. With `masqueradeAll` it marks all of it, and
 * otherwise what `detector` does not recognize as Pod traffic. With neither option, there is no rule.
 */
function clusterIpMasqueradeRules({ masqueradeAll, detector }: NftOptions, mark: number): readonly NftRule[] {
  const markRule = (comment: string, ...when: readonly NftCondition[]): NftRule => ({
    when,
    action: { kind: 'mark', mark },
    comment,
  })
  const toClusterIp: NftCondition = { kind: 'in-set', fields: ['daddr'], set: 'cluster-ips' }
  if (masqueradeAll) return [markRule('masquerade all clusterIP traffic', toClusterIp)]
  if (detector === undefined) return []
  return [markRule('masquerade clusterIP traffic from outside cluster', toClusterIp, nonPodTrafficCondition(detector))]
}

/** Builds a rule that looks up packet fields in a verdict map. service-elements.ts generates the elements. */
function verdictMapRule(fields: readonly PacketField[], map: string, ...when: readonly NftCondition[]): NftRule {
  return { when, action: { kind: 'vmap', fields, map } }
}

const loopback = { 4: parseCidr('127.0.0.0/8') as Cidr, 6: parseCidr('::1/128') as Cidr } as const

/**
 * Returns the condition that the destination is an address on which NodePorts are served. If they are served on all
 * addresses, it only excludes loopback.
 */
function nodePortAddressCondition({ nodePortAddresses, family }: NftOptions): NftCondition {
  return nodePortAddresses.kind === 'all'
    ? { kind: 'address', field: 'daddr', isNegated: true, cidr: loopback[family] }
    : { kind: 'in-set', fields: ['daddr'], set: 'nodeport-ips' }
}

/** Returns the condition that matches traffic from Pods, which kube-proxy calls local (`--detect-local-mode`). */
export function podTrafficCondition(detector: LocalDetector): NftCondition {
  return detector.kind === 'cidr'
    ? { kind: 'address', field: 'saddr', cidr: detector.cidr }
    : { kind: 'in-interface', name: toNftInterfacePattern(detector.name) }
}

function nonPodTrafficCondition(detector: LocalDetector): NftCondition {
  return detector.kind === 'cidr'
    ? { kind: 'address', field: 'saddr', isNegated: true, cidr: detector.cidr }
    : { kind: 'in-interface', isNegated: true, name: toNftInterfacePattern(detector.name) }
}

// The wildcard in an interface name is `+` in iptables and `*` in nftables.
function toNftInterfacePattern(name: string): string {
  return name.replace(/\+$/, '*')
}
