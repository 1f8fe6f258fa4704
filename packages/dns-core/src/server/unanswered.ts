// The Services that have no records because the objects lack what every cluster has.

import {
  type ClusterSnapshot,
  keyOf,
  objectKey,
  type Problem,
  refOf,
  serviceNameLabel,
  sortedObjects,
} from '@kubewire/kube-model'

/** One warning for each, with the remedy. */
export function unansweredServices({ services, namespaces, endpointSlices }: ClusterSnapshot): readonly Problem[] {
  const withSlices = new Set(
    [...endpointSlices].map(({ metadata }) =>
      objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? ''),
    ),
  )
  return sortedObjects(services).flatMap((service): Problem | [] => {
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
    if (spec.clusterIP !== 'None' || withSlices.has(keyOf(service))) return []
    return unanswered('spec.clusterIP', 'it is headless, and the objects have none of its EndpointSlices; add them')
  })
}
