// Lists the records for a zone transfer of the k8s_external plugin, which publishes the external addresses of Services
// (CoreDNS plugin/k8s_external/transfer.go). COMPAT marks behaviour that exists only to match CoreDNS.
//
// Records are built from "entries", one for each host and port of a Service. An entry's `host` is an IP address or a
// load balancer's host name, and its `target` is the DNS name of its Service or endpoint, such as `web.shop.ZONE`.

import { absoluteName, joinName, labelsOf, type Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import type { ClusterPort, ClusterService } from './cluster-objects.ts'
import {
  addressEntries,
  type ExternalEntry,
  type ExternalSource,
  endpointEntries,
  externalAddresses,
  externalAliases,
  externalSrvRecords,
} from './external-entries.ts'
import { recordFamily } from './go-ip.ts'

/** Returns the records of all Services. The caller adds the SOA and NS records. */
export function listExternal(source: ExternalSource, zone: Name): readonly DnsRecord[] {
  const services = [...source.index.services()]
  const seenOwners = new Set<Name>()
  return services.flatMap((service) => {
    // With the plugin's `headless` option, a headless Service without external addresses resolves to its endpoints.
    const usesEndpoints = source.hasHeadless && service.externalAddresses.length === 0 && service.kind === 'headless'
    return usesEndpoints ? endpointListing(source, service, zone) : addressListing(source, service, zone, seenOwners)
  })
}

/**
 * Lists the records of a Service's external addresses. Each entry has an SRV record under the Service's name, and one
 * under `_PORT._PROTOCOL.SERVICE_NAME`.
 *
 * COMPAT: only the first SRV record of each owner name is listed. `seenOwners` collects the names that have one.
 */
function addressListing(
  source: ExternalSource,
  service: ClusterService,
  zone: Name,
  seenOwners: Set<Name>,
): DnsRecord[] {
  const records: DnsRecord[] = []
  const addSrvRecordIfFirst = (entry: ExternalEntry, owner: Name): void => {
    // One entry has one SRV record, or none if the Service declares no ports.
    const [record] = externalSrvRecords(source, [entry], owner).answer
    if (record === undefined || seenOwners.has(owner)) return
    seenOwners.add(owner)
    records.push(record)
  }
  for (const { servicePort, ...entry } of addressEntries(service, zone)) {
    const serviceName = entry.target
    records.push(...addressesOf(source, [entry], serviceName))
    addSrvRecordIfFirst(entry, serviceName)
    addSrvRecordIfFirst({ ...entry, host: withoutFirstTwoLabels(entry.host) }, portOwnerOf(servicePort, serviceName))
  }
  return records
}

/**
 * Shortens a host name of three or more labels: `a.b.example.com` gives `example.com.`. IP addresses are unchanged.
 *
 * COMPAT: CoreDNS does this to the target of a port's SRV record (msg.Service, TargetStrip).
 */
function withoutFirstTwoLabels(host: string): string {
  const labels = recordFamily(host) === 'name' ? labelsOf(absoluteName(host)) : []
  return labels.length > 2 ? `${labels.slice(2).join('.')}.` : host
}

/** Lists the records of a headless Service: those of its own name, of each endpoint, and of each named port. */
function endpointListing(source: ExternalSource, service: ClusterService, zone: Name): DnsRecord[] {
  const matchesAnyPort = (): boolean => true
  const entries = endpointEntries(source, service, zone, matchesAnyPort)
  const serviceName = joinName(`${service.name}.${service.namespace}`, zone)
  const entriesByPortOwner = new Map<Name, ExternalEntry[]>()
  for (const { servicePort, target, port } of entries) {
    if (servicePort.name === '') continue
    const owner = portOwnerOf(servicePort, serviceName)
    // An SRV record points to `host` if that is a name. Here it must point to the endpoint's name, `target`.
    entriesByPortOwner.set(owner, [...(entriesByPortOwner.get(owner) ?? []), { host: target, port, target }])
  }
  return [
    ...addressesOf(source, entries, serviceName),
    ...externalSrvRecords(source, entries, serviceName).answer,
    ...entries.flatMap((entry) => [
      ...addressesOf(source, [entry], entry.target),
      ...externalSrvRecords(source, [entry], entry.target).answer,
    ]),
    ...[...entriesByPortOwner].flatMap(([owner, list]) => externalSrvRecords(source, list, owner).answer),
  ]
}

/** Returns `_PORT._PROTOCOL.SERVICE_NAME`, the owner name of a port's SRV records. */
function portOwnerOf({ name, protocol }: ClusterPort, serviceName: Name): Name {
  return `_${name}._${protocol}.`.toLowerCase() + serviceName
}

/** Returns the CNAME, A and AAAA records of the entries. */
function addressesOf(source: ExternalSource, entries: readonly ExternalEntry[], owner: Name): DnsRecord[] {
  const aliases = externalAliases(source, entries, owner)
  return [
    ...aliases,
    ...externalAddresses(source, entries, owner, 'A'),
    ...externalAddresses(source, entries, owner, 'AAAA'),
  ]
}
