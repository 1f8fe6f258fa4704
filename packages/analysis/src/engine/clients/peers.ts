// Identifies and names the ends of a connection, for the steps of `explain`. An end (a *peer*, of type `FlowEnd`) is a
// `pod` of the input, a Pod that is not in the input (`unseen`), or a plain `address`, such as that of a node.

import { contains, type Ip, printRef } from '@kubewire/kube-model'
import { privateNetworks } from '../../cluster/networks.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import type { ExplainContext } from '../explain-context.ts'

/** Reports whether an address is in a private range, and so could belong to the cluster. */
export function isPrivateIp(ip: Ip): boolean {
  return privateNetworks.some((network) => contains(network, ip))
}

/** Reports whether a client has the address of a Node. A node has kube-proxy's rules, so it can reach cluster IPs. */
export function isNodePeer({ snapshot }: ExplainContext, peer: FlowEnd): boolean {
  const text = peer.kind === 'address' ? peer.ip?.text : undefined
  return (
    text !== undefined &&
    [...snapshot.nodes].some(({ status }) => status?.addresses?.some(({ address }) => address === text))
  )
}

/**
 * Reports whether a client is certainly outside the cluster. A public address is not enough, because nodes and Pod
 * ranges can have public addresses.
 */
export function isExternalClient(context: ExplainContext, peer: FlowEnd): boolean {
  if (peer.kind !== 'address') return false
  const { ip } = peer
  // An address peer without an IP stands for any address outside the cluster.
  if (ip === undefined) return true
  const { possiblePods, hasAllPods } = context.cluster.networks()
  if (isNodePeer(context, peer) || possiblePods.some((network) => contains(network, ip))) return false
  return hasAllPods || !isPrivateIp(ip)
}

/** Reports whether a client is given as an address that nothing suggests to be a Pod's. */
export function isOutsidePodRanges({ cluster }: ExplainContext, { kind, ip }: FlowEnd): boolean {
  return kind !== 'pod' && ip !== undefined && !cluster.networks().pods.some((network) => contains(network, ip))
}

/** Reports whether a client is outside both the cluster and the private network of internal load balancers. */
export function isInternetClient(context: ExplainContext, peer: FlowEnd): boolean {
  return isExternalClient(context, peer) && !(peer.ip && isPrivateIp(peer.ip))
}

/**
 * Returns the owner of an address: a known Pod, a possible Pod that is not in the input (`unseen`), or a plain address.
 */
export function peerAt(context: ExplainContext, ip: Ip): FlowEnd {
  const pod = context.pods.findByAddress(ip.text)
  if (pod !== undefined) return { kind: 'pod', pod, ip }
  const mayBePod =
    !isNodePeer(context, { kind: 'address', ip }) &&
    !context.inputHasAll('Pod') &&
    context.policies.environment.podNetworks.some((network) => contains(network, ip))
  return mayBePod ? { kind: 'unseen', name: `the owner of ${ip.text}`, ip } : { kind: 'address', ip }
}

/** Wraps a Pod as one end of a connection, using its first address. */
export function peerOf(pod: KnownPod): FlowEnd {
  return { kind: 'pod', pod, ip: pod.addresses[0] }
}

/** Names one end of a connection for a message. */
export function printPeer(peer: FlowEnd): string {
  if (peer.kind === 'pod') return printRef(peer.pod.ref)
  if (peer.kind === 'address' && peer.isAddressAssumed) return 'a node'
  return peer.kind === 'unseen' ? peer.name : (peer.ip?.text ?? 'an address outside the cluster')
}
