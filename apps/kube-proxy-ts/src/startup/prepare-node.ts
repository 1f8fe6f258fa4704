// Checks the configuration against the Node and the kernel, and writes the sysctls. `serve` calls this before any rule
// is installed.

import { detectNodeIps, type NodeIps, nodeAddresses } from '@kubewire/iptables-gen/config'
import { checkStart, ipvsChanges, needsRouteLocalnet } from '@kubewire/iptables-gen/internal'
import type { Node } from '@kubewire/kube-model'
import { hasIpvsInterface } from '../kernel/ipvs-cleanup.ts'
import { type UsableFamily, usableFamilies, writeSysctls } from '../kernel/platform.ts'
import { readSysctl, routeLocalnet, writeSysctl } from '../kernel/sysctls.ts'
import type { ProxyServeOptions } from '../proxy-context.ts'

/** The properties of the node that the rules depend on. `isTcpLiberal` is the sysctl `nf_conntrack_tcp_be_liberal`. */
export interface PreparedNode {
  readonly nodeIps: NodeIps
  readonly families: readonly UsableFamily[]
  readonly isTcpLiberal: boolean
}

/** Prepares the node and logs configuration warnings. Rejects if the proxy cannot run on it. */
export async function prepareNode(node: Node | undefined, options: ProxyServeOptions): Promise<PreparedNode> {
  const { configuration, log } = options
  const nodeIps = detectNodeIps(nodeAddresses(node), configuration.bindAddress)
  await writeSysctls(configuration, log)
  const families = await usableFamilies(configuration.mode, nodeIps, log, options.nftablesLayout)
  const podCidrs = node?.spec?.podCIDRs ?? []
  const startInput = {
    configuration,
    podCidrs,
    families: families.map((usable) => usable.family),
    primaryFamily: nodeIps.primaryFamily,
  }
  const { warnings, fatal } = checkStart(startInput)
  for (const warning of warnings) log.warn(warning)
  if (hasIpvsInterface())
    for (const { field, change, action } of ipvsChanges(configuration))
      log.warn(`Leaving IPVS mode: ${change} ${action}`, { field })
  if (fatal.length > 0) throw new Error(fatal.join('; '))
  if (needsRouteLocalnet(configuration, nodeIps, startInput.families)) await writeSysctl(routeLocalnet, 1)
  const isTcpLiberal = ((await readSysctl('net/netfilter/nf_conntrack_tcp_be_liberal')) ?? 0) !== 0
  return { nodeIps, families, isTcpLiberal }
}
