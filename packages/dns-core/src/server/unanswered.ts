// The Services that have no records because the objects lack what every cluster has.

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
  serviceNameLabel,
} from '@kubewire/kube-model'
import { recordFamily } from '../kube/go-ip.ts'

/**
 * One warning for each, with the remedy.
 *
 * @param answered - The objects that need no second look, to which this adds. Pass it again only if they are unchanged,
 * and their Namespaces are still there.
 */
export function unansweredServices(
  { services, namespaces, endpointSlices }: ClusterSnapshot,
  answered: WeakSet<KubeObject> = new WeakSet(),
): readonly Problem[] {
  const unchecked = <T extends KubeObject>(all: Iterable<T>): T[] =>
    [...all].filter((one) => !answered.has(one)).sort(compareObjects)
  const open = unchecked(services)
  const headless = new Set(open.filter(({ spec }) => spec?.clusterIP === 'None').map(({ metadata }) => metadata?.name))
  const withSlices = new Set<string>()
  for (const { metadata } of headless.size > 0 ? endpointSlices : []) {
    const name = metadata?.labels?.[serviceNameLabel] ?? ''
    if (headless.has(name)) withSlices.add(objectKey(metadata?.namespace, name))
  }
  const ofServices = open.flatMap((service): Problem | [] => {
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
    if (spec.clusterIP !== 'None') answered.add(service)
    if (spec.clusterIP !== 'None' || withSlices.has(keyOf(service))) return []
    return unanswered('spec.clusterIP', 'it is headless, and the objects have none of its EndpointSlices; add them')
  })
  const ofSlices = unchecked(endpointSlices).flatMap((slice) => {
    const problems = invalidEndpoints(slice)
    if (problems.length === 0) answered.add(slice)
    return problems
  })
  return [...ofServices, ...ofSlices]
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
