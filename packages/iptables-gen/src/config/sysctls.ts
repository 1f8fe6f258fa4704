// Computes the sysctls that a configuration requires. The daemon writes them.

import type { IpFamily } from '@kubewire/kube-model'
import type { ConntrackConfiguration, ProxyConfiguration } from './defaults.ts'
import { familyOptions } from './family-options.ts'
import type { NodeIps } from './node-ips.ts'

/** Caps the table size that is computed from the number of CPUs. `conntrack.min` may still exceed it. */
const maxEntries = 1_048_576

/** Returns the conntrack sysctls by their names under `net/netfilter/`, in the order in which to write them. */
export function conntrackSettings(
  configuration: ConntrackConfiguration,
  cpus: number,
): Readonly<Record<string, number>> {
  const settings: Record<string, number> = {}
  if (configuration.maxPerCore > 0) {
    const scaled = configuration.maxPerCore * cpus
    settings['nf_conntrack_max'] = Math.max(Math.min(scaled, maxEntries), configuration.min)
  }
  const timeouts = [
    ['nf_conntrack_tcp_timeout_established', configuration.tcpEstablishedTimeoutMs],
    ['nf_conntrack_tcp_timeout_close_wait', configuration.tcpCloseWaitTimeoutMs],
  ] as const
  for (const [name, ms] of timeouts) if (ms > 0) settings[name] = Math.floor(ms / 1000)
  if (configuration.tcpBeLiberal) settings['nf_conntrack_tcp_be_liberal'] = 1
  if (configuration.udpTimeoutMs > 0)
    settings['nf_conntrack_udp_timeout'] = Math.floor(configuration.udpTimeoutMs / 1000)
  if (configuration.udpStreamTimeoutMs > 0)
    settings['nf_conntrack_udp_timeout_stream'] = Math.floor(configuration.udpStreamTimeoutMs / 1000)
  return settings
}

/**
 * Returns the sysctl paths and values to write. `nf_conntrack_max` is never lowered, because an administrator may have
 * raised it.
 */
export function planSysctls(
  settings: Readonly<Record<string, number>>,
  presentMax = 0,
): readonly (readonly [string, number])[] {
  return Object.entries(settings)
    .filter(([name, value]) => name !== 'nf_conntrack_max' || value > presentMax)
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
  // Only `nodeIps` affects `localhostNodePorts`, so the other fields are placeholders.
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
  const ranges = list.trim().split(',')
  const counts = ranges.map((range) => {
    const [, first = '', last = first] = /^([0-9]+)(?:-([0-9]+))?$/.exec(range) ?? []
    return first === '' ? Number.NaN : Number(last) - Number(first) + 1
  })
  const count = counts.reduce((sum, one) => sum + one, 0)
  return count > 0 ? count : undefined
}

/**
 * Returns the conntrack hash table size to set (a quarter of `maximum`), or `undefined` if the current size is
 * sufficient.
 */
export function wantedHashSize(maximum: number, present: number): number | undefined {
  return present < maximum / 4 ? Math.floor(maximum / 4) : undefined
}
