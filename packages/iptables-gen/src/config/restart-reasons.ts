// Helps the kube-proxy daemon decide whether to restart. It detects the changes to its Node that require a restart, and
// the changes to its configuration that make a restart risky.
// Source: kube-proxy 1.37 pkg/proxy/node.go.

import { deepEqual, type Node } from '@kubewire/kube-model'
import type { ProxyConfiguration } from './defaults.ts'
import { nodeAddresses } from './node-ips.ts'

/** A change to the Node that requires the proxy to restart. */
export type NodeRestartReason = 'node-deleted' | 'node-ips-changed' | 'pod-cidrs-changed'

/** The log message for each reason. It follows the Node's name in the log line. */
export const nodeRestartMessages: Readonly<Record<NodeRestartReason, string>> = {
  'node-deleted': 'was deleted',
  'node-ips-changed': 'has new IP addresses',
  'pod-cidrs-changed': 'has new Pod CIDRs',
}

/** The Node's state when the proxy started. If that state changes, the process exits so that it is restarted. */
export interface NodeStateAtStartup {
  /** Whether the Node existed. */
  readonly nodeExists: boolean
  readonly ips: readonly string[]
  readonly podCidrs: readonly string[]
}

/** Records the parts of a Node that the proxy's setup depends on. `node` is `undefined` if the Node does not exist. */
export function captureNodeState(node: Node | undefined): NodeStateAtStartup {
  const ips = nodeAddresses(node).map((ip) => ip.text)
  return { nodeExists: node !== undefined, ips, podCidrs: node?.spec?.podCIDRs ?? [] }
}

/**
 * Returns the reason why the current Node requires a restart, if any. Addresses that first appear after startup count
 * as a change.
 *
 * @param usesPodCidrs - true with `detectLocalMode: NodeCIDR`; otherwise a change of the Pod CIDRs is ignored
 */
export function nodeRestartReason(
  stateAtStartup: NodeStateAtStartup,
  node: Node | undefined,
  usesPodCidrs: boolean,
): NodeRestartReason | undefined {
  if (node === undefined) return stateAtStartup.nodeExists ? 'node-deleted' : undefined
  const currentState = captureNodeState(node)
  if (!deepEqual(currentState.ips, stateAtStartup.ips)) return 'node-ips-changed'
  return usesPodCidrs && !deepEqual(currentState.podCidrs, stateAtStartup.podCidrs) ? 'pod-cidrs-changed' : undefined
}

/**
 * Returns the changed fields that could make the next start fail and that cannot be tested in advance: the conntrack
 * settings, which the kernel may reject, and the bind addresses if `bindAddressHardFail` makes a failed bind fatal.
 */
export function findRiskyConfigChanges(
  before: ProxyConfiguration,
  after: ProxyConfiguration,
): readonly (keyof ProxyConfiguration)[] {
  const riskyFields: (keyof ProxyConfiguration)[] = ['conntrack']
  if (after.bindAddressHardFail) riskyFields.push('bindAddressHardFail', 'healthzBindAddress', 'metricsBindAddress')
  return riskyFields.filter((field) => !deepEqual(before[field], after[field]))
}
