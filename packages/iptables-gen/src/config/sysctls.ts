// Which kernel settings a configuration needs.

import type { IpFamily } from '@kubewire/kube-model'
import type { ConntrackConfiguration, ProxyConfiguration } from './defaults.ts'
import { familyOptions } from './family-options.ts'
import type { NodeIps } from './node-ips.ts'

const maxEntries = 1_048_576

/** Settings below `net/netfilter/`, in the order in which they are written. */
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

/** The paths and values to write. A table that an administrator has made larger is never made smaller. */
export function planSysctls(
  settings: Readonly<Record<string, number>>,
  presentMax = 0,
): readonly (readonly [string, number])[] {
  return Object.entries(settings)
    .filter(([name, value]) => name !== 'nf_conntrack_max' || value > presentMax)
    .map(([name, value]) => [`net/netfilter/${name}`, value])
}

/** Whether NodePorts are to answer on 127.0.0.0/8. Only the rules of iptables mode then keep other hosts away from it. */
export function needsRouteLocalnet(
  configuration: ProxyConfiguration,
  nodeIps: NodeIps,
  families: readonly IpFamily[],
): boolean {
  if (configuration.mode !== 'iptables' || !families.includes(4)) return false
  const facts = {
    nodeName: '',
    node: undefined,
    nodeIps,
    interfaceAddresses: [],
    isTcpLiberal: false,
    hasNfacct: false,
  }
  return familyOptions(configuration, facts, 4).localhostNodePorts
}

/** Number of CPUs in a list of the kernel such as `0-3,5`; `undefined` when it is none. */
export function countCpus(list: string): number | undefined {
  const ranges = list.trim().split(',')
  const counts = ranges.map((range) => {
    const [, first = '', last = first] = /^([0-9]+)(?:-([0-9]+))?$/.exec(range) ?? []
    return first === '' ? Number.NaN : Number(last) - Number(first) + 1
  })
  const count = counts.reduce((sum, one) => sum + one, 0)
  return count > 0 ? count : undefined
}

/** Size of the hash table that goes with a maximum, or undefined when it is large enough. */
export function wantedHashSize(maximum: number, present: number): number | undefined {
  return present < maximum / 4 ? Math.floor(maximum / 4) : undefined
}
