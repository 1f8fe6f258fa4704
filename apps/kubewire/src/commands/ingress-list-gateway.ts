// Builds the rows of `kubewire ingress list` for Gateway API routes, from the ingress controller's `Model`: the routes
// and backends that it derives from the objects. ingress-list.ts builds the rows of Ingresses, and prints both kinds.

import { servedRules } from '@kubewire/analysis/internal'
import { keyOf, printRef } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'

/** One row of the table, or one item of the JSON output. */
export interface Row {
  /** The Ingress or Gateway API route that defines the row, or `-`. */
  readonly ingress: string
  readonly host: string
  readonly path: string
  /** How requests are matched, such as `prefix`, `regex`, `canary 10%` or `TCP port 5432`. */
  readonly match: string
  readonly tls: string
  /** The Service port as `NAMESPACE/NAME:PORT`, or else `redirect`, `denied` or `-`. */
  readonly backend: string
  readonly endpoints: number
}

const pathTypeNames = { Exact: 'exact', PathPrefix: 'prefix', RegularExpression: 'regex' }

/** Returns the rows of HTTPRoutes and GRPCRoutes. A rule is `conditional` if it matches on more than host and path. */
export function httpRouteRows(model: Model): readonly Row[] {
  const endpointCounts = new Map(model.backends.map(({ servicePort, endpoints }) => [servicePort, endpoints.length]))
  return servedRules(model).map(({ route, listener, hostname, match, target: { backend, filters } }) => {
    const isConditional = Boolean(match.method) || match.headers.length > 0 || match.queryParams.length > 0
    const withoutBackend = filters.redirect ? 'redirect' : '-'
    return {
      host: hostname,
      path: match.path || '/',
      match: pathTypeNames[match.pathType] + (isConditional ? ', conditional' : ''),
      tls: listener.object.tls?.certificateRefs?.[0]?.name ?? '-',
      backend: backend ? `${keyOf(backend.service)}:${backend.port.port}` : withoutBackend,
      endpoints: (backend && endpointCounts.get(backend.port)) ?? 0,
      ingress: printRef(route),
    }
  })
}

/** Returns the rows of the routes on the TCP, UDP and TLS listeners of Gateways, with one row per backend. */
export function streamRows({ gateway }: Model): readonly Row[] {
  const rows: Row[] = []
  for (const { port, protocol, hosts } of [...(gateway?.streams ?? []), ...(gateway?.passthrough ?? [])])
    for (const { hostname, route, targets, isTerminated } of hosts) {
      if (route === undefined) continue
      const tlsMode = isTerminated ? 'terminate' : 'passthrough'
      for (const { backend } of targets)
        rows.push({
          host: hostname,
          path: '-',
          match: `${protocol} port ${port}`,
          tls: protocol === 'TLS' ? tlsMode : '-',
          backend: backend ? `${backend.service.namespace}/${backend.service.name}:${backend.port}` : '-',
          endpoints: backend?.endpoints?.length ?? 0,
          ingress: printRef(route),
        })
    }
  return rows
}
