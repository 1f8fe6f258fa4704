// Checks the configuration against the Node and the kernel, and writes the sysctls.

import { detectNodeIps, type NodeIps, nodeAddresses } from '@kubewire/iptables-gen/config'
import { checkStartupConfig, listIpvsMigrationNotes, needsRouteLocalnet } from '@kubewire/iptables-gen/internal'
import type { Node } from '@kubewire/kube-model'
import { hasIpvsInterface } from '../kernel/ipvs-cleanup.ts'
import { detectUsableFamilies, type UsableFamily, writeSysctls } from '../kernel/platform.ts'
import { readSysctl, routeLocalnetSysctl, writeSysctl } from '../kernel/sysctls.ts'
import type { ProxyServeOptions } from '../proxy-context.ts'

/** The properties of the node that the rules depend on. */
export interface PreparedNode {
  readonly nodeIps: NodeIps
  /** The IP families for which this node can install rules. */
  readonly families: readonly UsableFamily[]
  /** Whether `nf_conntrack_tcp_be_liberal` is set. If so, packets in conntrack state INVALID need no DROP rule. */
  readonly isTcpLiberal: boolean
}

/**
 * Prepares the node and logs configuration warnings. Rejects if the proxy cannot run on it. `node` is `undefined` if
 * the Node object does not exist.
 */
export async function prepareNode(node: Node | undefined, options: ProxyServeOptions): Promise<PreparedNode> {
  const { configuration, log } = options
  const nodeIps = detectNodeIps(nodeAddresses(node), configuration.bindAddress)
  await writeSysctls(configuration, log)
  const families = await detectUsableFamilies(configuration.mode, nodeIps, log, options.nftablesLayout)
  const podCidrs = node?.spec?.podCIDRs ?? []
  const startInput = {
    configuration,
    podCidrs,
    families: families.map((usable) => usable.family),
    primaryFamily: nodeIps.primaryFamily,
  }
  // Check that the configured CIDRs and addresses match the node's IP families.
  const { warnings, fatalErrors } = checkStartupConfig(startInput)
  for (const warning of warnings) log.warn(warning)
  // If kube-proxy ran here in IPVS mode, which this proxy lacks, warn about each setting whose effect changes.
  if (hasIpvsInterface())
    for (const { field, change, action } of listIpvsMigrationNotes(configuration))
      log.warn(`Leaving IPVS mode: ${change} ${action}`, { field })
  if (fatalErrors.length > 0) throw new Error(fatalErrors.join('; '))
  // NodePorts on 127.0.0.1 work only with `route_localnet`.
  if (needsRouteLocalnet(configuration, nodeIps, startInput.families)) await writeSysctl(routeLocalnetSysctl, 1)
  const isTcpLiberal = ((await readSysctl('net/netfilter/nf_conntrack_tcp_be_liberal')) ?? 0) !== 0
  return { nodeIps, families, isTcpLiberal }
}
