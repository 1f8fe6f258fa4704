// Generates the sample HTTP requests that `diff` and `ingress compare` simulate against the two configurations that
// they compare. ingress-samples.ts and route-samples.ts describe what each rule matches (a `RuleSample`), using the
// helpers at the end of this file. `buildHostRequests` expands those samples into requests for each rule's path and
// similar paths, with and without its match conditions, on every host and port.

import { anyHostname, coveringHostnames } from '@kubewire/kube-model/gateway'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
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
export type RequestConditions = Pick<SimulatedRequest, 'method' | 'headers'> & { readonly query?: string }

/** The sample requests for one hostname. Each request is sent to every scheme and port in `sockets`. */
export interface HostRequests {
  readonly hostname: string
  readonly sockets: readonly SchemePort[]
  /** For each rule, the simplest request comes first. */
  readonly requests: readonly SimulatedRequest[]
}

/** HTTP on its default port. */
export const httpSocket: SchemePort = { scheme: 'http', port: 80 }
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
  const samples = Map.groupBy(ruleSamples, ({ hostname }) => hostname)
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
  return hostname === anyHostname ? ['unknown.invalid'] : wildcardExamples(hostname)
}

/** Replaces a wildcard by one label and by two, because it matches one label in an Ingress and several in a route. */
function wildcardExamples(pattern: string): readonly string[] {
  return [...new Set(['any', 'deep.any'].map((labels) => pattern.replace('*', labels)))]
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

/** Returns paths that resemble `path`, to detect changes in how it is matched. */
function nearMissPaths(path: string): readonly string[] {
  const bare = path.replace(/\/$/, '')
  return ['/', `${bare}/`, `${bare}/below?a=1`, ...(bare === '' ? [] : [bare, `${bare}x`, bare.toUpperCase()])]
}

/**
 * Returns the URL-encoded request paths for a rule's path. A regex gives an example for each of its first four
 * alternatives.
 */
export function examplePaths(path: string, isRegex: boolean): readonly string[] {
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
export function corsConditions(cors: unknown): readonly RequestConditions[] {
  if (cors === undefined) return []
  const origins = JSON.stringify(cors).match(/https?:\/\/[\w.*:-]+/g) ?? []
  return [...origins.flatMap(wildcardExamples), unknownOrigin].flatMap((origin) => [
    { headers: { origin } },
    { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'GET' } },
  ])
}
