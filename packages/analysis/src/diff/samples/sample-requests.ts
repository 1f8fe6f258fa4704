// Generates the sample HTTP requests that `diff` and `ingress compare` simulate against the two configurations that
// they compare. They cover each rule's path and similar paths, with and without its match conditions, on every host and
// port that either configuration serves.

import { groupBy, type Ingress } from '@kubewire/kube-model'
import { anyHostname, coveringHostnames, type ResolvedMatch, type ValueMatch } from '@kubewire/kube-model/gateway'
import { type Backend, backendsByName, type Model, type Server, type SimulatedRequest } from '@kubewire/nginx-gen'
import { listIngressPathRules } from '../../engine/ingress-rules.ts'
import type { ServedRule } from '../../input/gateway-input.ts'
import { regexExample } from '../../layers/regex-example.ts'
import { uniqueByJsonKey } from './clients.ts'

/** The host, ports, paths and conditions that one rule matches. */
export interface RuleSample {
  readonly hostname: string
  readonly sockets: readonly SchemePort[]
  readonly paths: readonly string[]
  readonly conditions: readonly RequestConditions[]
  /** True for an Exact match of a route, which shadows other rules for that path. */
  readonly isExact?: boolean
}

/** The scheme and port to which a request is sent. */
export interface SchemePort {
  readonly scheme: 'http' | 'https'
  readonly port: number
}

/** The parts of a request other than its host and path. `query` includes the leading `?`. */
type RequestConditions = Pick<SimulatedRequest, 'method' | 'headers'> & { readonly query?: string }

/** The sample requests for one hostname. Each request is sent to every scheme and port in `sockets`. */
export interface HostRequests {
  readonly hostname: string
  readonly sockets: readonly SchemePort[]
  /** For each rule, the simplest request comes first. */
  readonly requests: readonly SimulatedRequest[]
}

const httpSocket: SchemePort = { scheme: 'http', port: 80 }
/** HTTPS on its default port. */
export const httpsSocket: SchemePort = { scheme: 'https', port: 443 }

/**
 * Expands the samples into requests, for each hostname that `isWanted` accepts. A hostname also gets the samples of the
 * wildcards that cover it.
 */
export function buildHostRequests(
  ruleSamples: readonly RuleSample[],
  isWanted: (hostname: string) => boolean = () => true,
): readonly HostRequests[] {
  const samples = groupBy(ruleSamples, ({ hostname }) => hostname)
  return [...samples.keys()]
    .filter(isWanted)
    .sort()
    .map((hostname) => {
      const covering = [...new Set(coveringHostnames(hostname))].flatMap((name) => samples.get(name) ?? [])
      const requests = distinctRequests(covering)
      const sockets = covering.flatMap((sample) => sample.sockets)
      return {
        hostname,
        sockets: uniqueByJsonKey(sockets, (socket) => socket),
        requests: exampleHosts(hostname).flatMap((host) => requests.map((request) => ({ host, ...request }))),
      }
    })
}

/** Returns the values of the Host header to send for a hostname, which may be a wildcard. */
function exampleHosts(hostname: string): readonly string[] {
  if (hostname === anyHostname) return ['unknown.invalid']
  // A wildcard is sampled with one label and with two, because it matches one label in an Ingress and several in a
  // route.
  return [...new Set(['any', 'deep.any'].map((labels) => hostname.replace(/^\*/, labels)))]
}

/**
 * Returns the requests for one host, without duplicates. Each sample gives a plain request for each of its paths, and a
 * request to its first path for each of its conditions. Requests for similar paths (`nearMissPaths`) come last.
 */
function distinctRequests(samples: readonly RuleSample[]): readonly Omit<SimulatedRequest, 'host'>[] {
  const exactPaths = new Set(samples.flatMap(({ paths, isExact }) => (isExact ? paths : [])))
  const matchingRequests = samples.flatMap(({ paths, conditions, isExact }) => {
    const [first = '/'] = paths
    // If an Exact match shadows the rule's own path, its conditions are also tested on a path below it.
    const conditionPaths = exactPaths.has(first) && !isExact ? [first, first.replace(/\/?$/, '/below')] : [first]
    return [
      ...paths.map((path) => ({ path })),
      ...conditionPaths.flatMap((path) =>
        conditions.map(({ query = '', ...rest }) => ({ ...rest, path: path + query })),
      ),
    ]
  })
  const nearMissRequests = samples.flatMap(({ paths: [path = '/'] }) => nearMissPaths(path)).map((path) => ({ path }))
  return uniqueByJsonKey([...matchingRequests, ...nearMissRequests], (request) => request)
}

/**
 * Returns the sample for an Ingress path. A controller serves an Ingress over both schemes, so both are included, with
 * HTTPS first if the Ingress has TLS.
 */
export function ingressPathSample(host: string, path: string, isRegex: boolean, hasTls: boolean): RuleSample {
  const sockets = hasTls ? [httpsSocket, httpSocket] : [httpSocket, httpsSocket]
  return { hostname: sampleHostnameOf(host), sockets, paths: examplePaths(path, isRegex), conditions: [] }
}

/**
 * Converts an nginx server name to the hostname of its samples. A regex or trailing wildcard is replaced by an example
 * that matches it. The empty name and `_`, the default server, become `anyHostname` (`*`).
 */
export function sampleHostnameOf(name: string): string {
  if (name === '' || name === '_') return anyHostname
  return name.startsWith('~') ? regexExample(name.slice(1)).toLowerCase() : name.replace(/\.\*$/, '.any')
}

/** Returns samples for the rules of an Ingress from its spec alone, regardless of which controller serves it. */
export function samplesFromSpec(ingress: Ingress): readonly RuleSample[] {
  const hasTls = (ingress.spec?.tls ?? []).length > 0
  return listIngressPathRules([ingress]).map(({ host, path }) => {
    // The controller is unknown, so any path with regex syntax is treated as a regex.
    const isRegex = /[\^$*+?([|\\]/.test(path)
    const withoutTrailingStar = path.replace(/\/\*$/, '/') || '/'
    return ingressPathSample(host, withoutTrailingStar, isRegex, hasTls)
  })
}

/** Returns paths that resemble `path`, to detect changes in how it is matched. */
function nearMissPaths(path: string): readonly string[] {
  const bare = path.replace(/\/$/, '')
  return ['/', `${bare}/`, `${bare}/below?a=1`, ...(bare === '' ? [] : [bare, `${bare}x`, bare.toUpperCase()])]
}

/**
 * Returns the URL-encoded request paths for a rule's path. A regex gives an example for each of its first four
 * alternatives.
 */
function examplePaths(path: string, isRegex: boolean): readonly string[] {
  const texts = isRegex ? [0, 1, 2, 3].map((choice) => regexExample(path, choice)) : [path]
  return texts.map((text) => {
    const escaped = text.replace(/^\/?/, '/').replaceAll(/[%?#]/g, encodeURIComponent)
    return new URL(`http://host${escaped}`).pathname
  })
}

/** A CORS origin that no rule lists. */
export const unknownOrigin = 'https://unknown.invalid'

/**
 * Returns a request and a preflight from each origin in a CORS setting, and from an unknown one. Ingresses and routes
 * store the setting in different forms, so the origins are read from its JSON text.
 */
function corsConditions(cors: unknown): readonly RequestConditions[] {
  if (cors === undefined) return []
  const origins = JSON.stringify(cors).match(/https?:\/\/[\w.*:-]+/g) ?? []
  return [...origins.map((one) => one.replace('*', 'any')), unknownOrigin].flatMap((origin) => [
    { headers: { origin } },
    { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'GET' } },
  ])
}

/**
 * Returns samples for the locations of the servers that `isWanted` accepts, covering their aliases, canaries and CORS
 * origins, and for the www redirects.
 */
export function serverSamples(model: Model, isWanted: (server: Server) => boolean = () => true): readonly RuleSample[] {
  const backends = backendsByName(model)
  // `alternatives` lists a backend's canaries, of which nginx uses only the first.
  const canaryOf = (name: string): Backend | undefined => backends.get(backends.get(name)?.alternatives[0] ?? '')
  const sampleOn = (host: string, { path, isRegex }: LocationPath): RuleSample =>
    ingressPathSample(host, path, isRegex, host !== '_' && Object.hasOwn(model.tls.hosts, host))
  const samples: RuleSample[] = []
  for (const { host, aliases, locations, snippet = '' } of model.servers.filter(isWanted))
    for (const name of [host, ...aliases]) {
      for (const { route, features } of locations) {
        // Here `route` describes an nginx location, not a Gateway API route. Only Ingress rules are sampled.
        if (route.ingress === undefined) continue
        const conditions = [...canaryConditions(canaryOf(route.backend)), ...corsConditions(features['cors'])]
        samples.push({ ...sampleOn(name, { path: route.rulePath, isRegex: route.match === 'regex' }), conditions })
      }
      for (const location of locationsInSnippet(snippet)) samples.push(sampleOn(name, location))
    }
  return [...samples, ...model.wwwRedirects.map(({ from }) => sampleOn(from, { path: '/', isRegex: false }))]
}

interface LocationPath {
  readonly path: string
  readonly isRegex: boolean
}

/** Finds the `location [MODIFIER] PATH` blocks that a server snippet defines. */
function locationsInSnippet(snippet: string): readonly LocationPath[] {
  const matches = [...snippet.matchAll(/\blocation\s+([=^~*]*)\s*"?([^\s"{]+)/g)]
  return matches.map(([, modifier = '', path = '']) => ({ path, isRegex: modifier.startsWith('~') }))
}

/** Returns the headers and cookies that select or bypass a canary backend. */
function canaryConditions(backend: Backend | undefined): readonly RequestConditions[] {
  const { header, headerValue, headerPattern, cookie } = backend?.canary ?? {}
  const value = headerValue ?? (headerPattern && regexExample(headerPattern))
  return ['always', 'never'].flatMap((keyword) => [
    ...(header === undefined ? [] : [{ headers: { [header.toLowerCase()]: value ?? keyword } }]),
    ...(cookie === undefined ? [] : [{ headers: { cookie: `${cookie}=${keyword}` } }]),
  ])
}

/** Returns a sample for each match of a Gateway API route, on the port of its listener. */
export function routeSamples(rules: readonly ServedRule[]): readonly RuleSample[] {
  return rules.map(({ route, listener: { object }, hostname, match, target }) => ({
    hostname,
    sockets: [{ scheme: object.protocol === 'HTTPS' ? 'https' : 'http', port: object.port }],
    // `pathSuffix` comes from a gRPC match that names a method but no service.
    paths: examplePaths(
      match.pathSuffix === undefined ? match.path : `/any.Service${match.pathSuffix}`,
      match.pathType === 'RegularExpression',
    ),
    isExact: match.pathType === 'Exact',
    conditions: [
      ...matchConditions(match),
      ...(route.kind === 'GRPCRoute' ? matchConditions(match).map(asGrpcCall) : []),
      ...corsConditions(target.filters.cors),
    ],
  }))
}

function asGrpcCall(conditions: RequestConditions): RequestConditions {
  return { ...conditions, method: 'POST', headers: { 'content-type': 'application/grpc', ...conditions.headers } }
}

function matchConditions({ method, headers, queryParams }: ResolvedMatch): readonly RequestConditions[] {
  const examples = (matches: readonly ValueMatch[]): Record<string, string> =>
    Object.fromEntries(
      matches.map(({ type, name, value }) => [name, type === 'RegularExpression' ? regexExample(value) : value]),
    )
  const matchingConditions = {
    ...(headers.length > 0 ? { headers: examples(headers) } : {}),
    query: queryParams.length > 0 ? `?${new URLSearchParams(examples(queryParams))}` : '',
  }
  // POST and DELETE are sent too, so that at least one request has a method that does not match.
  return method === undefined
    ? [matchingConditions]
    : [method, 'POST', 'DELETE'].map((one) => ({ ...matchingConditions, method: one }))
}
