// Resolves the name of a Service, endpoint or port to hosts and ports, from which lookup.ts builds records
// (findServices in CoreDNS plugin/kubernetes/kubernetes.go). Each host and port is an "entry", and its `target` is the
// name to which an SRV record points. The result `missing` means NXDOMAIN, and `foundOrMissing` returns it for an empty
// list. COMPAT marks behaviour that exists only to match CoreDNS.
//
// A `ServiceRequest` is the parsed query name, such as `_PORT._PROTOCOL.SERVICE.NAMESPACE.svc.ZONE` or
// `ENDPOINT.SERVICE.NAMESPACE.svc.ZONE`. A port, protocol or endpoint that the name omits is an empty string.

import type { Name } from '../message/name.ts'
import { joinName } from '../message/name.ts'
import type { ClusterPort, ClusterService, ClusterSlice, EndpointAddress } from './cluster-objects.ts'
import { endpointName } from './endpoint-name.ts'
import { type EndpointHostEntry, type EntryLookup, foundOrMissing, missing } from './entries.ts'
import { recordFamily } from './go-ip.ts'
import type { ServiceRequest, ZonalRequest } from './request-name.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isMulticlusterZone, type ZoneOptions } from './zone-options.ts'

/**
 * Returns the hosts and ports of a parsed Service name. `zone` is in lower case, and `queryZone` is the same zone in
 * the letter case of the query.
 */
export function serviceEntries(
  index: ZoneIndex,
  options: ZoneOptions,
  request: ServiceRequest,
  zone: Name,
  queryZone: Name,
): EntryLookup {
  const { namespace, service: name } = request
  // A multi-cluster zone serves ServiceImports instead of the cluster's own Services.
  const isMulticluster = isMulticlusterZone(options, zone)
  const service = isMulticluster ? index.imported(namespace, name) : index.service(namespace, name)
  if (service === undefined) return missing
  const target = serviceTarget(service, queryZone)
  const slices = isMulticluster ? index.importedSlices(namespace, name) : index.slices(namespace, name)
  // `zonal` is set if the name asks for the endpoints in one topology zone.
  if (request.zonal !== undefined) return zonalEntries(service, [...slices], request.zonal, options, target)
  // With `ignore empty_service`, a Service that has a cluster IP but no ready endpoints does not exist.
  if (options.ignoresEmptyServices && service.kind === 'clusterIP' && hasNoEndpoints(slices)) return missing
  if (service.kind === 'externalName') return externalNameEntries(service, request, target)
  if (service.kind === 'headless' || request.endpoint !== '') {
    const naming = { options, target, isMulticluster }
    return foundOrMissing([...slices].flatMap((slice) => endpointEntries(slice, request, naming)))
  }
  return foundOrMissing(clusterIpEntries(service, request, target))
}

/** Returns `SERVICE.NAMESPACE.svc.ZONE`. */
export function serviceTarget(service: Pick<ClusterService, 'name' | 'namespace'>, zone: Name): Name {
  return joinName(`${service.name}.${service.namespace}.svc`, zone)
}

function clusterIpEntries(service: ClusterService, request: ServiceRequest, target: Name): EndpointHostEntry[] {
  return service.ports
    .filter((port) => matchesPort(request, port))
    .flatMap(({ port }) => service.addresses.map((host) => ({ host, family: recordFamily(host), port, target })))
}

/** Returns the entry of an ExternalName Service, which has no endpoint or port names. */
function externalNameEntries(service: ClusterService, request: ServiceRequest, target: Name): EntryLookup {
  const hasLabels = request.endpoint !== '' || request.port !== '' || request.protocol !== ''
  // COMPAT: a Service whose `externalName` is an IP address gets NXDOMAIN.
  if (hasLabels || recordFamily(service.externalName) !== 'name') return missing
  return { kind: 'entries', entries: [{ host: service.externalName, family: 'name', port: 0, target }] }
}

/** What is needed to name an endpoint. `target` is the name of its Service. */
interface EndpointNaming {
  readonly options: ZoneOptions
  readonly target: Name
  readonly isMulticluster: boolean
}

function endpointEntries(slice: ClusterSlice, request: ServiceRequest, naming: EndpointNaming): EndpointHostEntry[] {
  const { options, target, isMulticluster } = naming
  // In a multi-cluster zone, the name of an endpoint must include the label of its cluster.
  const wantedCluster = request.cluster.toLowerCase()
  const mustMatchCluster = isMulticluster && request.endpoint !== ''
  if (mustMatchCluster && slice.cluster.toLowerCase() !== wantedCluster) return []
  const ports = slice.ports.filter((port) => matchesPort(request, port))
  const entries: EndpointHostEntry[] = []
  for (const address of slice.addresses) {
    const label = endpointName(address, options.usesPodNames)
    if (request.endpoint !== '' && label.toLowerCase() !== request.endpoint) continue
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
  zonal: ZonalRequest,
  options: ZoneOptions,
  target: Name,
): EntryLookup {
  if (service.kind !== 'headless') return missing
  const all: EndpointHostEntry[] = []
  const inTopologyZone: EndpointHostEntry[] = []
  for (const slice of slices) {
    for (const address of slice.addresses) {
      const endpointTarget = `${endpointName(address, options.usesPodNames)}.${target}`
      for (const { port } of slice.ports) {
        const entry = endpointEntry(address, port, endpointTarget)
        all.push(entry)
        if (address.zone !== '' && address.zone === zonal.topologyZone) inTopologyZone.push(entry)
      }
    }
  }
  const fallsBack = inTopologyZone.length === 0 && zonal.directive === 'prefer'
  return { kind: 'entries', entries: fallsBack ? all : inTopologyZone }
}

function endpointEntry({ address, family }: EndpointAddress, port: number, target: Name): EndpointHostEntry {
  return { host: address, family, port, target }
}

function matchesPort(request: ServiceRequest, port: ClusterPort): boolean {
  return (
    (request.port === '' || request.port === port.name.toLowerCase()) &&
    (request.protocol === '' || request.protocol === port.protocol.toLowerCase())
  )
}

function hasNoEndpoints(slices: Iterable<ClusterSlice>): boolean {
  for (const slice of slices) if (slice.addresses.length > 0) return false
  return true
}
