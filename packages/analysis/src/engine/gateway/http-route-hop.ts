// Follows a request through a Gateway's HTTP or HTTPS listener and its routes, for `kubewire explain`.
//
// `parent` is the Gateway with its routes. If this project's controller, ingress-ts, serves the Gateway,
// `parent.nginxModel` describes the nginx configuration, and the request is simulated against it. For other controllers
// it is undefined.

import { keyOf, type ObjectRef, printRef } from '@kubewire/kube-model'
import {
  coveringHostnames,
  type RequestRedirect,
  type ResolvedListener,
  type ResolvedRule,
  type RouteRule,
} from '@kubewire/kube-model/gateway'
import { type RequestBranch, simulateController } from '@kubewire/nginx-gen/internal'
import { notInInput } from '../../cluster/doubt.ts'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { routeManifest } from '../../input/gateway-input.ts'
import { backendRefsWithWeight } from '../../input/served-routes.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import {
  accessControlHops,
  addSnatWarning,
  authHops,
  findSnippetHop,
  prepareSimulation,
} from '../access/access-hops.ts'
import { externalAuthRequirements, extractAccessControls } from '../access/auth-requirements.ts'
import { combineTrafficShares } from '../combine-paths.ts'
import type { ExplainContext } from '../explain-context.ts'
import { continueUnlessFailed, failingHop, type Hop, passingHop, unknownHop, verdictOf } from '../hop.ts'
import type { RouteResult } from '../plan.ts'
import { applyPathModifier, buildRouteBackendRequest } from '../web/sent-request.ts'
import type { WebRequest } from '../web/web-request.ts'
import { isAcmeChallenge, unevaluatedAuthHops } from './gateway-access.ts'
import {
  checkListener,
  checkRouteAttachment,
  checkVendorPolicies,
  checkWatched,
  noListenerHop,
  type ParentGateway,
} from './gateway-checks.ts'
import { checkRouteStatus } from './gateway-status.ts'
import { chooseRule } from './http-route-match.ts'
import { planRouteBackends, printBackendRefs } from './route-backends.ts'

/** Picks the listener and the matching rule, checks access, and continues to the rule's redirect or backends. */
export function throughHttpRoutes(
  context: ExplainContext,
  parent: ParentGateway,
  from: FlowEnd,
  request: WebRequest,
): RouteResult {
  const { gateway, nginxModel } = parent
  const listeners = listenersFor(parent, request)
  const [listener] = listeners
  if (listener === undefined) return { plan: [noListenerHop(context, parent, request, request.scheme.toUpperCase())] }
  const listenerProblems = checkListener(context, parent, listener)
  if (listenerProblems[0]?.verdict === 'fails') return { plan: listenerProblems }
  const chosen = chooseRule(listeners, request, nginxModel, gateway.ref)
  if (chosen === undefined) return { plan: [...listenerProblems, noRuleHop(context, parent, listeners, request)] }
  // `rule` has its backends and filters resolved, whereas `declaredRule` is the same rule as written in the manifest.
  const { route, rule, isChoiceUncertain } = chosen
  const unwatchedHop = checkWatched(context, parent, listener, route)
  if (unwatchedHop !== undefined) return { plan: [unwatchedHop] }
  const field = `spec.rules[${rule.index}]`
  const origin = { object: route.ref, field }
  const declaredRoute = routeManifest(context.snapshot, route.ref)
  const declaredRule = declaredRoute?.spec?.rules?.[rule.index] ?? {}
  // The hops of the access checks, such as authentication: empty if the client is admitted, and undefined if the checks
  // cannot be evaluated. In that case, any filter or authentication that may deny the client is reported as unknown.
  const accessChecks = isChoiceUncertain ? undefined : accessCheckHops(context, parent, request, origin, declaredRule)
  const isAccessEvaluated = accessChecks !== undefined
  const unknownHops = unevaluatedRuleHops(declaredRule, origin, { isChoiceUncertain, isAccessEvaluated })
  const checks = [
    ...listenerProblems,
    ...checkRouteStatus(declaredRoute, gateway.ref),
    ...unknownHops,
    ...checkVendorPolicies(context, [route.ref, gateway.ref]),
  ]
  // A resolved rule has at least one target (destination), even without backends. The filters are stored on targets.
  const redirect = rule.targets[0]?.filters.redirect
  if (redirect !== undefined) {
    const { statusCode = 302 } = redirect
    const redirectUrl = buildRedirectUrl(redirect, rule, request)
    return {
      plan: [
        passingHop('route', `${printRef(route.ref)} answers ${statusCode} to ${redirectUrl}`, [route.ref]),
        ...checks,
      ],
      redirectUrl,
    }
  }
  // Missing backends are not reported if a filter that is not evaluated may answer the request itself.
  const mayNeedNoBackend = backendRefsWithWeight(declaredRule.backendRefs).length === 0 && unknownHops.length > 0
  const matchedRuleHop = passingHop(
    'route',
    `${printRef(route.ref)} ${field} on ${printRef(gateway.ref)} leads to ${printBackendRefs(declaredRule.backendRefs)}`,
    [gateway.ref, route.ref],
  )
  return {
    plan: continueUnlessFailed(
      [matchedRuleHop, ...checks, ...(accessChecks ?? unevaluatedAuthHops(context, parent))],
      () => (mayNeedNoBackend ? [] : planRouteBackends(context, parent, from, route, [rule])),
    ),
    // Returns the request as the given backend Service receives it.
    backendRequestFor: (service) => buildRouteBackendRequest(rule, declaredRule, service, request),
  }
}

/**
 * Returns the listener on the request's port with the most specific matching hostname, if any. If the Gateway is not in
 * the input, its listeners are only inferred, so all of them are returned.
 */
function listenersFor(
  { gateway, isMissingFromInput }: ParentGateway,
  request: WebRequest,
): readonly ResolvedListener[] {
  if (isMissingFromInput) return gateway.listeners
  const onPort = gateway.listeners.filter(
    ({ object }) => object.port === request.port && object.protocol.toLowerCase() === request.scheme,
  )
  return coveringHostnames(request.host)
    .flatMap((name) => onPort.filter(({ hostname }) => hostname === name))
    .slice(0, 1)
}

/** Explains why no rule on these listeners matches the request. */
function noRuleHop(
  context: ExplainContext,
  parent: ParentGateway,
  listeners: readonly ResolvedListener[],
  request: WebRequest,
): Hop {
  const { gateway, routes } = parent
  const unattached = routes.map((route) => checkRouteAttachment(context, parent, route)).find(Boolean)
  if (unattached !== undefined) return unattached
  const attached = routes.find((route) => listeners.some((listener) => listener.routes.includes(route)))
  if (attached !== undefined)
    return failingHop('route', {
      what: `no rule matches ${request.method ?? 'GET'} ${request.path}, so the answer is 404`,
      object: attached.ref,
      field: 'spec.rules',
      fix: 'add a rule for it',
    })
  const [firstRoute] = routes
  const problem = {
    what: `no route for ${request.host} is attached to listener ${listeners[0]?.object.name} of ${printRef(gateway.ref)}`,
    object: firstRoute?.ref ?? gateway.ref,
    field: firstRoute ? 'spec.parentRefs' : '',
    fix: 'attach a route to that listener, or use another scheme',
  }
  if (context.inputHasAll('HTTPRoute')) return failingHop('route', problem)
  // The input may lack a catch-all route, such as a redirect to HTTPS, which is usually deployed with the Gateway.
  const { reason, fix } = notInInput(context.input, { kind: 'HTTPRoute' })
  return unknownHop('route', { ...problem, reason, fix: `${problem.fix}; or ${fix}` })
}

/**
 * Returns the hops at which the rule denies the client, or an empty list if it admits the client. Returns undefined if
 * the client's credentials or the effect of a filter are not known.
 */
function accessCheckHops(
  context: ExplainContext,
  { gateway, nginxModel }: ParentGateway,
  request: WebRequest,
  origin: { readonly object: ObjectRef; readonly field: string },
  declaredRule: RouteRule,
): readonly Hop[] | undefined {
  // For a controller other than ingress-ts, only ExternalAuth filters are evaluated. A denial by one of them is final.
  // Without a denial, the result is known only if the rule has no other filter that might deny the client.
  if (nginxModel === undefined) {
    const requirements = (declaredRule.filters ?? []).flatMap((filter) =>
      externalAuthRequirements(filter, origin.object),
    )
    const hops = authHops({ requirements }, request, () => origin)
    const hasOnlyAuthFilters = unevaluatedFilters(declaredRule).length === requirements.length
    const isDecided = hops.length > 0 || hasOnlyAuthFilters
    return request.credentials && isDecided ? hops : undefined
  }
  const simulation = simulateController(...prepareSimulation(nginxModel, request, 'assumed'), keyOf(gateway.object))
  // There is one branch for each weighted backend of the rule.
  const paths = simulation.branches.map((branch) => {
    const access = extractAccessControls(nginxModel, request, branch, simulation.gatewayTrace)
    // Warn if source ranges are configured, but nginx may see a node's address instead of the client's.
    addSnatWarning(context, nginxModel, access, gateway.ref)
    const hops = accessControlHops(access, branch.decision, request, () => origin)
    const snippet = findSnippetHop(branch.trace, origin.object)
    if (snippet !== undefined) return snippet.followsAccess ? [...hops, snippet.hop] : [snippet.hop]
    const responseHop = ownResponseHop(branch, origin.object)
    if (responseHop !== undefined) return [responseHop]
    // nginx denies the request for a reason other than the client's address or credentials, so the result is not known.
    return hops.length === 0 && branch.decision.kind === 'denied' ? undefined : hops
  })
  if (!paths.every((hops) => hops !== undefined)) return undefined
  // `combineTrafficShares` picks the worst result among the backends, and marks a failure as partial if only some fail.
  const hops = combineTrafficShares(paths, 'backends')
  const isDenied = verdictOf(hops) === 'fails' && !isAcmeChallenge(request.path)
  const holdsForAnyCredentials = isDenied || hops.some(({ directive }) => directive !== undefined)
  return request.credentials || holdsForAnyCredentials ? hops : undefined
}

/** Returns a hop if a directive answers in place of the rule, as with `block-user-agents` or a snippet. */
function ownResponseHop({ trace, decision }: RequestBranch, object: ObjectRef): Hop | undefined {
  const isDenied = decision.kind === 'denied' && decision.by !== 'address'
  const isByDirective = trace.steps.some(
    ({ node }) => node?.name === 'return' || (node?.isSnippet && node.name === 'rewrite'),
  )
  if (!isByDirective || !(isDenied || decision.kind === 'redirected')) return undefined
  const what = `the controller itself answers ${decision.originalStatus ?? decision.status}`
  return failingHop('route', { what, object, fix: 'see kubewire ingress explain' })
}

/**
 * Computes the URL of a RequestRedirect filter. If the filter sets neither scheme nor port, the request's port is kept.
 * Source: the field documentation of HTTPRequestRedirectFilter.
 */
function buildRedirectUrl(redirect: RequestRedirect, rule: ResolvedRule, request: WebRequest): string {
  const { scheme = request.scheme, hostname = request.host } = redirect
  const defaultPort = scheme === 'https' ? 443 : 80
  // `clientFacingPort` is the port that the client used, if the controller's Service maps it to a different one.
  const requestPort = request.clientFacingPort ?? request.port
  const { port = redirect.scheme === undefined ? requestPort : defaultPort } = redirect
  return `${scheme}://${hostname}${port === defaultPort ? '' : `:${port}`}${applyPathModifier(rule, request, redirect.path)}`
}

/** Returns an `unknown` hop for each feature of the matched rule that may decide the result but is not evaluated. */
function unevaluatedRuleHops(
  declaredRule: RouteRule,
  origin: { readonly object: ObjectRef; readonly field: string },
  {
    isChoiceUncertain,
    isAccessEvaluated,
  }: { readonly isChoiceUncertain: boolean; readonly isAccessEvaluated: boolean },
): readonly Hop[] {
  const unevaluatedFeatures = [
    ...(isChoiceUncertain ? ['a regular expression, whose dialect and precedence the implementation chooses'] : []),
    ...(isAccessEvaluated ? [] : unevaluatedFilters(declaredRule)),
  ]
  const fix = "see the implementation's documentation, or try the request"
  return unevaluatedFeatures.map((what) =>
    unknownHop('route', { what: `not evaluated: ${what}`, ...origin, reason: unsimulated(what), fix }),
  )
}

/** Describes the rule's filters whose effect is not evaluated. */
function unevaluatedFilters({ filters = [], backendRefs = [] }: RouteRule): readonly string[] {
  return [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])]
    .filter(({ type }) => type === 'ExtensionRef' || type === 'ExternalAuth')
    .map(({ type, extensionRef }) =>
      extensionRef ? `the filter ${extensionRef.kind} ${extensionRef.name}` : `the filter ${type}`,
    )
}
