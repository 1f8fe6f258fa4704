// Builds the SOA record of a cluster zone, for SOA queries, negative responses and zone transfers.

import { joinName, type Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isMulticlusterZone, type ZoneOptions } from './zone-options.ts'

/**
 * Returns the zone's SOA with the current serial. The TTL cap of 300 s and the fixed timers are those of CoreDNS
 * (plugin.SOA).
 *
 * @param index - the cluster's objects, which advance the serials when they change
 * @param queryZone - `zone` in the letter case of the query, which the record's names preserve
 */
export function soaRecord(index: ZoneIndex, options: ZoneOptions, zone: Name, queryZone: Name): DnsRecord {
  // Ordinary zones such as `cluster.local` share one serial, and multi-cluster zones (for ServiceImports) another.
  const { internal, multicluster } = index.serials
  return {
    name: queryZone,
    type: rrType.SOA,
    class: rrClass.IN,
    ttlSeconds: Math.min(options.ttlSeconds, 300),
    data: {
      kind: 'soa',
      mname: joinName('ns.dns', queryZone),
      rname: joinName('hostmaster', queryZone),
      serial: isMulticlusterZone(options, zone) ? multicluster : internal,
      refreshSeconds: 7200,
      retrySeconds: 1800,
      expireSeconds: 86400,
      minimumSeconds: options.ttlSeconds,
    },
  }
}
