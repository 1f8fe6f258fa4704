// Which changes of the Node or the configuration a running proxy cannot follow.
// Source: kube-proxy 1.37 pkg/proxy/node.go.

import { deepEqual, type Node } from '@kubewire/kube-model'
import type { ProxyConfiguration } from './defaults.ts'
import { nodeAddresses } from './node-ips.ts'

/** Why the process must end and be started again. */
export type NodeFault = 'node-deleted' | 'node-ips-changed' | 'pod-cidrs-changed'

/** Each fault, to follow the Node's name in the log. */
export const nodeFaultMessages: Readonly<Record<NodeFault, string>> = {
  'node-deleted': 'was deleted',
  'node-ips-changed': 'has new IP addresses',
  'pod-cidrs-changed': 'has new Pod CIDRs',
}

/** What the proxy was set up from. A node that differs later ends the process, so that it is set up anew. */
export interface NodeBasis {
  readonly isKnown: boolean
  readonly ips: readonly string[]
  readonly podCidrs: readonly string[]
}

/** What a node, or its absence, gives to be set up from. */
export function nodeBasis(node: Node | undefined): NodeBasis {
  const ips = nodeAddresses(node).map((ip) => ip.text)
  return { isKnown: node !== undefined, ips, podCidrs: node?.spec?.podCIDRs ?? [] }
}

/** Why the proxy cannot go on with the node as it is now. Addresses that come late count too. */
export function nodeFault(basis: NodeBasis, node: Node | undefined, usesPodCidrs: boolean): NodeFault | undefined {
  if (node === undefined) return basis.isKnown ? 'node-deleted' : undefined
  const now = nodeBasis(node)
  if (!deepEqual(now.ips, basis.ips)) return 'node-ips-changed'
  return usesPodCidrs && !deepEqual(now.podCidrs, basis.podCidrs) ? 'pod-cidrs-changed' : undefined
}

/** Changed fields that end a start if the kernel rejects them, and that cannot be tried without applying them. */
export function untriedChanges(
  before: ProxyConfiguration,
  after: ProxyConfiguration,
): readonly (keyof ProxyConfiguration)[] {
  const addresses = ['bindAddressHardFail', 'healthzBindAddress', 'metricsBindAddress'] as const
  return (['conntrack', ...(after.bindAddressHardFail ? addresses : [])] as const).filter(
    (field) => !deepEqual(before[field], after[field]),
  )
}
