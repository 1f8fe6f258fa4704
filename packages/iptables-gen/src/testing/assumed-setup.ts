// Fills in what manifests do not say, for the test matcher `toDeliver`, which generates one node's kube-proxy rules
// from manifests and checks where they send a simulated packet. Manifests usually lack Nodes, the Pod network and load
// balancer IPs. A `PacketSetup` has the test's objects and settings.

import {
  type ClusterSnapshot,
  contains,
  type Ip,
  type KubeObject,
  parseCidr,
  parseIp,
  type Service,
} from '@kubewire/kube-model'
import { type PacketSetup, podNetworks } from './packet-setup.ts'

/**
 * Adds a Node if the objects contain a DaemonSet but no Node, so that the DaemonSet has a Pod on the node under test.
 */
export function withNodeForDaemonSets(objects: readonly KubeObject[], name: string): readonly KubeObject[] {
  const hasKind = (wanted: string): boolean => objects.some(({ kind }) => kind === wanted)
  return hasKind('DaemonSet') && !hasKind('Node')
    ? [...objects, { apiVersion: 'v1', kind: 'Node', metadata: { name } }]
    : objects
}

// The ranges that a Pod network could use: RFC 1918, RFC 6598, RFC 2544, and the reserved block that GKE offers. IPv6
// Pods may have any address.
const possiblePodNetworks = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '198.18.0.0/15',
  '240.0.0.0/4',
  '::/0',
]

/**
 * Reports whether an address belongs to a Pod. Returns `undefined` if neither the setup nor the objects determine that.
 */
export function isPodAddress(client: Ip, setup: PacketSetup, { nodes, pods }: ClusterSnapshot): boolean | undefined {
  const isInCidrs = (texts: readonly string[]): boolean =>
    texts.flatMap((text) => parseCidr(text) ?? []).some((network) => contains(network, client))
  // `podNetworks` returns the test's `podCidr`, or a default. Only an explicit `podCidr` rules out other addresses.
  if (podNetworks(setup).some((network) => contains(network, client))) return true
  if (setup.podCidr !== undefined) return false
  const nodePodCidrs = [...nodes].flatMap(({ spec }) => spec?.podCIDRs ?? spec?.podCIDR ?? [])
  if (isInCidrs(nodePodCidrs)) return true
  if ([...pods].some(({ spec, status }) => !spec?.hostNetwork && status?.podIP === client.text)) return true
  // An address in a possible Pod network may or may not be a Pod. The IPv6 documentation range counts as external.
  return isInCidrs(possiblePodNetworks) && !isInCidrs(['2001:db8::/32']) ? undefined : false
}

/**
 * Gives a LoadBalancer Service with source ranges a placeholder load balancer IP, because the ranges apply only at that
 * address. Returns `undefined` for any other Service.
 */
export function withPlaceholderLoadBalancer(
  service: Service | undefined,
  client: Ip,
): { readonly service: Service; readonly ip: Ip } | undefined {
  const { type, loadBalancerSourceRanges = [] } = service?.spec ?? {}
  if (type !== 'LoadBalancer' || loadBalancerSourceRanges.length === 0) return undefined
  // Both addresses are in ranges that are reserved for documentation.
  const ip = parseIp(client.family === 4 ? '192.0.2.254' : '2001:db8::fe')
  return ip && { ip, service: { ...service, status: { loadBalancer: { ingress: [{ ip: ip.text }] } } } }
}
