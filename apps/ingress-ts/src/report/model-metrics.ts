// Derives metric data from the model, which is nginx-gen's representation of all served hosts, paths and backends.
// Walking the whole model is slow, so report.ts does it when metrics are scraped, not on every change.
//
// The model has a `server` for each host of the Ingresses, with its nginx `locations`. A location's `route` names the
// Ingress, path and backend that it comes from. Gateway API routes, such as HTTPRoutes, are under `model.gateway`.

import type { Ingress } from '@kubewire/kube-model'
import type { Certificate, Model } from '@kubewire/nginx-gen'
import type { CertificateDetails, OrphanIngressSeries } from '../metrics/metrics.ts'
import type { SeriesLabels } from '../metrics/series-table.ts'

/** Returns a function that reports whether the path and backend of a request metric series still exist. */
export function createIsSeriesServed(model: Model): (labels: SeriesLabels) => boolean {
  // The served paths of Ingresses and of Gateway API routes, each as `NAMESPACE,NAME,SERVICE,PATH`.
  const paths = new Set<string>()
  for (const { route } of model.servers.flatMap(({ locations }) => locations))
    paths.add([route.ingress?.namespace, route.ingress?.name, route.serviceName, route.rulePath].join())
  for (const { ref, rules } of model.gateway?.resolution.routes ?? [])
    for (const { matches, targets } of rules)
      for (const { path } of matches)
        for (const { backend } of targets)
          paths.add([ref.namespace, ref.name, backend?.service.metadata?.name, path || '/'].join())
  // The `canary` label names a canary backend, `NAMESPACE-SERVICE-PORT`. In the model, a name that two Services
  // would share has the suffix `~NAMESPACE~SERVICE`. The label lacks that suffix, so it is removed here.
  const canaries = new Set(model.backends.filter(({ canary }) => canary).map(({ name }) => name.split('~')[0]))
  return ({ namespace, ingress, service, path, canary }) =>
    paths.has([namespace, ingress, service, path].join()) && (!canary || canaries.has(canary))
}

/** Returns the details of the certificate of each host, for Ingresses and Gateways. */
export function listServedCertificates(model: Model): readonly CertificateDetails[] {
  const byId = new Map(model.tls.certificates.map((item) => [item.id, item] as const))
  // Each element maps hosts to certificate IDs. The first is for the Ingresses, and the others are for Gateway ports.
  const idsByHostMaps = [model.tls.hosts, ...(model.gateway?.ports ?? []).map(({ certificates }) => certificates)]
  return idsByHostMaps
    .flatMap((idsByHost) => Object.entries(idsByHost))
    .flatMap(([host, id]) => {
      const certificate = id === 'default' ? model.tls.defaultCertificate : byId.get(id)
      return certificate === undefined ? [] : certificateDetails(host, certificate)
    })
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

type BackendsByName = ReadonlyMap<string, Model['backends'][number]>

/** Whether any path of one Ingress lacks its Service, and whether any has a Service without endpoints. */
interface OrphanState {
  readonly namespace: string
  readonly ingress: string
  noService: boolean
  noEndpoint: boolean
}

/**
 * Returns two `orphan_ingress` series for each Ingress: whether any path lacks its Service, and whether any lacks
 * endpoints.
 */
export function buildOrphanSeries(model: Model, ingresses: Iterable<Ingress>): readonly OrphanIngressSeries[] {
  const backends = new Map(model.backends.map((backend) => [backend.name, backend] as const))
  const byIngress = new Map<string, OrphanState>()
  for (const { route } of model.servers.flatMap((server) => server.locations)) {
    if (route.ingress === undefined) continue
    const { namespace = '', name } = route.ingress
    const key = `${namespace}/${name}`
    const entry = byIngress.get(key) ?? { namespace, ingress: name, noService: false, noEndpoint: false }
    byIngress.set(key, entry)
    const backend = backends.get(route.backend)
    // A path that names no Service cannot lack one.
    if (backend?.service === undefined && route.serviceName !== '') entry.noService = true
    else if (backend?.endpoints.length === 0) entry.noEndpoint = true
  }
  // Add the Ingresses that have no location of their own, such as canaries, which share that of their main Ingress.
  for (const ingress of ingresses) {
    const { namespace = '', name = '' } = ingress.metadata ?? {}
    const key = `${namespace}/${name}`
    if (!byIngress.has(key)) byIngress.set(key, orphanStateFromSpec(ingress, backends))
  }
  return [...byIngress.values()].flatMap(({ namespace, ingress, noService, noEndpoint }) => [
    { namespace, ingress, type: 'no-service' as const, isOrphan: noService },
    { namespace, ingress, type: 'no-endpoint' as const, isOrphan: noEndpoint },
  ])
}

/** Looks up the backends of an Ingress by their names, `NAMESPACE-SERVICE-PORT`, and ignores those not in the model. */
function orphanStateFromSpec({ metadata, spec }: Ingress, backends: BackendsByName): OrphanState {
  const { namespace = '', name = '' } = metadata ?? {}
  const state: OrphanState = { namespace, ingress: name, noService: false, noEndpoint: false }
  for (const path of (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])) {
    const service = path.backend?.service
    if (!service) continue
    const backend = backends.get(`${namespace}-${service.name}-${service.port?.number ?? service.port?.name}`)
    if (backend === undefined) continue
    if (backend.service === undefined) state.noService = true
    else if (backend.endpoints.length === 0) state.noEndpoint = true
  }
  return state
}
