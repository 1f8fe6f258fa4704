// Lists the records for a zone transfer of the k8s_external plugin, which publishes the external addresses of Services
// (CoreDNS plugin/k8s_external/transfer.go). COMPAT marks behaviour that exists only to match CoreDNS.
//
// Records are built from "entries", one for each host and port of a Service. An entry's `host` is an IP address or a
// load balancer's host name, and its `target` is the DNS name of its Service or endpoint, such as `web.shop.ZONE`.
//
// For example, the Service `shop/web` with the external IP 203.0.113.7 and the TCP port `http` (80) has these records:
//
//   web.shop.ZONE              A    203.0.113.7
//   web.shop.ZONE              SRV  0 100 80 web.shop.ZONE
//   _http._tcp.web.shop.ZONE   SRV  0 100 80 web.shop.ZONE

import { absoluteName, joinName, labelsOf, type Name } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import type { ClusterPort, ClusterService } from './cluster-objects.ts'
import {
  type ExternalEntry,
  type ExternalLookupContext,
  externalAddressEntries,
  externalAddressRecords,
  externalCnameRecords,
  externalEndpointEntries,
  externalSrvRecords,
} from './external-entries.ts'
import { hostFamilyOf } from './go-ip.ts'

/** Returns the records of all Services. The caller adds the SOA and NS records. */
export function listExternalRecords(source: ExternalLookupContext, zone: Name): readonly DnsRecord[] {
  const services = [...source.index.services()]
  const namesWithSrvRecord = new Set<Name>()
  return services.flatMap((service) => {
    // With the plugin's `headless` option, a headless Service without external addresses resolves to its endpoints.
    const usesEndpoints =
      source.hasHeadlessOption && service.externalAddresses.length === 0 && service.kind === 'headless'
    return usesEndpoints
      ? listEndpointRecords(source, service, zone)
      : listExternalAddressRecords(source, service, zone, namesWithSrvRecord)
  })
}

/**
 * Lists the records of a Service's external addresses. Each entry has an SRV record under the Service's name, and one
 * under `_PORT._PROTOCOL.SERVICE_NAME`.
 *
 * COMPAT: only the first SRV record of each owner name is listed.
 */
function listExternalAddressRecords(
  source: ExternalLookupContext,
  service: ClusterService,
  zone: Name,
  namesWithSrvRecord: Set<Name>,
): DnsRecord[] {
  const records: DnsRecord[] = []
  const addSrvRecordIfFirst = (entry: ExternalEntry, owner: Name): void => {
    // One entry has one SRV record, or none if the Service declares no ports.
    const [record] = externalSrvRecords(source, [entry], owner).answer
    if (record === undefined || namesWithSrvRecord.has(owner)) return
    namesWithSrvRecord.add(owner)
    records.push(record)
  }
  for (const { servicePort, ...entry } of externalAddressEntries(service, zone)) {
    const serviceName = entry.target
    records.push(...cnameAndAddressRecords(source, [entry], serviceName))
    addSrvRecordIfFirst(entry, serviceName)
    addSrvRecordIfFirst({ ...entry, host: withoutFirstTwoLabels(entry.host) }, portSrvNameOf(servicePort, serviceName))
  }
  return records
}

/**
 * Shortens a host name of three or more labels: `a.b.example.com` gives `example.com.`. IP addresses are unchanged.
 *
 * COMPAT: CoreDNS does this to the target of a port's SRV record (msg.Service, TargetStrip).
 */
function withoutFirstTwoLabels(host: string): string {
  const labels = hostFamilyOf(host) === 'name' ? labelsOf(absoluteName(host)) : []
  return labels.length > 2 ? `${labels.slice(2).join('.')}.` : host
}

/** Lists the records of a headless Service: those of its own name, of each endpoint, and of each named port. */
function listEndpointRecords(source: ExternalLookupContext, service: ClusterService, zone: Name): DnsRecord[] {
  const matchesAnyPort = (): boolean => true
  const entries = externalEndpointEntries(source, service, zone, matchesAnyPort)
  const serviceName = joinName(`${service.name}.${service.namespace}`, zone)
  const entriesByPortSrvName = new Map<Name, ExternalEntry[]>()
  for (const { servicePort, target, port } of entries) {
    if (servicePort.name === '') continue
    const owner = portSrvNameOf(servicePort, serviceName)
    // An SRV record points to `host` if that is a name. Here it must point to the endpoint's name, `target`.
    entriesByPortSrvName.set(owner, [...(entriesByPortSrvName.get(owner) ?? []), { host: target, port, target }])
  }
  return [
    ...cnameAndAddressRecords(source, entries, serviceName),
    ...externalSrvRecords(source, entries, serviceName).answer,
    ...entries.flatMap((entry) => [
      ...cnameAndAddressRecords(source, [entry], entry.target),
      ...externalSrvRecords(source, [entry], entry.target).answer,
    ]),
    ...[...entriesByPortSrvName].flatMap(([owner, list]) => externalSrvRecords(source, list, owner).answer),
  ]
}

/** Returns `_PORT._PROTOCOL.SERVICE_NAME`, the owner name of a port's SRV records. */
function portSrvNameOf({ name, protocol }: ClusterPort, serviceName: Name): Name {
  return `_${name}._${protocol}.`.toLowerCase() + serviceName
}

/** Returns the CNAME, A and AAAA records of the entries. */
function cnameAndAddressRecords(
  source: ExternalLookupContext,
  entries: readonly ExternalEntry[],
  owner: Name,
): DnsRecord[] {
  const aliases = externalCnameRecords(source, entries, owner)
  return [
    ...aliases,
    ...externalAddressRecords(source, entries, owner, 'A'),
    ...externalAddressRecords(source, entries, owner, 'AAAA'),
  ]
}
