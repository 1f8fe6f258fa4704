// Computes the kernel settings that a kube-proxy configuration requires: the conntrack sysctls, the conntrack hash
// table size, and `route_localnet`. The caller writes them.

import type { IpFamily } from '@kubewire/kube-model'
import type { ConntrackConfiguration, ProxyConfiguration } from './defaults.ts'
import { familyOptions } from './family-options.ts'
import type { NodeIps } from './node-ips.ts'

/** Caps the table size that is computed from the number of CPUs. `conntrack.min` may still exceed it. */
const maxScaledConntrackEntries = 1_048_576

/**
 * Returns the conntrack sysctls by their names under `net/netfilter/`, in the order in which to write them. A timeout
 * or `maxPerCore` of zero leaves its sysctl unchanged.
 */
export function buildConntrackSysctls(
  configuration: ConntrackConfiguration,
  cpus: number,
): Readonly<Record<string, number>> {
  const settings: Record<string, number> = {}
  if (configuration.maxPerCore > 0) {
    const scaled = configuration.maxPerCore * cpus
    settings['nf_conntrack_max'] = Math.max(Math.min(scaled, maxScaledConntrackEntries), configuration.min)
  }
  const setTimeoutSysctl = (name: string, ms: number): void => {
    if (ms > 0) settings[name] = Math.floor(ms / 1000)
  }
  setTimeoutSysctl('nf_conntrack_tcp_timeout_established', configuration.tcpEstablishedTimeoutMs)
  setTimeoutSysctl('nf_conntrack_tcp_timeout_close_wait', configuration.tcpCloseWaitTimeoutMs)
  if (configuration.tcpBeLiberal) settings['nf_conntrack_tcp_be_liberal'] = 1
  setTimeoutSysctl('nf_conntrack_udp_timeout', configuration.udpTimeoutMs)
  setTimeoutSysctl('nf_conntrack_udp_timeout_stream', configuration.udpStreamTimeoutMs)
  return settings
}

/**
 * Converts the result of `buildConntrackSysctls` to the sysctl paths and values to write. `currentMax` is the kernel's
 * current `nf_conntrack_max`, which is never lowered, because an administrator may have raised it.
 */
export function planSysctls(
  settings: Readonly<Record<string, number>>,
  currentMax = 0,
): readonly (readonly [string, number])[] {
  return Object.entries(settings)
    .filter(([name, value]) => name !== 'nf_conntrack_max' || value > currentMax)
    .map(([name, value]) => [`net/netfilter/${name}`, value])
}

/**
 * Reports whether `route_localnet` must be set so that NodePorts work on 127.0.0.0/8. This is limited to iptables mode,
 * because only its rules then block other hosts from reaching that range.
 */
export function needsRouteLocalnet(
  configuration: ProxyConfiguration,
  nodeIps: NodeIps,
  families: readonly IpFamily[],
): boolean {
  if (configuration.mode !== 'iptables' || !families.includes(4)) return false
  // `familyOptions` derives the rule options for IPv4. Its `localhostNodePorts` is true if that setting is enabled and
  // `nodePortAddresses` includes loopback. Only `nodeIps` affects that, so the other fields here are placeholders.
  const nodeState = {
    nodeName: '',
    node: undefined,
    nodeIps,
    interfaceAddresses: [],
    isTcpLiberal: false,
    hasNfacct: false,
  }
  return familyOptions(configuration, nodeState, 4).localhostNodePorts
}

/** Counts the CPUs in a kernel CPU list: `0-3,5` gives 5. Returns `undefined` for an invalid list. */
export function countCpus(list: string): number | undefined {
  let count = 0
  for (const range of list.trim().split(',')) {
    const match = /^([0-9]+)(?:-([0-9]+))?$/.exec(range)
    if (match === null) return undefined
    const [, first, last = first] = match
    count += Number(last) - Number(first) + 1
  }
  return count > 0 ? count : undefined
}

/**
 * Returns the conntrack hash table size to set, or `undefined` if `currentSize` is sufficient. As in kube-proxy, the
 * size is a quarter of `maximum`, the value of `nf_conntrack_max`.
 */
export function desiredConntrackHashSize(maximum: number, currentSize: number): number | undefined {
  return currentSize < maximum / 4 ? Math.floor(maximum / 4) : undefined
}
