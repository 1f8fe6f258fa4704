// Describes the host, paths, method, headers and query that each rule of an HTTPRoute or GRPCRoute matches, as samples
// that sample-requests.ts expands into requests for `diff` and `ingress compare`.

import type { ResolvedMatch, ValueMatch } from '@kubewire/kube-model/gateway'
import type { ServedRule } from '../../input/served-routes.ts'
import { regexExample } from '../../layers/regex-example.ts'
import { corsConditions, examplePaths, type RequestConditions, type RuleSample } from './sample-requests.ts'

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

/** Returns the method, headers and query that satisfy a match, and variants with other methods if it names one. */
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
