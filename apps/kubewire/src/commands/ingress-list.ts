// `kubewire ingress list` prints every host and path with its backend, like `kubectl ingress-nginx ingresses`. It also
// lists canaries, www redirects and Gateway API routes. The rows come from the ingress controller's `Model`: the nginx
// servers, backends and certificates that it derives from the objects.

import { printRef } from '@kubewire/kube-model'
import type { Backend, Location, Model, Server } from '@kubewire/nginx-gen'
import { backendsByName, defaultBackendName } from '@kubewire/nginx-gen/internal'
import type { CliCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { printTable } from '../output/print-table.ts'
import { httpRouteRows, type Row, streamRows } from './ingress-list-gateway.ts'
import { defineIngressModelCommand } from './ingress-model-command.ts'

export const command: CliCommand = defineIngressModelCommand({
  usage: '[HOST] -f FILE [flags]',
  takesArguments: true,
  flags: {},
  printText: (model, host) =>
    printTable(
      ['host', 'path', 'match', 'tls', 'backend', 'endpoints', 'ingress'],
      buildRows(model, host).map((row) => [
        row.host,
        row.path,
        row.match,
        row.tls,
        row.backend,
        String(row.endpoints),
        row.ingress,
      ]),
    ),
  emptyMessage: 'no Ingress is handled by this controller',
  toJson: buildRows,
})

function buildRows(model: Model, wantedHost: string | undefined): readonly Row[] {
  const rows = [
    ...model.servers.flatMap((server) => ingressRows(model, server)),
    ...redirectRows(model),
    ...httpRouteRows(model),
    ...streamRows(model),
  ]
  const chosen = wantedHost === undefined ? rows : rows.filter(({ host }) => host === wantedHost)
  if (chosen.length > 0 || wantedHost === undefined) return chosen
  const hosts = [...new Set(rows.map(({ host }) => host))]
  throw new UsageError(`expected one of ${hosts.join(', ')}, found ${JSON.stringify(wantedHost)}`)
}

/** Returns the rows of the Ingress paths of one host, followed by one row for each of its server aliases. */
function ingressRows(model: Model, { host, aliases, locations, usesRegex }: Server): readonly Row[] {
  const rows = onePerRulePath(locations).flatMap(({ route, isDefaultBackend, denied }): Row[] => {
    const backend = backendsByName(model).get(route.backend)
    // Skip the controller's built-in 404 backend, which no Ingress declares. An Ingress's own default backend is
    // listed.
    if (route.ingress === undefined || (isDefaultBackend && route.backend === defaultBackendName)) return []
    const row = { host, path: route.rulePath, tls: tlsColumn(model, host) }
    const pathMatch = usesRegex ? 'regex' : route.pathType.toLowerCase()
    const match = isDefaultBackend ? 'default' : pathMatch
    const ingress = printRef(route.ingress).replace(/^Ingress /, '')
    // `denied` is set if the location fails closed, and returns 503 to every request.
    if (denied !== undefined) return [{ ...row, match, backend: 'denied', endpoints: 0, ingress }]
    const servicePort = `${route.ingress.namespace}/${route.serviceName}:${route.servicePort}`
    const main = { ...row, match, backend: servicePort, endpoints: backend?.endpoints.length ?? 0, ingress }
    return [main, ...canaryRows(model, backend, row)]
  })
  // An alias serves the same paths as its host, so it gets a single row that refers to the host.
  const [first] = rows
  const aliasColumns = { path: '-', backend: '-', endpoints: 0, ingress: first?.ingress ?? '-' }
  return [
    ...rows,
    ...aliases.map((alias) => ({ ...aliasColumns, host: alias, match: `as ${host}`, tls: tlsColumn(model, alias) })),
  ]
}

/**
 * Returns one location per path of an Ingress. A Prefix path can generate two nginx locations, of which the last is
 * kept. An Exact path with the same text stays separate.
 */
function onePerRulePath(locations: readonly Location[]): readonly Location[] {
  const byRulePath = new Map(
    locations.map((location) => [`${location.route.pathType} ${location.route.rulePath}`, location]),
  )
  return [...byRulePath.values()]
}

/**
 * Returns the row of a backend's canary, if it has one. `alternatives` names its canaries, and only the first is used.
 */
function canaryRows(model: Model, main: Backend | undefined, row: Pick<Row, 'host' | 'path' | 'tls'>): readonly Row[] {
  const canaryBackend = backendsByName(model).get(main?.alternatives[0] ?? '')
  if (canaryBackend?.canary === undefined || canaryBackend.service === undefined) return []
  const { header, cookie, weight, weightTotal } = canaryBackend.canary
  // The `match` column reads like `canary 10% X-Beta`. A weight of 0 is omitted if a header or cookie is shown.
  const selectors = [header, cookie].filter((name) => name !== undefined).join(', ')
  const share = weight > 0 || selectors === '' ? `${Math.round((100 * weight) / weightTotal)}%` : ''
  const servicePort = `${canaryBackend.service.namespace}/${canaryBackend.service.name}:${canaryBackend.port}`
  const match = ['canary', share, selectors].filter((part) => part !== '').join(' ')
  return [{ ...row, match, backend: servicePort, endpoints: canaryBackend.endpoints.length, ingress: '-' }]
}

function redirectRows(model: Model): readonly Row[] {
  return model.wwwRedirects.map(({ from, to }) => ({
    host: from,
    path: '-',
    match: `redirects to ${to}`,
    tls: tlsColumn(model, from),
    backend: '-',
    endpoints: 0,
    ingress: '-',
  }))
}

/**
 * Returns the `tls` column: the Secret's name, `default` for the default certificate, or `-` for a host without TLS.
 */
function tlsColumn({ tls }: Model, host: string): string {
  const id = Object.hasOwn(tls.hosts, host) ? tls.hosts[host] : undefined
  if (id === undefined) return '-'
  const certificate = tls.certificates.find((candidate) => candidate.id === id)
  return certificate === undefined ? 'default' : certificate.secret.name
}
