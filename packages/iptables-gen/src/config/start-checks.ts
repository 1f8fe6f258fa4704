// Checks at startup that the proxy mode is supported, and that the configuration fits the node's IP families and Pod
// CIDRs. As in kube-proxy, the "sloppy" parsers accept leading zeros in IPv4 addresses. Source: kube-proxy 1.37
// cmd/kube-proxy/app/server.go, checkBadConfig and checkBadIPConfig.

import { type IpFamily, parseCidrSloppy, parseIpSloppy } from '@kubewire/kube-model'
import type { ProxyConfiguration } from './defaults.ts'
import { splitHostPort } from './split-host-port.ts'

/** The configuration and the node state that `checkStartupConfig` compares. */
export interface StartupConfigCheckInput {
  readonly configuration: ProxyConfiguration
  readonly podCidrs: readonly string[]
  /** The IP families that the proxy serves: both if it is dual-stack, and otherwise only `primaryFamily`. */
  readonly families: readonly IpFamily[]
  readonly primaryFamily: IpFamily
}

/** The messages of `checkStartupConfig`. Warnings are logged, and any `fatalErrors` message stops the process. */
export interface StartupConfigFindings {
  readonly warnings: readonly string[]
  readonly fatalErrors: readonly string[]
}

/** Returns an error message if the proxy mode is not supported. */
export function unsupportedModeError({ mode }: ProxyConfiguration): string | undefined {
  if (mode === 'iptables' || mode === 'nftables') return undefined
  return `Proxy mode ${mode} is not supported; set the mode, or --proxy-mode-override, to iptables or nftables`
}

/** Reports CIDRs and addresses that do not match the node's IP families, and warns if NodePorts are unrestricted. */
export function checkStartupConfig(input: StartupConfigCheckInput): StartupConfigFindings {
  const { configuration, podCidrs, families, primaryFamily } = input
  const { clusterCidrs, detectLocalMode, healthzBindAddress, metricsBindAddress } = configuration
  const isDualStack = families.length > 1
  const clusterDescription = `cluster is IPv${primaryFamily}-${isDualStack ? 'primary' : 'only'}`
  const otherFamily = primaryFamily === 4 ? 6 : 4
  const warnings = [...nodePortWarnings(input)]
  const fatalErrors: string[] = []
  const hasOnlyOtherFamily = (cidrs: readonly string[]): boolean =>
    cidrs.length > 0 && familiesOf(cidrs).every((family) => family !== primaryFamily)
  // CIDRs of the wrong family are fatal only if `detectLocalMode` depends on them to recognize Pod traffic. For
  // `clusterCIDRs`, the cluster must also be single-stack.
  if (hasOnlyOtherFamily(clusterCidrs)) {
    const messages = detectLocalMode === 'ClusterCIDR' && !isDualStack ? fatalErrors : warnings
    messages.push(`${clusterDescription} but clusterCIDRs contains only IPv${otherFamily} addresses`)
  }
  if (hasOnlyOtherFamily(podCidrs)) {
    const messages = detectLocalMode === 'NodeCIDR' ? fatalErrors : warnings
    messages.push(`${clusterDescription} but node.spec.podCIDRs contains only IPv${otherFamily} addresses`)
  }
  for (const [name, address] of Object.entries({ healthzBindAddress, metricsBindAddress })) {
    const ip = address === '' ? undefined : parseIpSloppy(splitHostPort(address).address)
    // A server bound to 0.0.0.0 or :: listens on both families, so neither address is a mismatch.
    const isWildcard = ip?.value === 0n
    if (ip === undefined || isWildcard) continue
    if (!isDualStack && ip.family !== primaryFamily)
      warnings.push(`${clusterDescription} but ${name} is IPv${otherFamily}`)
  }
  return { warnings, fatalErrors }
}

// Warns if NodePorts are served on all addresses of a family that the cluster uses. That happens if `nodePortAddresses`
// is empty, or lists only CIDRs of the other family.
function nodePortWarnings({ configuration, podCidrs, primaryFamily }: StartupConfigCheckInput): readonly string[] {
  const { nodePortAddresses, clusterCidrs } = configuration
  if (nodePortAddresses.length === 0)
    return [
      'nodePortAddresses is unset; NodePort connections will be accepted on all local IPs. Consider using `--nodeport-addresses primary`',
    ]
  // An entry that is not a CIDR is a keyword such as `primary`, which covers both families.
  if (nodePortAddresses.some((entry) => parseCidrSloppy(entry) === undefined)) return []
  const nodePortFamilies = familiesOf(nodePortAddresses)
  const otherFamily = primaryFamily === 4 ? 6 : 4
  const looksDualStack = [clusterCidrs, podCidrs].some((cidrs) => new Set(familiesOf(cidrs)).size > 1)
  if (looksDualStack && nodePortFamilies.every((family) => family === primaryFamily))
    return [
      `cluster appears to be dual-stack but nodePortAddresses contains only IPv${primaryFamily} addresses; NodePort connections will be accepted on all local IPv${otherFamily} IPs`,
    ]
  if (nodePortFamilies.every((family) => family === otherFamily))
    return [
      `cluster appears to be IPv${primaryFamily}-primary but nodePortAddresses contains only IPv${otherFamily} addresses; NodePort connections will be accepted on all local IPv${primaryFamily} IPs`,
    ]
  return []
}

function familiesOf(cidrs: readonly string[]): readonly IpFamily[] {
  return cidrs.flatMap((text) => parseCidrSloppy(text)?.family ?? [])
}
