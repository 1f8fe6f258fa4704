// Lists all records of a cluster zone in the order of a CoreDNS zone transfer, for AXFR and `dns render`.
// `recordFamily` returns `name` for any text that is not an IP address. `target` is a Service's DNS name.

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
 * records, Pod names, zonal names and the closing SOA of a transfer are not included.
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
  const isMulticluster = isMulticlusterZone(options, zone)
  const services = [...(isMulticluster ? index.imports() : index.services())]
    .filter((service) => isExposed(index, options, service.namespace))
    .sort((a, b) => compareText(a.name, b.name) || compareText(a.namespace, b.namespace))
  return [
    soaRecord(index, options, zone, zone),
    ...serverNames.map((name) => nameRecord(zone, rrType.NS, ttlSeconds, name)),
    // COMPAT: these addresses have TTL 0.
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
  const target = serviceTarget(service, zone)
  if (service.kind === 'externalName') {
    if (recordFamily(service.externalName) !== 'name') return []
    return [nameRecord(target, rrType.CNAME, options.ttlSeconds, absoluteName(service.externalName))]
  }
  // COMPAT: a Service with an IP address is listed as a ClusterIP Service, regardless of its type.
  const hasIpAddress = recordFamily(service.addresses[0] ?? '') !== 'name'
  if (hasIpAddress) return clusterIpListing(service, target, options.ttlSeconds)
  const { namespace, name } = service
  const slices = isMulticluster ? index.importedSlices(namespace, name) : index.slices(namespace, name)
  return headlessListing(slices, options, target)
}

function clusterIpListing(service: ClusterService, target: Name, ttlSeconds: number): DnsRecord[] {
  const records = service.addresses.map((address) => addressRecord(target, ttlSeconds, address))
  for (const { name, port, protocol } of service.ports) {
    if (port === noPort) continue
    records.push(srvRecord(target, ttlSeconds, 100, port, target))
    if (name !== '') records.push(srvRecord(portName(name, protocol, target), ttlSeconds, 100, port, target))
  }
  return records
}

function headlessListing(slices: Iterable<ClusterSlice>, options: ZoneOptions, target: Name): DnsRecord[] {
  const { ttlSeconds, usesPodNames } = options
  const records: DnsRecord[] = []
  for (const slice of slices) {
    // The endpoints of a slice share a total SRV weight of 100, but each gets at least 1.
    const weight = Math.max(1, Math.floor(100 / slice.addresses.length))
    for (const endpoint of slice.addresses) {
      // COMPAT: an FQDN endpoint gets no address records, and the target of its SRV records is `.` (CoreDNS xfr.go).
      const isFqdn = recordFamily(endpoint.address) === 'name'
      const name = isFqdn ? '.' : joinName(endpointName(endpoint, usesPodNames), target)
      if (!isFqdn) {
        records.push(addressRecord(target, ttlSeconds, endpoint.address))
        records.push(addressRecord(name, ttlSeconds, endpoint.address))
      }
      for (const port of slice.ports) {
        // An unnamed port has no SRV record. COMPAT: a named port without a number (`noPort`, -1) is listed as 65535.
        if (port.name === '') continue
        records.push(
          srvRecord(portName(port.name, port.protocol, target), ttlSeconds, weight, port.port & 0xffff, name),
        )
      }
    }
  }
  return records
}

function portName(name: string, protocol: string, target: Name): Name {
  return joinName(foldName(`_${name}._${protocol}`), target)
}
