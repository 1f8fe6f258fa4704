// Applies defaults to the values from a configuration file or from flags, which gives the `ProxyConfiguration` that the
// daemon runs with. Source: kube-proxy 1.37 pkg/proxy/apis/config/v1alpha1/defaults.go.

import { parseIp } from '@kubewire/kube-model'
import { configFields, type FieldValue } from './fields.ts'
import type { GivenValues } from './parse.ts'

/** The KubeProxyConfiguration fields that affect a node, with defaults applied. Durations are in milliseconds. */
export interface ProxyConfiguration {
  readonly bindAddress: string
  /** `IP:port`, or empty to disable the health server. */
  readonly healthzBindAddress: string
  /** `IP:port`, or empty to disable the metrics server. */
  readonly metricsBindAddress: string
  readonly bindAddressHardFail: boolean
  readonly enableProfiling: boolean
  readonly mode: string
  /** True if no mode was set. The default mode may change in a later release. */
  readonly isModeDefaulted: boolean
  readonly clusterCidrs: readonly string[]
  readonly detectLocalMode: string
  readonly bridgeInterface: string
  readonly interfaceNamePrefix: string
  readonly nodePortAddresses: readonly string[]
  readonly masqueradeBit: number
  readonly masqueradeAll: boolean
  readonly localhostNodePorts: boolean
  readonly syncPeriodMs: number
  readonly minSyncPeriodMs: number
  readonly conntrack: ConntrackConfiguration
  readonly configSyncPeriodMs: number
  readonly kubeconfig: string
  readonly burst: number
  readonly qps: number
  readonly contentType: string
  readonly hostnameOverride: string
  readonly oomScoreAdj: number
  readonly featureGates: { readonly [name: string]: boolean }
  readonly verbosity: number
  /** Whether to log JSON instead of klog's text format. */
  readonly logsJson: boolean
  /** The value of every field by its path in the file format, for printing. */
  readonly values: GivenValues
}

/** The `conntrack` section. A timeout of 0 leaves the kernel's setting unchanged. */
export interface ConntrackConfiguration {
  readonly maxPerCore: number
  readonly min: number
  readonly tcpBeLiberal: boolean
  readonly tcpEstablishedTimeoutMs: number
  readonly tcpCloseWaitTimeoutMs: number
  readonly udpTimeoutMs: number
  readonly udpStreamTimeoutMs: number
}

/** Options of `withDefaults`. */
export interface DefaultsOptions {
  /**
   * True if the values come from command-line flags instead of a file. kube-proxy applies defaults before it parses
   * flags, and has no flags for the `nftables` section. So with flags:
   *
   * - A value that is set to 0 stays 0.
   * - An IPv6 `bindAddress` does not select IPv6 defaults for the health and metrics servers.
   * - A server address without a port does not get the default port here.
   * - nftables mode reads the `--iptables-*` flags.
   * - `minSyncPeriod` defaults to one second in IPVS mode too.
   */
  readonly isOfFlags?: boolean
}

/**
 * Builds a complete configuration by applying kube-proxy's defaults. It does not validate the values.
 *
 * @param userValues - the values that the user set, by field path, such as `iptables.syncPeriod`
 */
export function withDefaults(userValues: GivenValues, { isOfFlags = false }: DefaultsOptions = {}): ProxyConfiguration {
  const values = new Map<string, FieldValue>()
  for (const field of configFields) {
    const value = userValues.get(field.path)
    // Upstream kube-proxy is written in Go, where an unset field reads as 0, '' or nil. For the fields marked
    // `zeroIsDefault`, it therefore replaces such a value with the default, even if the user set it.
    const isZero = (value === 0 && !isOfFlags) || value === '' || value === null
    const selectsDefault = field.zeroIsDefault && isZero
    values.set(field.path, value === undefined || selectsDefault ? field.default : value)
  }
  completeServerAddresses(values, { isOfFlags })
  const configuredMode = textAt(values, 'mode')
  const isModeDefaulted = configuredMode === '' || userValues.get('mode') === undefined
  if (configuredMode === '') values.set('mode', 'iptables')
  const mode = textAt(values, 'mode')
  moveSettingsToActiveMode(mode, values, userValues, { isOfFlags })
  // In nftables mode, NodePorts are by default served only on the node's primary addresses.
  const addressList = (userValues.get('nodePortAddresses') ?? []) as readonly string[]
  if (mode === 'nftables' && addressList.length === 0) values.set('nodePortAddresses', ['primary'])
  // `portRange` is accepted, but kube-proxy has long ignored it.
  values.set('portRange', '')
  return buildProxyConfiguration(values, isModeDefaulted)
}

function textAt(values: GivenValues, path: string): string {
  return String(values.get(path) ?? '')
}

/** Fills in the default IPs and ports of the health and metrics servers. */
function completeServerAddresses(values: Map<string, FieldValue>, { isOfFlags }: Required<DefaultsOptions>): void {
  // An IPv6 `bindAddress` selects IPv6 defaults, but only if it comes from a file.
  const isIpv6 = !isOfFlags && textAt(values, 'bindAddress').includes(':')
  const servers = [
    { path: 'healthzBindAddress', defaultIp: isIpv6 ? '::' : '0.0.0.0', defaultPort: 10256 },
    { path: 'metricsBindAddress', defaultIp: isIpv6 ? '::1' : '127.0.0.1', defaultPort: 10249 },
  ]
  for (const { path, defaultIp, defaultPort } of servers) {
    const address = textAt(values, path)
    if (address === '') values.set(path, withPort(defaultIp, defaultPort))
    // An address from a flag gets its port later, in load.ts, from `--healthz-port` or `--metrics-port`.
    else if (!isOfFlags) values.set(path, withPort(address, defaultPort))
  }
}

// Keeps `syncPeriod`, `minSyncPeriod` and `masqueradeAll` in the section that the active proxy mode reads, and clears
// them in the other sections (`iptables`, `ipvs`, `nftables`). The values are taken from these sections:
//
//   mode               periods    masqueradeAll
//   iptables           iptables   iptables
//   ipvs               ipvs       iptables
//   nftables (file)    nftables   nftables
//   nftables (flags)   iptables   iptables
//
// COMPAT: kube-proxy stores each of these settings only once, so the configuration that it prints has the same shape.
function moveSettingsToActiveMode(
  mode: string,
  values: Map<string, FieldValue>,
  userValues: GivenValues,
  { isOfFlags }: Required<DefaultsOptions>,
): void {
  const activeSection = mode === 'nftables' || mode === 'ipvs' ? mode : 'iptables'
  // There are no flags for the `nftables` section, so with flags nftables mode reads the `iptables` section.
  const sourceSection = isOfFlags && activeSection === 'nftables' ? 'iptables' : activeSection
  // Sets a period in the active mode's section, and zeroes it in the other two.
  const setPeriod = (name: string, defaultMs: number): void => {
    const value = userValues.get(`${sourceSection}.${name}`)
    const isUnset = value === undefined || (value === 0 && !isOfFlags)
    for (const section of ['iptables', 'ipvs', 'nftables']) values.set(`${section}.${name}`, 0)
    values.set(`${activeSection}.${name}`, isUnset ? defaultMs : value)
  }
  setPeriod('syncPeriod', 30_000)
  // In a configuration file, `minSyncPeriod` has no default in IPVS mode.
  setPeriod('minSyncPeriod', activeSection === 'ipvs' && !isOfFlags ? 0 : 1000)
  // The `ipvs` section has no `masqueradeAll`, so IPVS mode uses that of `iptables`.
  const masqueradeSection = sourceSection === 'nftables' ? 'nftables' : 'iptables'
  const masqueradesAll = values.get(`${masqueradeSection}.masqueradeAll`) === true
  values.set('iptables.masqueradeAll', masqueradesAll && activeSection !== 'nftables')
  values.set('nftables.masqueradeAll', masqueradesAll && activeSection === 'nftables')
}

/** Appends the port to a bare IP address. Any other text is returned unchanged. */
export function withPort(address: string, port: number): string {
  const ip = parseIp(address)
  if (ip === undefined) return address
  return ip.family === 6 ? `[${address}]:${port}` : `${address}:${port}`
}

function buildProxyConfiguration(
  values: ReadonlyMap<string, FieldValue>,
  isModeDefaulted: boolean,
): ProxyConfiguration {
  const text = (path: string): string => textAt(values, path)
  const number = (path: string): number => Number(values.get(path) ?? 0)
  const flag = (path: string): boolean => values.get(path) === true
  const mode = text('mode')
  // Each mode reads its own section, except that IPVS mode takes the masquerade settings from `iptables`.
  const masqueradeSection = mode === 'nftables' ? 'nftables' : 'iptables'
  const periodSection = mode === 'ipvs' ? 'ipvs' : masqueradeSection
  const clusterCidr = text('clusterCIDR')
  return {
    bindAddress: text('bindAddress'),
    healthzBindAddress: text('healthzBindAddress'),
    metricsBindAddress: text('metricsBindAddress'),
    bindAddressHardFail: flag('bindAddressHardFail'),
    enableProfiling: flag('enableProfiling'),
    mode,
    isModeDefaulted,
    clusterCidrs: clusterCidr === '' ? [] : clusterCidr.split(','),
    detectLocalMode: text('detectLocalMode'),
    bridgeInterface: text('detectLocal.bridgeInterface'),
    interfaceNamePrefix: text('detectLocal.interfaceNamePrefix'),
    nodePortAddresses: (values.get('nodePortAddresses') as readonly string[] | null) ?? [],
    masqueradeBit: number(`${masqueradeSection}.masqueradeBit`),
    masqueradeAll: flag(`${masqueradeSection}.masqueradeAll`),
    localhostNodePorts: flag('iptables.localhostNodePorts'),
    syncPeriodMs: number(`${periodSection}.syncPeriod`),
    minSyncPeriodMs: number(`${periodSection}.minSyncPeriod`),
    conntrack: {
      maxPerCore: number('conntrack.maxPerCore'),
      min: number('conntrack.min'),
      tcpBeLiberal: flag('conntrack.tcpBeLiberal'),
      tcpEstablishedTimeoutMs: number('conntrack.tcpEstablishedTimeout'),
      tcpCloseWaitTimeoutMs: number('conntrack.tcpCloseWaitTimeout'),
      udpTimeoutMs: number('conntrack.udpTimeout'),
      udpStreamTimeoutMs: number('conntrack.udpStreamTimeout'),
    },
    configSyncPeriodMs: number('configSyncPeriod'),
    kubeconfig: text('clientConnection.kubeconfig'),
    burst: number('clientConnection.burst'),
    qps: number('clientConnection.qps'),
    contentType: text('clientConnection.contentType'),
    hostnameOverride: text('hostnameOverride'),
    oomScoreAdj: number('oomScoreAdj'),
    featureGates: (values.get('featureGates') as { readonly [name: string]: boolean }) ?? {},
    verbosity: number('logging.verbosity'),
    logsJson: text('logging.format') === 'json',
    values,
  }
}
