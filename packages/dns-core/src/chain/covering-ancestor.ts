// Detects cluster names below an ancestor that does not exist, such as those that a Pod's search list produces. The
// server's fast path (hot/) stores one pre-encoded NXDOMAIN response for the ancestor, which covers all names below it.
// The cache plugin therefore does not store a response for each name.

import { labelsInZone } from '../kube/subjects.ts'
import { isExposed, isMulticlusterZone } from '../kube/zone-options.ts'
import { longestZone, type Name } from '../message/name.ts'
import { rrType } from '../message/record-types.ts'
import type { ServerFacts } from './plugin.ts'

/**
 * A kubernetes plugin whose responses may be pre-encoded: its `index` of cluster objects, its `options`, and the
 * conditions for pre-encoding. `ServerFacts` describes a server block, and has this as `hot` if the block qualifies.
 */
type ClusterSource = NonNullable<ServerFacts['hot']>

/**
 * For an A or AAAA query, returns an ancestor of the lower-case `name` that does not exist, provided that all such
 * queries below it get the same NXDOMAIN. Of several missing ancestors, it returns the shortest. For example,
 * `www.example.com.svc.cluster.local.` gives `com.svc.cluster.local.` if there is no namespace `com`. A few such
 * ancestors cover all search-list expansions of external names.
 */
export function coveringAncestorOf(name: Name, type: number, source: ClusterSource): Name | undefined {
  if ((type !== rrType.A && type !== rrType.AAAA) || !source.index.hasSynced()) return undefined
  const ancestor = absentAncestorOf(name, source)
  // `skipped` stands for the plugins that do not run when the fast path answers. Its `treatsAlike` confirms that none
  // of them would handle some name below the ancestor differently, as a `rewrite` rule might.
  return ancestor !== undefined && ancestor !== name && source.skipped?.treatsAlike(ancestor) ? ancestor : undefined
}

/**
 * Returns the zone of a lower-case name, if responses for that zone may be pre-encoded. `options.zones` has all zones
 * of the kubernetes plugin, and `zones` only those in which the fast path may bypass the block's plugins.
 */
export function preEncodedZoneOf(name: Name, { options, zones }: ClusterSource): Name | undefined {
  const zone = longestZone(options.zones, name)
  return zone === undefined || !zones.includes(zone) || isMulticlusterZone(options, zone) ? undefined : zone
}

/** Returns the shortest ancestor of `name`, or `name` itself, that is known not to exist in the cluster. */
function absentAncestorOf(name: Name, source: ClusterSource): Name | undefined {
  const { options, index } = source
  const zone = preEncodedZoneOf(name, source)
  if (zone === undefined || zone === '.' || name.endsWith('.arpa.')) return undefined
  // The labels are listed from right to left: `web.prod.svc.ZONE` gives `svc`, `prod`, `web`.
  const [kindLabel, namespace, service] = labelsInZone(name, zone)
  // `ns.dns.ZONE` is the zone's name server, and names under `pod` are derived from IP addresses, so either may exist.
  if (kindLabel === undefined || kindLabel === 'dns' || kindLabel === 'pod') return undefined
  if (kindLabel !== 'svc') return `${kindLabel}.${zone}`
  if (namespace === undefined) return undefined
  if (!isExposed(index, options, namespace)) return `${namespace}.svc.${zone}`
  if (service === undefined || index.service(namespace, service) !== undefined) return undefined
  return `${service}.${namespace}.svc.${zone}`
}
