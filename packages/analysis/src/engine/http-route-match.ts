// Matches a request against the HTTPRoute and GRPCRoute rules of a Gateway's listeners. Used by `explain` and `diff`.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import {
  compareMatches,
  coveringHostnames,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  type ResolvedRule,
} from '@kubewire/kube-model/gateway'
import type { Model } from '@kubewire/nginx-gen'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import type { WebRequest } from './web-request.ts'

/**
 * Returns the rule that receives the request, or `undefined` if none matches. `model` is the nginx configuration of
 * ingress-ts, Kubewire's own controller. If it is given, the request is simulated in it. Otherwise the precedence in
 * the Gateway API specification applies. `isRegex` means that the choice is uncertain, because it depends on a regular
 * expression that was not evaluated.
 */
export function chooseRule(
  listeners: readonly ResolvedListener[],
  request: WebRequest,
  model: Model | undefined,
  gateway: ObjectRef,
): { readonly route: ResolvedRoute; readonly rule: ResolvedRule; readonly isRegex: boolean } | undefined {
  const routes = listeners.flatMap((listener) => listener.routes)
  if (model !== undefined) {
    const trace = simulateGateway(model, request, `${gateway.namespace}/${gateway.name}`)
    const [first] = trace?.rules ?? []
    const route = routes.find(({ ref }) => first !== undefined && printRef(ref) === printRef(first.route))
    return route && first && { route, rule: first.rule, isRegex: trace?.isUncertain === true }
  }
  // Try the hostnames from most to least specific. The first with a matching rule wins.
  for (const name of coveringHostnames(request.host)) {
    const [best] = routes
      .filter(({ hostnames }) => hostnames.includes(name))
      .flatMap((route) =>
        route.rules.flatMap((rule) =>
          rule.matches.filter((match) => mayMatch(match, request)).map((match) => ({ route, rule, match })),
        ),
      )
      .sort((a, b) => compareMatches(a.match, b.match))
    if (best === undefined) continue
    const { pathType, headers, queryParams } = best.match
    const hasRegexValue = [...headers, ...queryParams].some(({ type }) => type === 'RegularExpression')
    return { ...best, isRegex: pathType === 'RegularExpression' || hasRegexValue }
  }
  return undefined
}

/** Reports whether a request path may match. For a regular expression, only its literal prefix is checked. */
function matchesPath(pathType: ResolvedMatch['pathType'], path: string, requestPath: string): boolean {
  if (pathType === 'Exact') return requestPath === path
  // A prefix is stored without its trailing slash. The added slashes keep `/api` from matching `/apis`.
  if (pathType === 'PathPrefix') return `${requestPath}/`.startsWith(`${path}/`)
  // Alternatives may start differently, so an expression that has any counts as matching.
  if (path.includes('|')) return true
  // The literal prefix of `^/apis?/.*` is `/api`, because the `s` is optional.
  const literalPrefix = /^\^?([\w/-]*)(?![?*{])/.exec(path)?.[1] ?? ''
  return requestPath.startsWith(literalPrefix)
}

/**
 * Reports whether a request may satisfy a match. Regular expressions are not run: they count as matching, unless the
 * literal prefix of a path expression rules that out.
 */
function mayMatch(
  { pathType, path, pathSuffix = '', method, headers, queryParams }: ResolvedMatch,
  request: WebRequest,
): boolean {
  const [requestPath = '/', query = ''] = request.path.split('?')
  const requestHeaders = new Map(
    Object.entries(request.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]),
  )
  const matchesValue = (
    { type, value }: ResolvedMatch['headers'][number],
    actual: string | null | undefined,
  ): boolean => actual != null && (type === 'RegularExpression' || actual === value)
  return (
    matchesPath(pathType, path, requestPath) &&
    // `pathSuffix` is `/Method` for a gRPC match on a method of any service, and empty otherwise.
    requestPath.endsWith(pathSuffix) &&
    (method === undefined || method === (request.method ?? 'GET')) &&
    headers.every((one) => matchesValue(one, requestHeaders.get(one.name))) &&
    queryParams.every((one) => matchesValue(one, new URLSearchParams(query).get(one.name)))
  )
}
