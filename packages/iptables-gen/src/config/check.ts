// Validates a KubeProxyConfiguration after defaulting. Errors have the field paths and the exact messages, typos
// included, of kube-proxy 1.37 (pkg/proxy/apis/config/validation). Like kube-proxy, the "sloppy" parsers accept IP
// addresses with leading zeros.

import { type Problem, parseCidrSloppy, parseIpSloppy, printGoDuration } from '@kubewire/kube-model'
import type { ProxyConfiguration } from './defaults.ts'

// Error paths use the names of kube-proxy's Go structs, not the keys of the configuration file.
const rootPath = 'KubeProxyConfiguration'
const conntrackPath = 'KubeProxyLinuxConfiguration.KubeProxyConntrackConfiguration'
const detectLocalPath = 'DetectLocalConfiguration'

const defaultMasqueradeBit = 14

/** Returns one `IPT_CONFIG_VALUE` error for each invalid value, with kube-proxy's message. */
export function checkConfiguration(configuration: ProxyConfiguration): readonly Problem[] {
  const problems: Problem[] = []
  const addError: AddError = (path, value, reason, errorType = 'Invalid') => {
    const object = { kind: 'File', name: rootPath }
    const message = `${errorType} value: ${value}${reason === '' ? '' : `: ${reason}`}`
    problems.push({
      code: 'IPT_CONFIG_VALUE',
      severity: 'error',
      object,
      path: `${rootPath}.${path}`,
      message,
      fallback: '',
    })
  }
  checkNumbers(configuration, addError)
  checkConntrack(configuration, addError)
  checkMode(configuration, addError)
  checkPeriods(configuration, addError)
  checkAddresses(configuration, addError)
  checkNodePortAddresses(configuration.nodePortAddresses, addError)
  checkDetectLocalMode(configuration, addError)
  checkHiddenMetrics(configuration, addError)
  return problems
}

/** Records an error for the field at `path`. `errorType` is the first word of the message, as in "Invalid value". */
type AddError = (
  path: string,
  value: string,
  reason: string,
  errorType?: 'Invalid' | 'Duplicate' | 'Unsupported',
) => void

// `values` maps each path in the configuration file, such as `iptables.masqueradeBit`, to its value. It includes the
// sections of the inactive proxy modes.
function checkNumbers({ oomScoreAdj, burst, mode, values }: ProxyConfiguration, addError: AddError): void {
  // `iptables.masqueradeBit` is validated in every mode, and `nftables.masqueradeBit` only in nftables mode.
  const checkMasqueradeBit = (section: string, structName: string): void => {
    const bit = Number(values.get(`${section}.masqueradeBit`) ?? defaultMasqueradeBit)
    if (bit < 0 || bit > 31) addError(`${structName}.MasqueradeBit`, String(bit), 'must be within the range [0, 31]')
  }
  checkMasqueradeBit('iptables', 'KubeProxyIPTablesConfiguration')
  if (mode === 'nftables') checkMasqueradeBit('nftables', 'KubeProxyNFTablesConfiguration')
  if (oomScoreAdj < -1000 || oomScoreAdj > 1000)
    addError('KubeProxyLinuxConfiguration.OOMScoreAdj', String(oomScoreAdj), 'must be within the range [-1000, 1000]')
  if (burst < 0) addError('ClientConnection.Burst', String(burst), 'must be greater than or equal to 0')
}

function checkConntrack({ conntrack }: ProxyConfiguration, addError: AddError): void {
  const numbers = [
    ['MaxPerCore', conntrack.maxPerCore, String],
    ['Min', conntrack.min, String],
    ['TCPEstablishedTimeout', conntrack.tcpEstablishedTimeoutMs, quotedDuration],
    ['TCPCloseWaitTimeout', conntrack.tcpCloseWaitTimeoutMs, quotedDuration],
    ['UDPTimeout', conntrack.udpTimeoutMs, quotedDuration],
    ['UDPStreamTimeout', conntrack.udpStreamTimeoutMs, quotedDuration],
  ] as const
  for (const [name, value, print] of numbers)
    if (value < 0) addError(`${conntrackPath}.${name}`, print(value), 'must be greater than or equal to 0')
}

function quotedDuration(ms: number): string {
  return JSON.stringify(printGoDuration(ms))
}

// Since 1.37, IPVS mode depends on the feature gate `KubeProxyIPVS`, which is enabled by default.
function checkMode({ mode, featureGates }: ProxyConfiguration, addError: AddError): void {
  const modes = ['iptables', ...(featureGates['KubeProxyIPVS'] === false ? [] : ['ipvs']), 'nftables']
  if (mode !== '' && !modes.includes(mode))
    addError(
      'Mode.ProxyMode',
      JSON.stringify(mode),
      `must be ${modes.join(', ')} or blank (blank means the best-available proxy [currently iptables])`,
    )
}

function checkPeriods(
  { configSyncPeriodMs, syncPeriodMs, minSyncPeriodMs }: ProxyConfiguration,
  addError: AddError,
): void {
  if (configSyncPeriodMs <= 0)
    addError('ConfigSyncPeriod', quotedDuration(configSyncPeriodMs), 'must be greater than 0')
  if (syncPeriodMs <= 0) addError('SyncPeriod', quotedDuration(syncPeriodMs), 'must be greater than 0')
  if (minSyncPeriodMs < 0)
    addError('MinSyncPeriod', quotedDuration(minSyncPeriodMs), 'must be greater than or equal to 0')
  // COMPAT: kube-proxy reports the value of `minSyncPeriod` under the path `SyncPeriod`.
  if (minSyncPeriodMs > syncPeriodMs)
    addError(
      'SyncPeriod',
      quotedDuration(minSyncPeriodMs),
      `must be greater than or equal to ${rootPath}.MinSyncPeriod`,
    )
}

function checkAddresses(
  { bindAddress, healthzBindAddress, metricsBindAddress }: ProxyConfiguration,
  addError: AddError,
): void {
  if (parseIpSloppy(bindAddress) === undefined)
    addError('BindAddress', JSON.stringify(bindAddress), 'not a valid textual representation of an IP address')
  if (healthzBindAddress !== '') checkHostPort('HealthzBindAddress', healthzBindAddress, addError)
  checkHostPort('MetricsBindAddress', metricsBindAddress, addError)
}

function checkHostPort(path: string, text: string, addError: AddError): void {
  // `[IPv6]:port` or `host:port`.
  const match = /^(?:\[([^\]]*)\]|([^:]*)):([^:]*)$/.exec(text)
  if (match === null) {
    addError(path, JSON.stringify(text), 'must be IP:port')
    return
  }
  const [, bracketedHost, bareHost, port = ''] = match
  const host = bracketedHost ?? bareHost ?? ''
  if (parseIpSloppy(host) === undefined) addError(path, JSON.stringify(host), 'must be a valid IP')
  // A malformed port counts as 0, so that it fails the range check.
  const portNumber = /^[0-9]{1,6}$/.test(port) ? Number(port) : 0
  if (portNumber < 1 || portNumber > 65_535) addError(path, JSON.stringify(port), 'must be a valid port')
}

function checkNodePortAddresses(list: readonly string[], addError: AddError): void {
  const keywords = new Set<string>()
  for (const [i, entry] of list.entries()) {
    const path = `NodePortAddresses[${i}]`
    if (entry === 'primary' || entry === 'localhost' || entry === 'all') {
      if (keywords.has(entry)) addError(path, JSON.stringify(entry), '', 'Duplicate')
      keywords.add(entry)
    } else if (parseCidrSloppy(entry) === undefined) {
      addError(path, JSON.stringify(entry), "must be a valid CIDR or one of the keywords 'primary', 'localhost', 'all'")
    }
  }
}

/** Validates `detectLocalMode`, which selects how Pod traffic is recognized, and the field that the mode needs. */
function checkDetectLocalMode(configuration: ProxyConfiguration, addError: AddError): void {
  const { detectLocalMode, bridgeInterface, interfaceNamePrefix, clusterCidrs } = configuration
  switch (detectLocalMode) {
    case 'BridgeInterface':
      checkInterface('InterfaceName', bridgeInterface, addError)
      return
    case 'InterfaceNamePrefix':
      checkInterface('InterfacePrefix', interfaceNamePrefix, addError)
      return
    case 'ClusterCIDR':
    case '':
      if (clusterCidrs.length > 0) checkClusterCidrs(clusterCidrs, addError)
      return
    case 'NodeCIDR':
      return
    default: {
      const modes = '"ClusterCIDR", "NodeCIDR", "BridgeInterface", "InterfaceNamePrefix", ""'
      addError('DetectLocalMode', JSON.stringify(detectLocalMode), `supported values: ${modes}`, 'Unsupported')
    }
  }
}

/** The minor version before 1.37, the kube-proxy release that this validation mirrors. */
const previousMinorVersion = '1.36'

/** Validates `showHiddenMetricsForVersion`, which must be empty or name the previous minor version. */
function checkHiddenMetrics({ values }: ProxyConfiguration, addError: AddError): void {
  const version = String(values.get('showHiddenMetricsForVersion') ?? '')
  if (version === '' || version === previousMinorVersion) return
  const value = JSON.stringify(version)
  const reason = `must be omitted or have the value '${previousMinorVersion}'; only the previous minor version is allowed`
  // kube-proxy's message nests one error in another, so it repeats the name.
  const name = 'showHiddenMetricsForVersion'
  addError('ShowHiddenMetricsForVersion', value, `invalid ${name}: ${name}: Invalid value: ${value}: ${reason}`)
}

function checkInterface(name: string, value: string, addError: AddError): void {
  if (value === '') addError(`${detectLocalPath}.${name}`, '""', 'must not be empty')
}

function checkClusterCidrs(cidrs: readonly string[], addError: AddError): void {
  const parsed = cidrs.map((text) => parseCidrSloppy(text))

  parsed.forEach((cidr, i) => {
    if (cidr === undefined)
      addError(
        `${detectLocalPath}.ClusterCIDRs[${i}]`,
        JSON.stringify(cidrs[i] ?? ''),
        'must be a valid CIDR block (e.g. 10.100.0.0/16 or fde4:8dba:82e1::/48)',
      )
  })
  const isDualStackPair = cidrs.length === 2 && parsed[0]?.family !== parsed[1]?.family
  if (cidrs.length > 1 && !isDualStackPair)
    addError(
      `${detectLocalPath}.ClusterCIDRs`,
      JSON.stringify(cidrs),
      'must be a either a single CIDR or dual-stack pair of CIDRs (e.g. [10.100.0.0/16, fde4:8dba:82e1::/48]',
    )
}
