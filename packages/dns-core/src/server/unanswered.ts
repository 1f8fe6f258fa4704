// The Services that have no records because the objects lack what every cluster has.

import {
  type ClusterSnapshot,
  type EndpointSlice,
  keyOf,
  objectKey,
  type Problem,
  quoteFound,
  refOf,
  serviceNameLabel,
  sortedObjects,
} from '@kubewire/kube-model'
import { recordFamily } from '../kube/go-ip.ts'

/** One warning for each, with the remedy. */
export function unansweredServices({ services, namespaces, endpointSlices }: ClusterSnapshot): readonly Problem[] {
  const withSlices = new Set(
    [...endpointSlices].map(({ metadata }) =>
      objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? ''),
    ),
  )
  const ofServices = sortedObjects(services).flatMap((service): Problem | [] => {
    const unanswered = (path: string, message: string): Problem => ({
      code: 'DNS_SERVICE_NO_RECORDS',
      severity: 'warning',
      object: refOf(service, 'Service'),
      path,
      message,
      fallback: 'its name has no address',
    })
    const { metadata: { namespace = '' } = {}, spec } = service
    if (namespaces.get(namespace) === undefined)
      return unanswered('metadata.namespace', `the objects have no Namespace "${namespace}"; add it`)
    if (spec?.type === 'ExternalName') return []
    if (!spec?.clusterIP)
      return unanswered('spec.clusterIP', 'no cluster IP is set; the option isPreview of createResolver assumes one')
    const invalid = [spec.clusterIP, ...(spec.clusterIPs ?? [])].find((text) => text !== 'None' && !isAddress(text))
    if (invalid !== undefined) return unanswered('spec.clusterIP', `expected an IP address, got ${quoteFound(invalid)}`)
    if (spec.clusterIP !== 'None' || withSlices.has(keyOf(service))) return []
    return unanswered('spec.clusterIP', 'it is headless, and the objects have none of its EndpointSlices; add them')
  })
  return [...ofServices, ...sortedObjects(endpointSlices).flatMap(invalidEndpoints)]
}

function invalidEndpoints(slice: EndpointSlice): readonly Problem[] {
  const addresses = slice.addressType === 'FQDN' ? [] : (slice.endpoints ?? []).flatMap((one) => one.addresses ?? [])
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

function isAddress(text: string): boolean {
  return recordFamily(text) !== 'name'
}
