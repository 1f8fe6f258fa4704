// Matches a request against the HTTPRoute and GRPCRoute rules of a Gateway's listeners.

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
import { createLookup } from '../../input/lookup.ts'
import type { WebRequest } from '../web/web-request.ts'
import { routesWithHostname } from './gateway-listeners.ts'

/** The rule that receives a request, and its route. */
interface ChosenRule {
  readonly route: ResolvedRoute
  readonly rule: ResolvedRule
  /** True if the choice is uncertain, because it depends on a regular expression that was not evaluated. */
  readonly isChoiceUncertain: boolean
}

/**
 * Returns the rule that receives the request, or `undefined` if none matches. `model` is the nginx configuration of
 * ingress-ts, Kubewire's own controller. If it is given, the request is simulated in it. Otherwise the precedence in
 * the Gateway API specification applies.
 */
export function chooseRule(
  listeners: readonly ResolvedListener[],
  request: WebRequest,
  model: Model | undefined,
  gateway: ObjectRef,
): ChosenRule | undefined {
  if (model === undefined) return chooseBySpecification(listeners, request)
  const trace = simulateGateway(model, request, `${gateway.namespace}/${gateway.name}`)
  const simulated = trace?.rules[0]
  if (simulated === undefined) return undefined
  const [route] = listeners.flatMap(({ routes }) => routesWithRef(routes, [printRef(simulated.route)]))
  return route && { route, rule: simulated.rule, isChoiceUncertain: trace?.isUncertain === true }
}

const routesWithRef = createLookup(({ ref }: ResolvedRoute) => [printRef(ref)])

function chooseBySpecification(listeners: readonly ResolvedListener[], request: WebRequest): ChosenRule | undefined {
  // Try the hostnames from most to least specific. The first with a matching rule wins.
  for (const name of coveringHostnames(request.host)) {
    const routesOfHost = listeners.flatMap(({ routes }) => routesWithHostname(routes, [name]))
    const [best] = candidatesIn(routesOfHost, request).sort((a, b) => compareMatches(a.match, b.match))
    if (best !== undefined) return { ...best, isChoiceUncertain: hasRegex(best.match) }
  }
  return undefined
}

/** A match that the request may satisfy, with its rule and route. */
interface Candidate {
  readonly route: ResolvedRoute
  readonly rule: ResolvedRule
  readonly match: ResolvedMatch
}

function candidatesIn(routes: readonly ResolvedRoute[], request: WebRequest): Candidate[] {
  const candidates: Candidate[] = []
  for (const route of routes) {
    for (const rule of route.rules) {
      for (const match of rule.matches) if (mayMatch(match, request)) candidates.push({ route, rule, match })
    }
  }
  return candidates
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

function hasRegex({ pathType, headers, queryParams }: ResolvedMatch): boolean {
  const hasRegexValue = [...headers, ...queryParams].some(({ type }) => type === 'RegularExpression')
  return pathType === 'RegularExpression' || hasRegexValue
}
