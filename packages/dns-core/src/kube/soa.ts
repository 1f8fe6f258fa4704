// Builds the SOA record of a cluster zone, for SOA queries, negative responses and zone transfers.

import { joinName, type Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { rrClass, rrType } from '../message/record-types.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isMulticlusterZone, type ZoneOptions } from './zone-options.ts'

/**
 * Returns the zone's SOA with the current serial. `queryZone` is the zone in the letter case of the query. The record's
 * TTL is capped at 300 s (CoreDNS plugin.SOA).
 */
export function soaRecord(index: ZoneIndex, options: ZoneOptions, zone: Name, queryZone: Name): DnsRecord {
  // `internal` is the serial of the ordinary cluster zones, such as `cluster.local`.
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
