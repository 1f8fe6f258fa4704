// Lists the behaviour that changes when a configuration written for IPVS mode is used in iptables or nftables mode, as
// advice for users who migrate. Source for the effect of each field in IPVS mode: kube-proxy 1.37
// pkg/proxy/ipvs/proxier.go.

import { printGoDuration } from '@kubewire/kube-model'
import type { ProxyConfiguration } from './defaults.ts'

/** One difference from IPVS mode, and what the user should do about it. */
export interface IpvsMigrationNote {
  /** The path of the KubeProxyConfiguration field. */
  readonly field: string
  readonly change: string
  readonly action: string
}

/**
 * Returns what changes on a node that leaves IPVS mode with this configuration.
 *
 * @param configuration - the configuration with the new mode, and every other field unchanged. Its `values` has the
 * value of each field by path, such as `ipvs.scheduler`, with defaults applied.
 * @param ipvsConfiguration - the same file loaded in IPVS mode; if given, the result includes settings that the new
 * mode reads from a different field
 */
export function listIpvsMigrationNotes(
  configuration: ProxyConfiguration,
  ipvsConfiguration?: ProxyConfiguration,
): readonly IpvsMigrationNote[] {
  const moved = ipvsConfiguration === undefined ? [] : movedFieldChanges(ipvsConfiguration, configuration)
  return [
    ...nodePortAddressChanges(configuration),
    ...localhostChanges(configuration),
    ...schedulerChanges(configuration),
    ...strictArpChanges(configuration),
    ...timeoutChanges(configuration),
    ...excludeCidrChanges(configuration),
    ...moved,
  ]
}

/** Reports settings whose value changes because the new mode reads them from another section of the file. */
function movedFieldChanges(before: ProxyConfiguration, after: ProxyConfiguration): readonly IpvsMigrationNote[] {
  const changes: IpvsMigrationNote[] = []
  const compare = (oldSection: string, name: string, oldValue: string, newValue: string): void => {
    if (oldValue === newValue) return
    changes.push({
      field: `${oldSection}.${name}`,
      change: `${name} changes from ${oldValue} to ${newValue}.`,
      action: `Set ${after.mode}.${name} to keep it.`,
    })
  }
  // The `ipvs` section has no masquerade settings, so IPVS mode reads them from the `iptables` section.
  compare('iptables', 'masqueradeAll', String(before.masqueradeAll), String(after.masqueradeAll))
  compare('iptables', 'masqueradeBit', String(before.masqueradeBit), String(after.masqueradeBit))
  compare('ipvs', 'syncPeriod', printGoDuration(before.syncPeriodMs), printGoDuration(after.syncPeriodMs))
  // An unset `minSyncPeriod` is 0 in IPVS mode and one second in the other modes. That difference is not reported.
  if (before.minSyncPeriodMs !== 0)
    compare('ipvs', 'minSyncPeriod', printGoDuration(before.minSyncPeriodMs), printGoDuration(after.minSyncPeriodMs))
  return changes
}

function nodePortAddressChanges({ mode, nodePortAddresses: list }: ProxyConfiguration): readonly IpvsMigrationNote[] {
  // nftables mode defaults the list to `primary`, so this value usually means that the field was not set.
  if (mode !== 'nftables' || list.join() !== 'primary') return []
  return [
    {
      field: 'nodePortAddresses',
      change: "NodePorts are served only on the node's primary addresses; without this field, IPVS mode serves all.",
      action: 'If clients use a second address or a virtual IP, set nodePortAddresses to ["0.0.0.0/0", "::/0"].',
    },
  ]
}

function localhostChanges({
  mode,
  localhostNodePorts,
  nodePortAddresses: list,
}: ProxyConfiguration): readonly IpvsMigrationNote[] {
  // An empty list selects all addresses. An entry may cover 127.0.0.1 if it is the keyword `all` or `localhost`, or a
  // CIDR that starts with `127.` or `0.0.0.0/`.
  const mayIncludeLoopback =
    list.length === 0 || list.some((entry) => /^(?:all$|localhost$|127\.|0\.0\.0\.0\/)/.test(entry))
  if (mode !== 'iptables' || !localhostNodePorts || !mayIncludeLoopback) return []
  return [
    {
      field: 'iptables.localhostNodePorts',
      change: 'NodePorts are also served on 127.0.0.1, and the proxy sets route_localnet=1.',
      action: 'Set iptables.localhostNodePorts to false to prevent that.',
    },
  ]
}

/** Source hashing and Maglev hashing, which keep a client on one endpoint. */
const hashingSchedulers = ['sh', 'mh']
const roundRobinSchedulers = ['rr', 'wrr']

function schedulerChanges({ values }: ProxyConfiguration): readonly IpvsMigrationNote[] {
  // `rr` (round robin) is the default scheduler.
  const name = String(values.get('ipvs.scheduler') || 'rr')
  const change = `Each connection goes to a random endpoint; the scheduler ${name} no longer applies.`
  return [{ field: 'ipvs.scheduler', change, action: schedulerAdvice(name) }]
}

function schedulerAdvice(name: string): string {
  if (hashingSchedulers.includes(name))
    return 'Clients lose their stickiness: set sessionAffinity: ClientIP on the Services that need it.'
  if (roundRobinSchedulers.includes(name)) return 'Endpoints still get equal shares on average.'
  return 'Long-lived connections may be spread less evenly: watch the load of your Pods.'
}

function strictArpChanges({ values }: ProxyConfiguration): readonly IpvsMigrationNote[] {
  if (values.get('ipvs.strictARP') !== true) return []
  return [
    {
      field: 'ipvs.strictARP',
      change: 'arp_ignore=1 and arp_announce=2 are no longer set, but stay until the node reboots.',
      action: 'MetalLB and kube-vip need them only in IPVS mode. If another program does, set them in sysctl.d.',
    },
  ]
}

/** For each IPVS timeout, the closest setting in the other modes. */
const timeoutReplacements = {
  'ipvs.tcpTimeout': 'conntrack.tcpEstablishedTimeout',
  'ipvs.tcpFinTimeout': 'conntrack.tcpCloseWaitTimeout',
  'ipvs.udpTimeout': 'conntrack.udpTimeout and conntrack.udpStreamTimeout',
}

function timeoutChanges({ values }: ProxyConfiguration): readonly IpvsMigrationNote[] {
  return Object.entries(timeoutReplacements).flatMap(([field, successor]) => {
    const ms = Number(values.get(field))
    // Zero means that the timeout is not configured.
    if (ms === 0) return []
    const change = `The timeout of ${printGoDuration(ms)} no longer applies.`
    return [{ field, change, action: `The closest setting is ${successor}.` }]
  })
}

/** Reports that `ipvs.excludeCIDRs` still protects virtual servers when the leftover IPVS state is deleted. */
function excludeCidrChanges({ values }: ProxyConfiguration): readonly IpvsMigrationNote[] {
  const cidrs = (values.get('ipvs.excludeCIDRs') ?? []) as readonly string[]
  if (cidrs.length === 0) return []
  return [
    {
      field: 'ipvs.excludeCIDRs',
      change: `Virtual servers in ${cidrs.join(', ')} stay, and all others are deleted.`,
      action: 'Keep this field until every node has left IPVS mode.',
    },
  ]
}
