// Lint rule `ingress-backend-missing`: reports an Ingress path that refers to a Service or port that does not exist.
// ingress-nginx answers such requests with 503.

import {
  type ClusterSnapshot,
  type Ingress,
  type IngressBackend,
  isOneEditAway,
  sortedObjects,
} from '@kubewire/kube-model'
import { findServicePort } from '@kubewire/nginx-gen/internal'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'
import { otherControllerSnapshots } from '../translation-of.ts'

export const ingressBackendMissing: LintRule = {
  id: 'ingress-backend-missing',
  severity: 'error',
  summary: 'an Ingress references a Service or port that does not exist',
  docs:
    'The path returns 503 until the Service exists in the namespace of the Ingress and has the port. Ports match ' +
    'by name or number, and for ingress-nginx also by `targetPort`. An ExternalName Service needs no ports if the Ingress gives a port number.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: tea, port: {number: 80}}}}]}
`,
  check: (snapshot) => {
    const findIntendedService = buildServiceTypoLookup(snapshot)
    return sortedObjects(snapshot.ingresses).flatMap((ingress): LintFinding[] => {
      const namespace = ingress.metadata?.namespace
      return backendsOf(ingress).flatMap(({ path, backend }) => {
        const missing = describeMissingBackend(snapshot, namespace, backend)
        if (missing === undefined) return []
        const name = backend?.service?.name ?? ''
        // A snapshot is in `otherControllerSnapshots` if its Ingresses belong to a controller other than ingress-nginx
        // or Kubewire's replacement for it. That controller's status code is not known.
        const message = `${missing}: requests ${otherControllerSnapshots.has(snapshot) ? 'fail' : 'return 503'}`
        if (snapshot.services.get(name, namespace) !== undefined) return [finding(ingress, path, message)]
        const intended = findIntendedService(namespace, name)
        if (intended !== undefined) return [finding(ingress, path, `${message}; did you mean ${intended}?`)]
        // Unless the input is known to be the whole cluster, the finding is only a note with this text.
        const noteIfIncomplete = `Service ${namespace}/${name} is not in the files; it must be defined elsewhere`
        return [finding(ingress, path, message, noteIfIncomplete)]
      })
    })
  },
}

/** Returns the default backend and the backend of each Ingress path, with the field path at which to report it. */
function backendsOf({ spec }: Ingress): readonly { path: string; backend: IngressBackend | undefined }[] {
  const ofRules = (spec?.rules ?? []).flatMap((rule, ruleIndex) =>
    (rule.http?.paths ?? []).map(({ backend }, pathIndex) => ({
      path: `spec.rules[${ruleIndex}].http.paths[${pathIndex}].backend.service`,
      backend,
    })),
  )
  return [{ path: 'spec.defaultBackend', backend: spec?.defaultBackend }, ...ofRules]
}

/**
 * Returns a function that finds an existing Service of which a name is probably a typo. Names that differ only in a
 * number or a one-letter word, as in `api-v2` or `shop-b`, are not typos.
 */
function buildServiceTypoLookup({
  services,
}: ClusterSnapshot): (namespace: string | undefined, name: string) => string | undefined {
  const stem = (name: string): string => name.replaceAll(/\d+|\b[a-z]\b/g, '')
  const names = [...services].map(({ metadata }) => ({ namespace: metadata?.namespace, name: metadata?.name ?? '' }))
  // The stem is a name without its numbers and one-letter words. Of the Services in a namespace that share a stem, such
  // as `api-1` and `api-2`, the Map keeps only the last as a candidate.
  const byNamespace = Map.groupBy(
    new Map(names.map((one) => [`${one.namespace}/${stem(one.name)}`, one])).values(),
    ({ namespace }) => namespace,
  )
  return (namespace, name) =>
    byNamespace.get(namespace)?.find((one) => isOneEditAway(one.name, name) && stem(one.name) !== stem(name))?.name
}

/** Describes the Service or port that a backend lacks, or returns `undefined` if it lacks nothing. */
function describeMissingBackend(
  snapshot: ClusterSnapshot,
  namespace: string | undefined,
  backend: IngressBackend | undefined,
): string | undefined {
  const serviceRef = backend?.service
  // With the port name `use-annotation`, the AWS controller takes the backend from an annotation.
  if (serviceRef?.name === undefined || serviceRef.port?.name === 'use-annotation') return undefined
  const service = snapshot.services.get(serviceRef.name, namespace)
  if (service === undefined) return `there is no Service ${serviceRef.name} in namespace ${namespace}`
  const { name, number } = serviceRef.port ?? {}
  if (name === undefined && number === undefined) return `the backend specifies no port for Service ${serviceRef.name}`
  // For an ExternalName Service, a port number that the Service does not list is used as it is (ingress-nginx
  // externalNamePorts).
  if (service.spec?.type === 'ExternalName' && number !== undefined) return undefined
  // Other controllers match a port by name or number. ingress-nginx (`findServicePort`) also accepts its `targetPort`.
  const hasPort = otherControllerSnapshots.has(snapshot)
    ? service.spec?.ports?.some((port) => (name ? port.name === name : port.port === number))
    : findServicePort(service, String(name || number)) !== undefined
  if (hasPort) return undefined
  return `Service ${serviceRef.name} has no port ${name || number}`
}
