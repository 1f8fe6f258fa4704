// Derives metric data from the model, which is nginx-gen's representation of all served hosts, paths and backends.
// Walking the whole model is slow, so it is done when the metrics are refreshed, not on every change.
//
// The model has a `server` for each host of the Ingresses, with its nginx `locations`. A location's `route` names the
// Ingress, path and backend that it comes from. Gateway API routes, such as HTTPRoutes, are under `model.gateway`.

import type { Certificate, Model } from '@kubewire/nginx-gen'
import { fakeIssuer } from '../certificates/fake-certificate.ts'
import type { CertificateDetails, CertificateLabels } from '../metrics/metrics.ts'
import type { SeriesLabels } from '../metrics/series-table.ts'

/** Returns a function that reports whether the path and backend of a request metric series still exist. */
export function createIsSeriesServed(model: Model): (labels: SeriesLabels) => boolean {
  // The served paths of Ingresses and of Gateway API routes, each as `NAMESPACE,NAME,SERVICE,PATH`.
  const paths = new Set<string>()
  for (const { route } of model.servers.flatMap(({ locations }) => locations))
    paths.add([route.ingress?.namespace, route.ingress?.name, route.serviceName, route.rulePath].join())
  addGatewayPaths(paths, model)
  // The `canary` label names a canary backend, `NAMESPACE-SERVICE-PORT`. In the model, a name that two Services
  // would share has the suffix `~NAMESPACE~SERVICE`. The label lacks that suffix, so it is removed here.
  const canaries = new Set(model.backends.filter(({ canary }) => canary).map(({ name }) => name.split('~')[0]))
  return ({ namespace, ingress, service, path, canary }) =>
    paths.has([namespace, ingress, service, path].join()) && (!canary || canaries.has(canary))
}

/** Adds `NAMESPACE,NAME,SERVICE,PATH` for each combination of a match and a backend in a Gateway API route's rules. */
function addGatewayPaths(paths: Set<string>, model: Model): void {
  for (const { ref, rules } of model.gateway?.resolution.routes ?? [])
    for (const { matches, targets } of rules)
      for (const { path } of matches)
        for (const { backend } of targets)
          paths.add([ref.namespace, ref.name, backend?.service.metadata?.name, path || '/'].join())
}

/** Returns the details of the certificate of each host, for Ingresses and Gateways. */
export function listServedCertificates(model: Model): readonly CertificateDetails[] {
  const byId = new Map(model.tls.certificates.map((item) => [item.id, item] as const))
  return listCertificateIds(model).flatMap(([host, id]) => {
    const certificate = id === 'default' ? model.tls.defaultCertificate : byId.get(id)
    return certificate === undefined ? [] : certificateDetails(host, certificate)
  })
}

/** Returns the details for each host that gets the controller's self-signed certificate, for lack of another default. */
export function listFakeCertificates(model: Model): readonly CertificateLabels[] {
  if (model.tls.defaultCertificate !== undefined) return []
  const unknown = { namespace: '', secretName: '', identifier: '', serialNumber: '', publicKeyAlgorithm: '' }
  const fake = { ...unknown, issuerCommonName: fakeIssuer.commonName, issuerOrganization: fakeIssuer.organization }
  return listCertificateIds(model).flatMap(([host, id]) => (id === 'default' ? { ...fake, host } : []))
}

function listCertificateIds(model: Model): readonly (readonly [host: string, id: string])[] {
  // Each element maps hosts to certificate IDs. The first is for the Ingresses, and the others are for Gateway ports.
  const idsByHostMaps = [model.tls.hosts, ...(model.gateway?.ports ?? []).map(({ certificates }) => certificates)]
  const ofTlsListeners = (model.gateway?.streams ?? [])
    .flatMap(({ termination }) => Object.entries(termination?.certificates ?? {}))
    .flatMap(([host, ids]) => ids.map((id) => [host, id] as const))
  return [...idsByHostMaps.flatMap((idsByHost) => Object.entries(idsByHost)), ...ofTlsListeners]
}

/** Extracts the metric labels and the expiry time from one host's certificate. `facts` are its parsed X.509 fields. */
export function certificateDetails(host: string, { facts: parsed, secret }: Certificate): CertificateDetails {
  const { issuerCommonName, issuerOrganization, serialNumber, publicKeyAlgorithm, notAfterMs } = parsed
  return {
    host,
    namespace: secret.namespace ?? '',
    secretName: secret.name,
    // COMPAT: the leading dash is part of the label's value in ingress-nginx.
    identifier: `-${serialNumber}`,
    issuerCommonName,
    issuerOrganization,
    serialNumber,
    publicKeyAlgorithm,
    notAfterMs,
  }
}
