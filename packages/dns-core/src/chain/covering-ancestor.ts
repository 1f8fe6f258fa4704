// Cluster names below a name that does not exist. The cache does not store their NXDOMAIN, and one pre-encoded response
// covers them all.

import { labelsInZone } from '../kube/subjects.ts'
import { isExposed, isMulticlusterZone } from '../kube/zone-options.ts'
import { longestZone, type Name } from '../message/name.ts'
import { rrType } from '../message/record-types.ts'
import type { ServerFacts } from './plugin.ts'

type ClusterSource = NonNullable<ServerFacts['hot']>

/**
 * For an A or AAAA query, the highest ancestor of its folded name below which every such query gets the same NXDOMAIN,
 * such as `com.svc.cluster.local.`. A few of these cover every name that a Pod's search list makes of other names.
 */
export function coveringAncestorOf(name: Name, type: number, source: ClusterSource): Name | undefined {
  if ((type !== rrType.A && type !== rrType.AAAA) || !source.index.hasSynced()) return undefined
  const ancestor = absentAncestorOf(name, source)
  return ancestor !== undefined && ancestor !== name && source.skipped?.treatsAlike(ancestor) ? ancestor : undefined
}

/** The zone of a folded name, if its answers may be pre-encoded. */
export function repeatedZoneOf(name: Name, { options, zones }: ClusterSource): Name | undefined {
  const zone = longestZone(options.zones, name)
  return zone === undefined || !zones.includes(zone) || isMulticlusterZone(options, zone) ? undefined : zone
}

function absentAncestorOf(name: Name, source: ClusterSource): Name | undefined {
  const { options, index } = source
  const zone = repeatedZoneOf(name, source)
  if (zone === undefined || zone === '.' || name.endsWith('.arpa.')) return undefined
  const [tree, namespace, service] = labelsInZone(name, zone)
  // `ns.dns` is the zone's name server.
  if (tree === undefined || tree === 'dns' || tree === 'pod') return undefined
  if (tree !== 'svc') return `${tree}.${zone}`
  if (namespace === undefined) return undefined
  if (!isExposed(index, options, namespace)) return `${namespace}.svc.${zone}`
  if (service === undefined || index.service(namespace, service) !== undefined) return undefined
  return `${service}.${namespace}.svc.${zone}`
}
