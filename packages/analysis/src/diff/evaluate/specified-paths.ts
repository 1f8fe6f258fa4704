// Predicts for `diff` what happens to a request at an Ingress or Gateway whose controller Kubewire cannot simulate. The
// Ingress or Gateway API specification determines which rule matches. Guards, which are protections such as
// authentication or a rate limit, are guessed from the names of the vendor's annotations, filters and policies.
//
// The result is a network path (`AccessPath`), not a URL path. It has the source ranges (`addressFilters`) and
// credentials (`requirements`) that a client needs, and the `answer` for a client that has them. The outcome `admitted`
// means that the request is passed to a backend.

import { type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import type { ResolvedGateway, ResolvedListener, ResolvedMatch, RouteFilter } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { externalAuthRequirements } from '../../engine/access/auth-requirements.ts'
import { chooseRule } from '../../engine/gateway/http-route-match.ts'
import { matchingRules } from '../../engine/ingress/ingress-by-spec.ts'
import { type IngressPathRule, rankHostMatch } from '../../engine/ingress/ingress-rules.ts'
import { routeManifest } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { backendRefsWithWeight } from '../../input/served-routes.ts'
import type { AccessPath } from './access-path.ts'
import type { AccessAnswer, Guard, MatchedRule, ReachedBackend } from './answer.ts'
import { printBackend, resolveReachedBackend } from './backends.ts'
import { annotatedProtections, gatewayExposure, ingressExposure } from './exposure.ts'
import { routeRuleFilters, vendorFilterGuards, vendorPolicyGuards } from './vendor-guards.ts'

/**
 * Returns a network path for each Ingress rule that matches the request best. If several match equally well, the
 * controller may choose any of them.
 */
export function evaluateIngressesBySpec(
  input: Input,
  rules: readonly IngressPathRule[],
  request: SimulatedRequest,
): readonly AccessPath[] {
  const [path = '/'] = (request.path ?? '/').split('?')
  const matching = matchingRules(rules, request.host, path)
  // The best match comes first. Rules tie with it if they have the same host and path, and all or none are Exact.
  const matchKeyOf = (rule: IngressPathRule | undefined): string =>
    `${rule?.host} ${rule?.path} ${rule?.pathType === 'Exact'}`
  return matching
    .filter((rule) => matchKeyOf(rule) === matchKeyOf(matching[0]))
    .map((rule) => evaluateIngressRule(input, rule, request))
}

function evaluateIngressRule(
  input: Input,
  { ingress, backend, path, pathType }: IngressPathRule,
  { scheme, host }: SimulatedRequest,
): AccessPath {
  const exposure = ingressExposure(ingress)
  const ref = refOf(ingress, 'Ingress')
  const { name, port } = backend?.service ?? {}
  const backends =
    name === undefined ? [] : [resolveReachedBackend(input, { ...ref, name }, port?.name || port?.number)]
  // `rankHostMatch` is defined if a name or wildcard matches the host. A `tls` entry without `hosts` applies to every
  // host.
  const hasTls = ingress.spec?.tls?.some(
    ({ hosts }) => hosts?.some((one) => rankHostMatch(one, host) !== undefined) ?? true,
  )
  const guards = [...annotatedProtections(ingress).guards, ...(hasTls && scheme === 'https' ? [tlsGuard] : [])]
  const rule: MatchedRule = {
    path: path || '/',
    servedBy: `${printRef(ref)}, class ${classOf(ingress) ?? 'default'}${exposure.isInternal ? ' (internal)' : ''}`,
    // The number of match conditions besides a path prefix. For an Ingress, only an exact path is one.
    conditionCount: Number(pathType === 'Exact'),
    ruleId: `${printRef(ref)} ${path || '/'}`,
    lacksCertificate: scheme === 'https' && !hasTls,
    isEvaluatedFromSpec: true,
  }
  return { ...exposure, answer: { ...admittedAnswer(backends, exposure.objects), guards, rule } }
}

const tlsGuard: Guard = { name: 'TLS', text: 'configured' }

/**
 * Returns the network path of a request through one listener of a Gateway, or `undefined` if no route rule
 * matches. `gateway.isAssumed` means that the Gateway is not in the input.
 */
export function evaluateRouteBySpec(
  input: Input,
  gateway: ResolvedGateway & { readonly isAssumed: boolean },
  listener: ResolvedListener,
  request: SimulatedRequest,
): (AccessPath & { readonly route: ObjectRef }) | undefined {
  const { scheme = 'http', port = 80, path = '/' } = request
  const webRequest = { ...request, scheme, port, path, protocol: 'TCP', lacksUrl: false, clientIp: undefined }
  // Without an nginx model (`undefined`), `chooseRule` applies the precedence of the Gateway API specification.
  const chosen = chooseRule([listener], webRequest, undefined, gateway.ref)
  if (chosen === undefined) return undefined
  const { ref: route } = chosen.route
  const { index, matches, targets } = chosen.rule
  // `exposure` describes the Gateway's load balancer. The other fields are the access settings of its proxy.
  const { nginxAllowlist, nginxDenylist, authParameterKeys, ...exposure } = gatewayExposure(input, gateway.ref)
  const objects = [...exposure.objects, route]
  const match = matches.find((one) => path.startsWith(one.path)) ?? matches[0]
  const rule: MatchedRule = {
    path: match?.path || '/',
    conditionCount: countConditions(match),
    isOnAssumedGateway: gateway.isAssumed,
    servedBy: `${printRef(route)} on ${printRef(gateway.ref)}${exposure.isInternal ? ' (internal)' : ''}`,
    ruleId: `${printRef(route)} spec.rules[${index}]`,
    isGatewayApiRoute: true,
    index,
    isEvaluatedFromSpec: true,
  }
  const sharedPathFields = {
    route,
    isInternal: exposure.isInternal,
    addressFilters: [...exposure.addressFilters, { allowed: nginxAllowlist, denied: nginxDenylist }],
  }
  const redirect = targets[0]?.filters.redirect
  if (redirect !== undefined) return { ...sharedPathFields, answer: { ...redirectAnswer(redirect), rule, objects } }
  const backends = routeRuleBackends(input, route, index)
  const vendorGuards = vendorFilterGuards(input, route, index)
  // A rule without backends is a common way to block a path. It counts as served only if a vendor's filter could
  // respond instead.
  if (backends.length === 0 && vendorGuards.length === 0)
    return {
      ...sharedPathFields,
      answer: { outcome: 'not-admitted', text: 'answers with an error, as it has no backend', rule, objects },
    }
  const guards = [
    ...vendorGuards,
    ...vendorPolicyGuards(input, gateway.ref, listener, route, index),
    ...authParameterKeys.map((key) => ({ name: `${key} of the Gateway` })),
    ...(scheme === 'https' ? [tlsGuard] : []),
  ]
  return {
    ...sharedPathFields,
    requirements: routeRuleFilters(input, route, index).flatMap((filter) => externalAuthRequirements(filter, route)),
    answer: { ...admittedAnswer(backends, objects), guards, rule },
  }
}

/** Counts the match conditions besides a path prefix: an exact path, a method, each header and each query parameter. */
function countConditions(match: ResolvedMatch | undefined): number {
  const conditions = [match?.pathType === 'Exact', match?.method, match?.headers, match?.queryParams].flat()
  return conditions.filter(Boolean).length
}

/** Resolves the backends of the rule at `index` in a route's `spec.rules`, except those whose weight is 0. */
function routeRuleBackends(input: Input, route: ObjectRef, index: number): readonly ReachedBackend[] {
  const backendRefs = routeManifest(input.snapshot, route)?.spec?.rules?.[index]?.backendRefs
  return backendRefsWithWeight(backendRefs).map(({ reference: { name, namespace = route.namespace ?? '', port } }) =>
    resolveReachedBackend(input, { name, namespace }, port),
  )
}

/** Returns the result of a RequestRedirect filter. A redirect to HTTPS on the same host counts as a protection. */
function redirectAnswer({ scheme, hostname }: NonNullable<RouteFilter['requestRedirect']>): AccessAnswer {
  const isToHttps = scheme === 'https' && hostname === undefined
  return {
    outcome: 'not-admitted',
    text: 'answers with a redirect',
    redirect: isToHttps ? 'https' : 'elsewhere',
    deniedBy: isToHttps ? 'HTTPS redirect' : undefined,
  }
}

/** Returns the result for an admitted request that goes to these backends. */
function admittedAnswer(backends: readonly ReachedBackend[], objects: readonly ObjectRef[]): AccessAnswer {
  const services = backends.map(({ service }) => {
    // `service` is `namespace/name`, followed by a space and the external name for an ExternalName Service.
    const [namespace = '', name = ''] = service.split(/[/ ]/)
    return { kind: 'Service', namespace, name }
  })
  const text = `goes to ${backends.map(printBackend).join(' or ') || 'a backend of its controller'}`
  return { outcome: 'admitted', text, backends, objects: [...objects, ...services] }
}
