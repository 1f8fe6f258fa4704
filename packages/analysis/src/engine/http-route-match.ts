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
 * Returns the rule that receives the request. Uses the ingress-ts simulation if `model` is given, and otherwise the
 * precedence in the Gateway API specification. `isRegex` means that the choice depends on a regular expression that was
 * not evaluated.
 */
export function chooseRule(
  listeners: readonly ResolvedListener[],
  request: WebRequest,
  model: Model | undefined,
  gateway: ObjectRef,
): { readonly route: ResolvedRoute; readonly rule: ResolvedRule; readonly isRegex: boolean } | undefined {
  const routes = listeners.flatMap((listener) => listener.routes)
  if (model !== undefined) {
    const traced = simulateGateway(model, request, `${gateway.namespace}/${gateway.name}`)
    const [first] = traced?.rules ?? []
    const route = routes.find(({ ref }) => first !== undefined && printRef(ref) === printRef(first.route))
    return route && first && { route, rule: first.rule, isRegex: traced?.isUncertain === true }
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
    return {
      ...best,
      isRegex: [pathType, ...[...headers, ...queryParams].map(({ type }) => type)].includes('RegularExpression'),
    }
  }
  return undefined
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
  const sent = new Map(Object.entries(request.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]))
  const matchesValue = ({ type, value }: ResolvedMatch['headers'][number], found: string | null | undefined): boolean =>
    found != null && (type === 'RegularExpression' || found === value)
  // The literal prefix of the path's regular expression: `/api` for `^/apis?/.*`, because the `s` is optional. An
  // expression with `|` gets an empty prefix.
  const literalPrefix = path.includes('|') ? '' : (/^\^?([\w/-]*)(?![?*{])/.exec(path)?.[1] ?? '')
  const matchesPath =
    pathType === 'Exact'
      ? requestPath === path
      : pathType === 'PathPrefix'
        ? `${requestPath}/`.startsWith(`${path}/`)
        : requestPath.startsWith(literalPrefix)
  return (
    matchesPath &&
    // `pathSuffix` is `/Method` for a gRPC match on a method of any service, and empty otherwise.
    requestPath.endsWith(pathSuffix) &&
    (method === undefined || method === (request.method ?? 'GET')) &&
    headers.every((one) => matchesValue(one, sent.get(one.name))) &&
    queryParams.every((one) => matchesValue(one, new URLSearchParams(query).get(one.name)))
  )
}
