// Lists the records of a cluster zone, such as `cluster.local`, in the order of a CoreDNS zone transfer. The list is
// used for AXFR and by the `dns render` command.

import { compareText } from '@kubewire/kube-model'
import { absoluteName, foldName, joinName, type Name } from '../message/name.ts'
import { addressRecord, type DnsRecord, nameRecord, srvRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { type ClusterService, type ClusterSlice, noPort } from './cluster-objects.ts'
import { endpointName } from './endpoint-name.ts'
import { recordFamily } from './go-ip.ts'
import { nameServers } from './name-servers.ts'
import { serviceTarget } from './service-records.ts'
import { soaRecord } from './soa.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isExposed, isMulticlusterZone, type ZoneOptions } from './zone-options.ts'

/**
 * Lists a zone: the SOA, the name servers, then the Services sorted by name (CoreDNS plugin/kubernetes/xfr.go). PTR
 * records, Pod names, the names that select a topology zone, and the closing SOA of a transfer are not included.
 * `localAddresses` are this DNS server's own IP addresses, which determine the name servers.
 */
export function listZone(
  index: ZoneIndex,
  options: ZoneOptions,
  zone: Name,
  localAddresses: readonly string[],
): readonly DnsRecord[] {
  const { ttlSeconds } = options
  const servers = nameServers(index, options, zone, localAddresses)
  const serverNames = [...new Set(servers.map((server) => server.name))]
  // A multicluster zone lists ServiceImports (KEP-1645) instead of Services.
  const isMulticluster = isMulticlusterZone(options, zone)
  const services = [...(isMulticluster ? index.imports() : index.services())]
    .filter((service) => isExposed(index, options, service.namespace))
    .sort((a, b) => compareText(a.name, b.name) || compareText(a.namespace, b.namespace))
  return [
    soaRecord(index, options, zone, zone),
    ...serverNames.map((name) => nameRecord(zone, rrType.NS, ttlSeconds, name)),
    // COMPAT: the addresses of the name servers have TTL 0.
    ...servers.map(({ name, address }) => addressRecord(name, 0, address)),
    ...services.flatMap((service) => serviceListing(index, options, service, zone, isMulticluster)),
  ]
}

function serviceListing(
  index: ZoneIndex,
  options: ZoneOptions,
  service: ClusterService,
  zone: Name,
  isMulticluster: boolean,
): DnsRecord[] {
  const serviceFqdn = serviceTarget(service, zone)
  if (service.kind === 'externalName') {
    // `recordFamily` returns `name` for any text that is not an IP address. An IP address gets no CNAME.
    if (recordFamily(service.externalName) !== 'name') return []
    return [nameRecord(serviceFqdn, rrType.CNAME, options.ttlSeconds, absoluteName(service.externalName))]
  }
  // COMPAT: a Service with an IP address is listed as a ClusterIP Service, regardless of its type.
  const hasIpAddress = recordFamily(service.addresses[0] ?? '') !== 'name'
  if (hasIpAddress) return clusterIpListing(service, serviceFqdn, options.ttlSeconds)
  const { namespace, name } = service
  const slices = isMulticluster ? index.importedSlices(namespace, name) : index.slices(namespace, name)
  return headlessListing(slices, options, serviceFqdn)
}

function clusterIpListing(service: ClusterService, serviceFqdn: Name, ttlSeconds: number): DnsRecord[] {
  const records = service.addresses.map((address) => addressRecord(serviceFqdn, ttlSeconds, address))
  for (const { name, port, protocol } of service.ports) {
    if (port === noPort) continue
    // Each port gets an SRV record of weight 100 at the Service's name, and a named port a second one at its own name.
    records.push(srvRecord(serviceFqdn, ttlSeconds, 100, port, serviceFqdn))
    if (name !== '') records.push(srvRecord(srvName(name, protocol, serviceFqdn), ttlSeconds, 100, port, serviceFqdn))
  }
  return records
}

function headlessListing(slices: Iterable<ClusterSlice>, options: ZoneOptions, serviceFqdn: Name): DnsRecord[] {
  const { ttlSeconds, usesPodNames } = options
  const records: DnsRecord[] = []
  for (const slice of slices) {
    // The endpoints of a slice share a total SRV weight of 100, but each gets at least 1.
    const weight = Math.max(1, Math.floor(100 / slice.addresses.length))
    for (const endpoint of slice.addresses) {
      // COMPAT: an FQDN endpoint gets no address records, and the target of its SRV records is `.` (CoreDNS xfr.go).
      const isFqdn = recordFamily(endpoint.address) === 'name'
      const name = isFqdn ? '.' : joinName(endpointName(endpoint, usesPodNames), serviceFqdn)
      if (!isFqdn) {
        records.push(addressRecord(serviceFqdn, ttlSeconds, endpoint.address))
        records.push(addressRecord(name, ttlSeconds, endpoint.address))
      }
      for (const port of slice.ports) {
        // An unnamed port has no SRV record. COMPAT: a named port without a number (`noPort`, -1) is listed as 65535.
        if (port.name === '') continue
        records.push(
          srvRecord(srvName(port.name, port.protocol, serviceFqdn), ttlSeconds, weight, port.port & 0xffff, name),
        )
      }
    }
  }
  return records
}

/** Returns `_PORT._PROTOCOL.SERVICE.NAMESPACE.svc.ZONE`, the name of a named port's SRV records. */
function srvName(name: string, protocol: string, serviceFqdn: Name): Name {
  return joinName(foldName(`_${name}._${protocol}`), serviceFqdn)
}
