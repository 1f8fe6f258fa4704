// One set of requests for both sides of a diff: each path with its near misses, each condition met and unmet, on each
// host and port that either side serves.

import { groupBy } from '@kubewire/kube-model'
import { anyHostname, coveringHostnames, type ResolvedMatch, type ValueMatch } from '@kubewire/kube-model/gateway'
import { type Backend, backendsByName, type Model, type SimulatedRequest } from '@kubewire/nginx-gen'
import { servedRules } from '../../input/gateway-input.ts'
import { regexExample } from '../../layers/regex-example.ts'

/** What a rule matches. */
interface Sample {
  readonly hostname: string
  readonly scheme: 'http' | 'https'
  readonly port: number
  readonly paths: readonly string[]
  readonly conditions: readonly Conditions[]
}

type Conditions = Pick<SimulatedRequest, 'method' | 'headers'> & { readonly query?: string }

/** The requests by host; for each rule the plainest comes first. */
export function* sampleRequests(
  models: readonly Model[],
): Generator<readonly [hostname: string, requests: readonly SimulatedRequest[]]> {
  const samples = groupBy(
    models.flatMap((model) => [...ingressSamples(model), ...routeSamples(model)]),
    ({ hostname }) => hostname,
  )
  for (const hostname of [...samples.keys()].sort()) {
    const hosts =
      hostname === anyHostname
        ? ['unknown.invalid']
        : [...new Set(['any', 'deep.any'].map((labels) => hostname.replace(/^\*/, labels)))]
    const covering = [...new Set(coveringHostnames(hostname))].flatMap((name) => samples.get(name) ?? [])
    const sockets = new Map(covering.map(({ scheme, port }) => [`${scheme} ${port}`, { scheme, port }]))
    const shapes = covering.flatMap(({ paths, conditions }) => [
      ...paths.map((path) => ({ path })),
      ...conditions.map(({ query = '', ...rest }) => ({ ...rest, path: paths[0] + query })),
    ])
    const misses = covering.flatMap(({ paths: [path = '/'] }) => nearMisses(path)).map((path) => ({ path }))
    const unique = new Map([...shapes, ...misses].map((shape) => [JSON.stringify(shape), shape]))
    yield [
      hostname,
      hosts.flatMap((host) =>
        [...sockets.values()].flatMap((socket) => [...unique.values()].map((shape) => ({ ...socket, host, ...shape }))),
      ),
    ]
  }
}

function nearMisses(path: string): readonly string[] {
  const bare = path.replace(/\/$/, '')
  return ['/', `${bare}/`, `${bare}/below?a=1`, ...(bare === '' ? [] : [bare, `${bare}x`, bare.toUpperCase()])]
}

function pathsOf(path: string, isRegex: boolean): readonly string[] {
  const texts = isRegex ? [0, 1, 2, 3].map((choice) => regexExample(path, choice)) : [path]
  return texts.map(
    (text) => new URL(`http://host${text.replace(/^\/?/, '/').replaceAll(/[%?#]/g, encodeURIComponent)}`).pathname,
  )
}

function corsConditions(cors: unknown): readonly Conditions[] {
  if (cors === undefined) return []
  const origins = JSON.stringify(cors).match(/https?:\/\/[\w.*:-]+/g) ?? []
  return [...origins.map((one) => one.replace('*', 'any')), 'https://unknown.invalid'].flatMap((origin) => [
    { headers: { origin } },
    { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'GET' } },
  ])
}

function ingressSamples(model: Model): readonly Sample[] {
  const backends = backendsByName(model)
  const on = (host: string, paths: readonly string[], conditions: readonly Conditions[]): readonly Sample[] => {
    const sample: Sample = { hostname: host === '_' ? anyHostname : host, scheme: 'http', port: 80, paths, conditions }
    return host !== '_' && Object.hasOwn(model.tls.hosts, host)
      ? [{ ...sample, scheme: 'https', port: 443 }, sample]
      : [sample]
  }
  const ofServers = model.servers.flatMap(({ host, aliases, locations, snippet = '' }) =>
    [host, ...aliases.filter((one) => !one.startsWith('~'))].flatMap((name) => [
      ...locations
        .filter(({ route }) => route.ingress !== undefined)
        .flatMap(({ route, features }) =>
          on(name, pathsOf(route.rulePath, route.match === 'regex'), [
            ...canaryConditions(backends.get(backends.get(route.backend)?.alternatives[0] ?? '')),
            ...corsConditions(features['cors']),
          ]),
        ),
      ...[...snippet.matchAll(/\blocation\s+([=^~*]*)\s*"?([^\s"{]+)/g)].flatMap(([, modifier = '', path = '']) =>
        on(name, pathsOf(path, modifier.startsWith('~')), []),
      ),
    ]),
  )
  return [...ofServers, ...model.wwwRedirects.flatMap(({ from }) => on(from, ['/'], []))]
}

function canaryConditions(backend: Backend | undefined): readonly Conditions[] {
  const { header, headerValue, headerPattern, cookie } = backend?.canary ?? {}
  const value = headerValue ?? (headerPattern && regexExample(headerPattern))
  return ['always', 'never'].flatMap((word) => [
    ...(header === undefined ? [] : [{ headers: { [header.toLowerCase()]: value ?? word } }]),
    ...(cookie === undefined ? [] : [{ headers: { cookie: `${cookie}=${word}` } }]),
  ])
}

function routeSamples(model: Model): readonly Sample[] {
  return servedRules(model).map(({ listener: { object }, hostname, match, target }) => ({
    hostname,
    scheme: object.protocol === 'HTTPS' ? 'https' : 'http',
    port: object.port,
    paths: pathsOf(
      match.pathSuffix === undefined ? match.path : `/any.Service${match.pathSuffix}`,
      match.pathType === 'RegularExpression',
    ),
    conditions: [...matchConditions(match), ...corsConditions(target.filters.cors)],
  }))
}

function matchConditions({ method, headers, queryParams }: ResolvedMatch): readonly Conditions[] {
  const examples = (matches: readonly ValueMatch[]): Record<string, string> =>
    Object.fromEntries(
      matches.map(({ type, name, value }) => [name, type === 'RegularExpression' ? regexExample(value) : value]),
    )
  const met = {
    ...(headers.length > 0 ? { headers: examples(headers) } : {}),
    query: queryParams.length > 0 ? `?${new URLSearchParams(examples(queryParams))}` : '',
  }
  return method === undefined ? [met] : [method, 'POST', 'DELETE'].map((one) => ({ ...met, method: one }))
}
