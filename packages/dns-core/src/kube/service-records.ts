// Resolves the name of a Service, endpoint or port to hosts and ports, from which lookup.ts builds records
// (findServices in CoreDNS plugin/kubernetes/kubernetes.go). Each host and port is an "entry", and its `target` is the
// name to which an SRV record points. COMPAT marks behaviour that exists only to match CoreDNS.
//
// A `ServiceQueryName` is the parsed query name, such as `_PORT._PROTOCOL.SERVICE.NAMESPACE.svc.ZONE` or
// `ENDPOINT.SERVICE.NAMESPACE.svc.ZONE`. A port, protocol or endpoint that the name omits is an empty string.

import type { Name } from '../message/name.ts'
import { joinName } from '../message/name.ts'
import type { ClusterPort, ClusterService, ClusterSlice, EndpointAddress } from './cluster-objects.ts'
import { endpointLabel } from './endpoint-name.ts'
import { type EntryLookupResult, entriesOrNameNotFound, type HostPortEntry, nameNotFound } from './entries.ts'
import { hostFamilyOf } from './go-ip.ts'
import type { ServiceQueryName, ZonalPrefix } from './request-name.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isMulticlusterZone, type ZoneOptions } from './zone-options.ts'

/** Returns the hosts and ports of a parsed Service name. `zone` is the DNS zone in lower case. */
export function findServiceEntries(
  index: ZoneIndex,
  options: ZoneOptions,
  parsedName: ServiceQueryName,
  zone: Name,
  zoneInQueryCase: Name,
): EntryLookupResult {
  const { namespace, service: name } = parsedName
  // A multi-cluster zone serves ServiceImports instead of the cluster's own Services.
  const isMulticluster = isMulticlusterZone(options, zone)
  const service = isMulticluster ? index.imported(namespace, name) : index.service(namespace, name)
  if (service === undefined) return nameNotFound
  const target = serviceFqdnOf(service, zoneInQueryCase)
  const slices = isMulticluster ? index.importedSlices(namespace, name) : index.slices(namespace, name)
  // A zonal prefix selects the endpoints in one topology zone.
  if (parsedName.zonalPrefix !== undefined)
    return zonalEntries(service, [...slices], parsedName.zonalPrefix, options, target)
  // With `ignore empty_service`, a Service that has a cluster IP but no ready endpoints does not exist.
  if (options.ignoresEmptyServices && service.kind === 'clusterIP' && hasNoEndpoints(slices)) return nameNotFound
  if (service.kind === 'externalName') return externalNameEntries(service, parsedName, target)
  if (service.kind === 'headless' || parsedName.endpoint !== '') {
    const naming = { options, target, isMulticluster }
    return entriesOrNameNotFound([...slices].flatMap((slice) => endpointEntries(slice, parsedName, naming)))
  }
  return entriesOrNameNotFound(clusterIpEntries(service, parsedName, target))
}

/** Returns `SERVICE.NAMESPACE.svc.ZONE`. */
export function serviceFqdnOf(service: Pick<ClusterService, 'name' | 'namespace'>, zone: Name): Name {
  return joinName(`${service.name}.${service.namespace}.svc`, zone)
}

function clusterIpEntries(service: ClusterService, parsedName: ServiceQueryName, target: Name): HostPortEntry[] {
  return service.ports
    .filter((port) => matchesPort(parsedName, port))
    .flatMap(({ port }) => service.addresses.map((host) => ({ host, family: hostFamilyOf(host), port, target })))
}

/** Returns the entry of an ExternalName Service, which has no endpoint or port names. */
function externalNameEntries(service: ClusterService, parsedName: ServiceQueryName, target: Name): EntryLookupResult {
  const namesEndpointOrPort = parsedName.endpoint !== '' || parsedName.portName !== '' || parsedName.protocol !== ''
  // COMPAT: a Service whose `externalName` is an IP address gets NXDOMAIN.
  if (namesEndpointOrPort || hostFamilyOf(service.externalName) !== 'name') return nameNotFound
  return { kind: 'entries', entries: [{ host: service.externalName, family: 'name', port: 0, target }] }
}

/** What is needed to name an endpoint. `target` is the name of its Service. */
interface EndpointNaming {
  readonly options: ZoneOptions
  readonly target: Name
  readonly isMulticluster: boolean
}

function endpointEntries(slice: ClusterSlice, parsedName: ServiceQueryName, naming: EndpointNaming): HostPortEntry[] {
  const { options, target, isMulticluster } = naming
  // In a multi-cluster zone, the name of an endpoint must include the label of its cluster.
  const wantedCluster = parsedName.cluster.toLowerCase()
  const mustMatchCluster = isMulticluster && parsedName.endpoint !== ''
  if (mustMatchCluster && slice.cluster.toLowerCase() !== wantedCluster) return []
  const ports = slice.ports.filter((port) => matchesPort(parsedName, port))
  const entries: HostPortEntry[] = []
  for (const address of slice.addresses) {
    const label = endpointLabel(address, options.usesPodNames)
    if (parsedName.endpoint !== '' && label.toLowerCase() !== parsedName.endpoint) continue
    const endpointLabels = isMulticluster ? `${label}.${slice.cluster}` : label
    for (const { port } of ports) entries.push(endpointEntry(address, port, `${endpointLabels}.${target}`))
  }
  return entries
}

/**
 * Answers a query for `TOPOLOGY_ZONE.pin._zone.SERVICE…` or `TOPOLOGY_ZONE.prefer._zone.SERVICE…` with a headless
 * Service's endpoints in that topology zone. If there are none, `prefer` falls back to all endpoints, while `pin`
 * returns an empty list, so that the name exists without records. Other Services have no such names.
 */
function zonalEntries(
  service: ClusterService,
  slices: readonly ClusterSlice[],
  zonal: ZonalPrefix,
  options: ZoneOptions,
  serviceFqdn: Name,
): EntryLookupResult {
  if (service.kind !== 'headless') return nameNotFound
  const allEntries: HostPortEntry[] = []
  const inTopologyZone: HostPortEntry[] = []
  for (const slice of slices) {
    for (const address of slice.addresses) {
      const endpointTarget = `${endpointLabel(address, options.usesPodNames)}.${serviceFqdn}`
      for (const { port } of slice.ports) {
        const entry = endpointEntry(address, port, endpointTarget)
        allEntries.push(entry)
        if (address.zone !== '' && address.zone === zonal.topologyZone) inTopologyZone.push(entry)
      }
    }
  }
  const fallsBack = inTopologyZone.length === 0 && zonal.mode === 'prefer'
  return { kind: 'entries', entries: fallsBack ? allEntries : inTopologyZone }
}

function endpointEntry({ address, family }: EndpointAddress, port: number, target: Name): HostPortEntry {
  return { host: address, family, port, target }
}

function matchesPort(parsedName: ServiceQueryName, port: ClusterPort): boolean {
  return (
    (parsedName.portName === '' || parsedName.portName === port.name.toLowerCase()) &&
    (parsedName.protocol === '' || parsedName.protocol === port.protocol.toLowerCase())
  )
}

function hasNoEndpoints(slices: Iterable<ClusterSlice>): boolean {
  for (const slice of slices) if (slice.addresses.length > 0) return false
  return true
}
