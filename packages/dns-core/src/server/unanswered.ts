// The DNS server can run offline, on objects that the user supplies, such as manifests. This file warns about Services
// and endpoints that then get no DNS records, because an address is invalid or the input lacks something that a real
// cluster would have, such as a Namespace, a cluster IP or EndpointSlices.

import {
  type ClusterSnapshot,
  compareObjects,
  type EndpointSlice,
  type KubeObject,
  keyOf,
  objectKey,
  type Problem,
  quoteFound,
  refOf,
  type Service,
  serviceNameLabel,
} from '@kubewire/kube-model'
import { changedObjects } from '@kubewire/kube-model/internal/input'
import { recordFamily } from '../kube/go-ip.ts'

/**
 * The Services and EndpointSlices that may get no records, because an address is missing or invalid. Headless Services
 * are included, because `None` is not an address. Keeping this list avoids checking every object after each change.
 */
export interface RecordlessCandidates {
  /** All objects that were examined. The next call of `findCandidates` uses them to see what has changed. */
  readonly snapshot: ClusterSnapshot
  readonly services: readonly Service[]
  readonly slices: readonly EndpointSlice[]
}

/**
 * Finds the objects with a missing or invalid address. Given an earlier result, it examines only the objects that have
 * changed.
 */
export function findCandidates(snapshot: ClusterSnapshot, before?: RecordlessCandidates): RecordlessCandidates {
  const services = changedObjects(before?.snapshot.services ?? [], snapshot.services)
  const slices = changedObjects(before?.snapshot.endpointSlices ?? [], snapshot.endpointSlices)
  const removed = new Set([...services.removed, ...slices.removed])
  // A changed object is in both `removed` and `added`, so it is examined again.
  const unchanged = <T extends KubeObject>(earlier: readonly T[] = []): T[] =>
    earlier.filter((item) => !removed.has(item))
  const lacksAddress = ({ spec }: Service): boolean =>
    !isAddress(spec?.clusterIP ?? '') || isMissingOrInvalid(spec?.clusterIPs)
  const hasInvalidAddress = ({ endpoints = [] }: EndpointSlice): boolean =>
    endpoints.some(({ addresses }) => isMissingOrInvalid(addresses))
  return {
    snapshot,
    services: [...unchanged(before?.services), ...services.added.filter(lacksAddress)],
    slices: [...unchanged(before?.slices), ...slices.added.filter(hasInvalidAddress)],
  }
}

/**
 * Returns a warning for each Service or endpoint that gets no records. If `candidates` is given, only those objects are
 * checked. Pass it only if every Namespace exists, because a missing Namespace does not make a Service a candidate.
 */
export function unansweredServices(
  { services, namespaces, endpointSlices }: ClusterSnapshot,
  candidates?: RecordlessCandidates,
): readonly Problem[] {
  const servicesToCheck = [...(candidates?.services ?? services)].sort(compareObjects)
  const headlessWithSlices = headlessKeysWithSlices(servicesToCheck, endpointSlices)
  const slicesToCheck = [...(candidates?.slices ?? endpointSlices)].sort(compareObjects)
  return [
    ...servicesToCheck.flatMap((service) => serviceProblem(service, namespaces, headlessWithSlices) ?? []),
    ...slicesToCheck.flatMap(invalidEndpoints),
  ]
}

/** Returns a warning with the first reason why a Service gets no records, or `undefined` if it gets some. */
function serviceProblem(
  service: Service,
  namespaces: ClusterSnapshot['namespaces'],
  headlessWithSlices: ReadonlySet<string>,
): Problem | undefined {
  const warning = (path: string, message: string): Problem => ({
    code: 'DNS_SERVICE_NO_RECORDS',
    severity: 'warning',
    object: refOf(service, 'Service'),
    path,
    message,
    // `fallback` tells the user the consequence of the problem.
    fallback: 'its name has no address',
  })
  const { metadata: { namespace = '' } = {}, spec } = service
  if (namespaces.get(namespace) === undefined)
    return warning('metadata.namespace', `the objects have no Namespace "${namespace}"; add it`)
  if (spec?.type === 'ExternalName') return undefined
  if (!spec?.clusterIP)
    return warning('spec.clusterIP', 'no cluster IP is set; the option isPreview of createResolver assumes one')
  const invalid = [spec.clusterIP, ...(spec.clusterIPs ?? [])].find((text) => text !== 'None' && !isAddress(text))
  if (invalid !== undefined) return warning('spec.clusterIP', `expected an IP address, got ${quoteFound(invalid)}`)
  if (spec.clusterIP !== 'None' || headlessWithSlices.has(keyOf(service))) return undefined
  return warning('spec.clusterIP', 'it is headless, and the objects have none of its EndpointSlices; add them')
}

/**
 * Returns the `namespace/name` keys of the headless Services that have an EndpointSlice. Slices are filtered by Service
 * name only, so the set may also have keys of Services with the same name in other namespaces.
 */
function headlessKeysWithSlices(services: readonly Service[], slices: Iterable<EndpointSlice>): Set<string> {
  const headless = services.filter(({ spec }) => spec?.clusterIP === 'None')
  const headlessNames = new Set(headless.map(({ metadata }) => metadata?.name))
  const keys = new Set<string>()
  if (headlessNames.size === 0) return keys
  for (const { metadata } of slices) {
    const name = metadata?.labels?.[serviceNameLabel] ?? ''
    if (headlessNames.has(name)) keys.add(objectKey(metadata?.namespace, name))
  }
  return keys
}

function invalidEndpoints(slice: EndpointSlice): readonly Problem[] {
  const addresses = slice.addressType === 'FQDN' ? [] : (slice.endpoints ?? []).flatMap((item) => item.addresses ?? [])
  return addresses
    .filter((text) => !isAddress(text))
    .map((text) => ({
      code: 'DNS_SERVICE_NO_RECORDS',
      severity: 'warning',
      object: refOf(slice, 'EndpointSlice'),
      path: 'endpoints',
      message: `expected an IP address, got ${quoteFound(text)}`,
      fallback: 'this endpoint has no record',
    }))
}

function isMissingOrInvalid(addresses: readonly string[] | undefined): boolean {
  return !addresses?.every(isAddress)
}

function isAddress(text: string): boolean {
  // `recordFamily` returns `A` or `AAAA` for an IP address, and `name` for any other text.
  return recordFamily(text) !== 'name'
}
