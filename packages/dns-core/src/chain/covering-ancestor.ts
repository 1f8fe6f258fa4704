// Finds the "covering ancestor" of a cluster name: a parent domain that does not exist, so that one NXDOMAIN response
// covers all names below it. A Pod's DNS search list produces many such names.
//
// The server can store the bytes of a response ("pre-encode" it), and resend them without running any plugin. It
// stores one response for the ancestor, so the cache plugin need not store one for each name.

import { labelsInZone } from '../kube/eviction-keys.ts'
import { isExposed, isMulticlusterZone } from '../kube/zone-options.ts'
import { longestZone, type Name } from '../message/name.ts'
import { rrType } from '../message/record-types.ts'
import type { ServerFacts } from './plugin.ts'

/**
 * Describes a kubernetes plugin whose responses may be pre-encoded: its `index` of Namespaces and Services, its
 * `options`, the `zones` that may be pre-encoded, and the other plugins that such a response bypasses (`skipped`).
 */
export type ClusterSource = NonNullable<ServerFacts['hot']>

/**
 * For an A or AAAA query, returns an ancestor of the lower-case `name` that does not exist, provided that all such
 * queries below it get the same NXDOMAIN. Of several missing ancestors, it returns the shortest. For example,
 * `www.example.com.svc.cluster.local.` gives `com.svc.cluster.local.` if there is no namespace `com`. A few such
 * ancestors cover all search-list expansions of external names.
 */
export function coveringAncestorOf(name: Name, type: number, source: ClusterSource): Name | undefined {
  const isAddressQuery = type === rrType.A || type === rrType.AAAA
  if (!isAddressQuery || !source.index.hasSynced()) return undefined
  const ancestor = absentAncestorOf(name, source)
  if (ancestor === undefined || ancestor === name) return undefined
  // One response can cover all names below the ancestor only if no bypassed plugin treats some of them specially, as a
  // `rewrite` rule might.
  const isHandledUniformly = source.skipped?.treatsAlike(ancestor)
  return isHandledUniformly ? ancestor : undefined
}

/** Returns the zone of a lower-case name, if responses for that zone may be pre-encoded. */
export function preEncodedZoneOf(name: Name, { options, zones: preEncodedZones }: ClusterSource): Name | undefined {
  const zone = longestZone(options.zones, name)
  if (zone === undefined || isMulticlusterZone(options, zone)) return undefined
  return preEncodedZones.includes(zone) ? zone : undefined
}

/** Returns the shortest ancestor of `name`, or `name` itself, that is known not to exist in the cluster. */
function absentAncestorOf(name: Name, source: ClusterSource): Name | undefined {
  const { options, index } = source
  const zone = preEncodedZoneOf(name, source)
  // The checks below assume names of the form `SERVICE.NAMESPACE.svc.ZONE`, which reverse names do not have.
  if (zone === undefined || zone === '.' || name.endsWith('.arpa.')) return undefined
  // The labels are listed from right to left: `web.prod.svc.ZONE` gives `svc`, `prod`, `web`.
  const [kindLabel, namespace, service] = labelsInZone(name, zone)
  // `ns.dns.ZONE` is the zone's name server, and names under `pod` are derived from IP addresses, so either may exist.
  if (kindLabel === undefined || kindLabel === 'dns' || kindLabel === 'pod') return undefined
  if (kindLabel !== 'svc') return `${kindLabel}.${zone}`
  if (namespace === undefined) return undefined
  // A namespace is exposed if it exists and the plugin's `namespaces` setting allows it.
  if (!isExposed(index, options, namespace)) return `${namespace}.svc.${zone}`
  if (service === undefined || index.service(namespace, service) !== undefined) return undefined
  return `${service}.${namespace}.svc.${zone}`
}
