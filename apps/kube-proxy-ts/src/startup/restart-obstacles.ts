// Checks whether the proxy could start with a changed configuration file, without modifying the node.
// The proxy applies such a change by restarting, so it checks first to avoid a crash loop.

import { connectCluster, createLog } from '@kubewire/daemon-kit'
import { detectNodeIps, nodeAddresses } from '@kubewire/iptables-gen/config'
import { checkStartupConfig, findRiskyConfigChanges, unsupportedModeError } from '@kubewire/iptables-gen/internal'
import { type Node, printProblem } from '@kubewire/kube-model'
import { detectUsableFamilies } from '../kernel/platform.ts'
import { clusterOptions, type ProxyServeOptions } from '../proxy-context.ts'

type RunningProxyOptions = Pick<ProxyServeOptions, 'configuration' | 'loadConfigFromText' | 'master' | 'nftablesLayout'>

/**
 * Returns the reasons why a restart with `text` as the configuration file might fail, or an empty list if none is
 * found. Rejects if the kubeconfig does not load, or the node cannot run the proxy mode.
 */
export async function findRestartObstacles(
  text: string,
  runningOptions: RunningProxyOptions,
  node: Node | undefined,
): Promise<readonly string[]> {
  const { configuration, problems } = await runningOptions.loadConfigFromText(text)
  if (configuration === undefined) return problems.map(printProblem)
  const unsupportedReason = unsupportedModeError(configuration)
  if (unsupportedReason !== undefined) return [unsupportedReason]
  // The conntrack settings, and the server addresses with `bindAddressHardFail`, can be tested only by applying them,
  // so a change to one of them is an obstacle.
  const untestableFields = findRiskyConfigChanges(runningOptions.configuration, configuration)
  if (untestableFields.length > 0)
    return untestableFields.map((field) => `only a restart can show whether the new ${field} works`)
  // Check that the kubeconfig loads. This sends no request.
  await (await connectCluster(clusterOptions(configuration, runningOptions.master))).close()
  const nodeIps = detectNodeIps(nodeAddresses(node), configuration.bindAddress)
  const silentLog = createLog({ format: 'json', write() {} })
  const families = await detectUsableFamilies(configuration.mode, nodeIps, silentLog, runningOptions.nftablesLayout)
  const podCidrs = node?.spec?.podCIDRs ?? []
  if (configuration.detectLocalMode === 'NodeCIDR' && podCidrs.length === 0) return ['the Node has no Pod CIDR']
  const { primaryFamily } = nodeIps
  // Repeat the startup check that the configured CIDRs and addresses match the node's IP families.
  return checkStartupConfig({ configuration, podCidrs, primaryFamily, families: families.map(({ family }) => family) })
    .fatalErrors
}
