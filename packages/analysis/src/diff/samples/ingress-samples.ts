// Describes the host, paths and headers that each Ingress rule matches, as samples that sample-requests.ts expands into
// requests for `diff` and `ingress compare`. They come from the Ingress as written, or from a `Model`: the nginx
// servers and backends that the controller derives from it.

import type { Ingress } from '@kubewire/kube-model'
import { anyHostname } from '@kubewire/kube-model/gateway'
import type { Backend, Model, Server } from '@kubewire/nginx-gen'
import { backendsByName } from '@kubewire/nginx-gen/internal'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import { regexExample } from '../../layers/regex-example.ts'
import {
  corsConditions,
  examplePaths,
  httpSocket,
  httpsSocket,
  type RequestConditions,
  type RuleSample,
} from './sample-requests.ts'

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
