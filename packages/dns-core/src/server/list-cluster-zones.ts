// Lists and prints the records of the zones that a server's kubernetes plugins serve, such as cluster.local, for the
// `kubewire dns render` command and for library users.

import { listZone } from '../kube/zone-listing.ts'
import { isReverseName } from '../kube/zone-options.ts'
import type { Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { isKubernetes } from '../plugins/kubernetes/kubernetes.ts'
import { printRecord } from '../zone/print-record.ts'
import type { DnsServer } from './dns-server.ts'

/** A zone with all its records. */
export interface ListedZone {
  readonly zone: Name
  readonly records: readonly DnsRecord[]
}

/**
 * Lists the zones of all kubernetes plugins, except reverse zones. As in a zone transfer, each has its SOA, name server
 * and Service records, but no Pod names. If several server blocks serve the same zone, the last one is listed.
 *
 * @param localAddresses - the DNS server's own IP addresses, from which the name server records are derived
 */
export function listClusterZones(server: DnsServer, localAddresses: readonly string[] = []): readonly ListedZone[] {
  const zones = new Map<Name, ListedZone>()
  for (const { plugin } of server.blocks.flatMap((block) => block.plugins)) {
    if (!isKubernetes(plugin)) continue
    for (const zone of plugin.config.options.zones.filter((name) => !isReverseName(name))) {
      zones.set(zone, { zone, records: listZone(plugin.index, plugin.config.options, zone, localAddresses) })
    }
  }
  return [...zones.values()]
}

/** Prints a zone in zone file format, one record per line. */
export function printZone({ zone, records }: ListedZone): string {
  return `$ORIGIN ${zone}\n${records.map((record) => `${printRecord(record, '\t')}\n`).join('')}`
}
