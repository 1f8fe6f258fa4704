// Checks whether the proxy could start with a changed configuration file, without modifying the node.
// The proxy applies such a change by restarting, so it checks first to avoid a crash loop.

import { connectCluster, createLog } from '@kubewire/daemon-kit'
import { detectNodeIps, nodeAddresses } from '@kubewire/iptables-gen/config'
import { checkStart, untestableChanges, whyUnsupported } from '@kubewire/iptables-gen/internal'
import { type Node, printProblem } from '@kubewire/kube-model'
import { usableFamilies } from '../kernel/platform.ts'
import { clusterOptions, type ProxyServeOptions } from '../proxy-context.ts'

/** The settings of the running proxy. `loadText` loads a configuration from file content and the current flags. */
type Running = Pick<ProxyServeOptions, 'configuration' | 'loadText' | 'master' | 'nftablesLayout'>

/**
 * Returns the reasons why a restart with `text` as the configuration file might fail, or an empty list if none is
 * found. Rejects if the kubeconfig does not load, or the node cannot run the proxy mode.
 */
export async function restartObstacles(
  text: string,
  running: Running,
  node: Node | undefined,
): Promise<readonly string[]> {
  const { configuration, problems } = await running.loadText(text)
  if (configuration === undefined) return problems.map(printProblem)
  const unsupported = whyUnsupported(configuration)
  if (unsupported !== undefined) return [unsupported]
  // The conntrack settings, and the server addresses with `bindAddressHardFail`, can be tested only by applying them,
  // so a change to one of them is an obstacle.
  const untried = untestableChanges(running.configuration, configuration)
  if (untried.length > 0) return untried.map((field) => `only a restart can show whether the new ${field} works`)
  // Check that the kubeconfig loads. This sends no request.
  await (await connectCluster(clusterOptions(configuration, running.master))).close()
  const nodeIps = detectNodeIps(nodeAddresses(node), configuration.bindAddress)
  const silent = createLog({ format: 'json', write() {} })
  const families = await usableFamilies(configuration.mode, nodeIps, silent, running.nftablesLayout)
  const podCidrs = node?.spec?.podCIDRs ?? []
  if (configuration.detectLocalMode === 'NodeCIDR' && podCidrs.length === 0) return ['the Node has no Pod CIDR']
  const { primaryFamily } = nodeIps
  // Repeat the startup check that the configured CIDRs and addresses match the node's IP families.
  return checkStart({ configuration, podCidrs, primaryFamily, families: families.map(({ family }) => family) }).fatal
}
