// Finds the Ingress route for a request in the routing table, which stores each host's paths as data instead of as
// `location` blocks. In nginx, the Lua router (lua/kubewire/route.lua) does this. This file is a TypeScript copy of it,
// for simulating requests without nginx. It follows nginx's rules for server names and locations.
// simulate/match-location.ts implements the same location rules for a configuration tree.

import { compilePattern } from '../../../language/values/pattern.ts'
import { catchAllHost } from '../../../read/model/server.ts'
import { candidateRoutes, type RouteCandidate } from './path-index.ts'
import type { HostEntry, HostRoutes, RouteEntry } from './route.ts'
import { fillTemplate, type TemplatePart } from './template.ts'

/** Returns the routing table's entry for a host name, or `undefined` if there is none. */
export type RouteLookup = (host: string) => HostEntry | undefined

/**
 * The router's decision for a request: redirect it, pass it to a settings class, or no match.
 */
export type RouteMatch =
  | { readonly kind: 'redirect'; readonly status: number; readonly location: string }
  | {
      readonly kind: 'class'
      readonly class: string
      /** The nginx variables that the router sets, by name. */
      readonly set: { readonly [name: string]: string }
    }
  | { readonly kind: 'none' }

/** The parts of a request that the router reads. */
export interface RoutedRequest {
  /** The host in lower case, without a port. */
  readonly host: string
  /** The path, decoded and normalized as in nginx's `$uri`. */
  readonly uri: string
  readonly args: string
  readonly bodyBytes?: number
  /** Returns the value of an nginx variable for this request. */
  readonly variable: (name: string) => string
}

/**
 * Returns the router's decision for a request. The host is looked up by its exact name, then as a wildcard, then as the
 * catch-all host.
 */
export function matchRoute(lookup: RouteLookup, request: RoutedRequest): RouteMatch {
  const entry = findHostEntry(lookup, request.host)
  if (entry === undefined) return { kind: 'none' }
  // `moved` is a host that only redirects to its name with or without `www.`.
  if (entry.kind === 'moved') return redirectTo(entry.status, entry.target, request)
  const pathRedirect = entry.redirects.find(({ path }) => path === request.uri)
  if (pathRedirect !== undefined) return redirectTo(pathRedirect.status, pathRedirect.target, request)
  const [candidate] = candidateRoutes(entry, request.uri)
  if (candidate === undefined) return { kind: 'none' }
  return { kind: 'class', class: candidate.route.class, set: computeRouteVariables(entry, candidate, request) }
}

/** Returns the entry that serves a host. For an `alias` entry, that is the entry of the host that it refers to. */
function findHostEntry(lookup: RouteLookup, host: string): Exclude<HostEntry, { kind: 'alias' }> | undefined {
  const label = /^[\w-]+(?=\.)/.exec(host)?.[0]
  const names = label === undefined ? [host] : [host, `*${host.slice(label.length)}`]
  for (const name of [...names, catchAllHost]) {
    const entry = lookup(name)
    const resolved = entry?.kind === 'alias' ? lookup(entry.of) : entry
    if (resolved !== undefined && resolved.kind !== 'alias') return resolved
  }
  return undefined
}

/** Returns the nginx variables that the router sets for a matched route. */
export function computeRouteVariables(
  entry: Pick<HostRoutes, 'name'>,
  { route, lacksSlash }: RouteCandidate<RouteEntry>,
  request: RoutedRequest,
): { readonly [name: string]: string } {
  const set: { [name: string]: string } = { route_host: entry.name }
  const [label = ''] = request.host.split('.', 1)
  // For a wildcard host, `$subdomain` is the label that `*` matched.
  if (entry.name === `*${request.host.slice(label.length)}`) set['subdomain'] = label
  // `route.set` is a flat list of alternating names and values.
  for (let i = 0; i < route.set.length; i += 2) set[route.set[i] ?? ''] = route.set[i + 1] ?? ''
  // `route.data` is the key of a separate table entry with the route's source ranges, CORS origins and timeouts.
  if (route.data !== undefined) set['route_data'] = route.data
  const groups = route.pattern === undefined ? null : compilePattern(route.pattern, false)?.exec(request.uri)
  const variable = (name: string): string => set[name] ?? request.variable(name)
  // `route.fill` lists the variables whose values are templates. A template can refer to other variables, or to the
  // capture groups of the route's regex (`groups`).
  for (const { variable: name, parts } of route.fill ?? []) {
    set[name] = fillTemplate(parts, variable, (number) => groups?.[number] ?? '')
  }
  // `$route_too_large` makes the location answer 413.
  if (route.maxBody !== undefined && (request.bodyBytes ?? 0) > route.maxBody) set['route_too_large'] = '1'
  const query = request.args === '' ? '' : `?${request.args}`
  // If the request is for `/app` and the route is `/app/`, `$route_slash` makes the location redirect to the latter.
  if (lacksSlash) set['route_slash'] = `${route.slash}${query}`
  return set
}

function redirectTo(status: number, target: readonly TemplatePart[], { variable }: RoutedRequest): RouteMatch {
  // No regex has matched here, so a reference to a capture group is empty.
  return { kind: 'redirect', status, location: fillTemplate(target, variable, () => '') }
}
