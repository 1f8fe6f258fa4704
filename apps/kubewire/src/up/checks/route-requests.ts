// Chooses a request that exercises one match of an HTTPRoute rule in the demo cluster.

import { printRef } from '@kubewire/kube-model'
import {
  compareMatches,
  coversHostname,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  servedHostnames,
  type ValueMatch,
} from '@kubewire/kube-model/gateway'

export interface RouteRequest {
  readonly url: URL
  readonly method: string
  readonly headers: readonly ValueMatch[]
}

/** One match of a rule, for one host name of one listener. */
export interface ServedMatch {
  readonly listener: ResolvedListener
  readonly route: ResolvedRoute
  readonly hostname: string
  readonly ruleIndex: number
  readonly match: ResolvedMatch
}

/** Lists the matches of a listener. Of two with equal precedence, the earlier takes the request. */
export function servedMatchesOf(listener: ResolvedListener): readonly ServedMatch[] {
  return listener.routes.flatMap((route) =>
    servedHostnames(route.hostnames, listener.hostname).flatMap((hostname) =>
      route.rules.flatMap(({ index: ruleIndex, matches }) =>
        matches.map((match) => ({ listener, route, hostname, ruleIndex, match })),
      ),
    ),
  )
}

/** Returns a request that no other rule of `all` takes, or the reason why none was found. */
export function chooseRequest(served: ServedMatch, all: readonly ServedMatch[]): RouteRequest | string {
  const { listener, hostname, match } = served
  const { protocol, port } = listener.object
  if (listener.fault !== undefined) return `its listener is not served: ${listener.fault.message}`
  if (port !== (protocol === 'HTTPS' ? 443 : 80)) return `the demo does not publish ${protocol} on port ${port}`
  if (listener.clientValidation !== undefined) return 'its listener verifies client certificates'
  if ([{ type: match.pathType }, ...match.headers, ...match.queryParams].some(isRegex))
    return 'it matches a regular expression'
  const host = hostname === '*' ? 'any.example.org' : hostname.replace('*', 'any')
  // A path below the prefix also shows whether a rewrite keeps the rest.
  const path = match.pathType === 'Exact' ? match.path : `${match.path.replace(/\/$/, '')}/x`
  const url = new URL(`${protocol}://${host}${path}`)
  url.search = match.queryParams.map(({ name, value }) => [name, value].map(encodeURIComponent).join('=')).join('&')
  const request = { url, method: match.method ?? 'GET', headers: match.headers }
  const rival = all.find((other) => mayMatch(other, request) && takesPrecedence(other, served, all))
  return rival ? `${printRef(rival.route.ref)} spec.rules[${rival.ruleIndex}] may take its requests` : request
}

const isRegex = ({ type }: { readonly type?: string }): boolean => type === 'RegularExpression'

function mayMatch({ hostname, match }: ServedMatch, { url, method, headers }: RouteRequest): boolean {
  const accepts = (wanted: ValueMatch, value: string | undefined): boolean =>
    value !== undefined && (isRegex(wanted) || wanted.value === value)
  const headerOf = (name: string): string | undefined =>
    headers.find((header) => header.name.toLowerCase() === name.toLowerCase())?.value
  return (
    coversHostname(hostname, url.hostname) &&
    mayMatchPath(match, url.pathname) &&
    (match.method ?? method) === method &&
    match.headers.every((one) => accepts(one, headerOf(one.name))) &&
    match.queryParams.every((one) => accepts(one, url.searchParams.get(one.name) ?? undefined))
  )
}

function mayMatchPath({ pathType, path }: ResolvedMatch, requestPath: string): boolean {
  if (pathType === 'Exact') return path === requestPath
  if (pathType === 'PathPrefix') return `${requestPath}/`.startsWith(`${path.replace(/\/$/, '')}/`)
  // Only the literal start of a regular expression is compared.
  const [, literalStart = ''] = /^\^?([\w/-]*)(?![?*{])/.exec(path) ?? []
  return path.includes('|') || requestPath.startsWith(literalStart)
}

function takesPrecedence(other: ServedMatch, served: ServedMatch, all: readonly ServedMatch[]): boolean {
  if (other.listener.object.port !== served.listener.object.port) return false
  if (other.route === served.route && other.ruleIndex === served.ruleIndex) return false
  if (other.hostname !== served.hostname) return coversHostname(served.hostname, other.hostname)
  return (compareMatches(other.match, served.match) || all.indexOf(other) - all.indexOf(served)) < 0
}
