// Computes the `orphan_ingress` metric for cluster-metrics.ts. An Ingress is an orphan if one of its paths names a
// Service that does not exist, or that has no endpoints.
//
// The input is the model, nginx-gen's representation of what is served. It has a `server` for each host, with its nginx
// `locations`. A location's `route` names the Ingress, path and backend that it comes from.

import type { Ingress } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { OrphanIngressSeries } from '../metrics/metrics.ts'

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
