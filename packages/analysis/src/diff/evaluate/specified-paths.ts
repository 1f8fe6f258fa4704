// Predicts for `diff` what happens to a request at an Ingress or Gateway whose controller Kubewire cannot simulate. The
// Ingress or Gateway API specification determines which rule matches. Guards, which are protections such as
// authentication or a rate limit, are guessed from the names of the vendor's annotations, filters and policies.
//
// The result is a network path (`AccessPath`), not a URL path. It has the source ranges (`filters`, unrelated to
// HTTPRoute filters) and credentials (`requirements`) that a client needs, and the `answer` for a client that has them.
// The outcome `admitted` means that the request is passed to a backend. `memoizeByIdentity` caches a result for each argument.

import { type Ingress, type KubeObject, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import type {
  Gateway,
  GatewaySnapshot,
  ResolvedGateway,
  ResolvedListener,
  RouteFilter,
} from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { externalAuthRequirements } from '../../engine/auth-requirements.ts'
import { chooseRule } from '../../engine/http-route-match.ts'
import { matchingRules } from '../../engine/ingress-by-spec.ts'
import { type IngressPathRule, rankHostMatch } from '../../engine/ingress-rules.ts'
import { inferGatewayAccess, inferIngressScope, isAllowlistKey } from '../../input/access.ts'
import { attachedPolicies, isAccessPolicy } from '../../input/attached-policies.ts'
import { memoizeByIdentity } from '../../input/completeness.ts'
import { backendRefsWithWeight, routeManifest } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { isAccessControlKey, vendorAnnotations } from '../../input/vendor-objects.ts'
import type { AccessAnswer, AccessPath, Guard, ReachedBackend } from './answer.ts'
import { printBackend, resolveReachedBackend } from './backends.ts'

/** Which clients can reach the load balancer of an Ingress or Gateway, and the objects that determine this. */
export interface Exposure {
  readonly isInternal: boolean
  readonly addressFilters: NonNullable<AccessPath['addressFilters']>
  readonly objects: readonly ObjectRef[]
}

/** The protections that an object's annotations appear to configure. */
export interface AnnotatedProtections {
  /** The allowed source ranges. Empty means any client. */
  readonly allowedRanges: readonly string[]
  readonly guards: readonly Guard[]
}

// These annotations only tune authentication and do not enable it.
const authTuningAnnotation = /auth-(?:realm|signin|cache|response|method|snippet|keepalive|proxy|request)/
const disabledValuePattern = /^(?:none|off|false|disabled?|)$/i

/**
 * Returns the protections that an object's vendor annotations appear to configure. An annotation is recognized by its
 * name, and gives no guard if its value is `off`, `false` or similar.
 */
export const annotatedProtections: (object: KubeObject) => AnnotatedProtections = memoizeByIdentity(
  (object: KubeObject) => {
    const enablesProtection = (key: string): boolean =>
      isAccessControlKey(key) && !isAllowlistKey(key) && !authTuningAnnotation.test(key)
    const entries = vendorAnnotations(object).map((key) => [key, String(object.metadata?.annotations?.[key])] as const)
    const guards = entries
      .filter(([key, value]) => enablesProtection(key) && !disabledValuePattern.test(value))
      // An annotation that lists middlewares or plugins gives one guard for each, so that removing one is detected.
      .flatMap(([key, value]): readonly Guard[] =>
        /middlewares|plugins/.test(key)
          ? value.split(',').map((one) => ({ name: `${key} ${one.trim()}` }))
          : [{ name: key, text: value }],
      )
    const allowedRanges = entries
      .filter(([key]) => isAllowlistKey(key))
      .flatMap(([, value]) => value.split(/[\s,]+/).filter(Boolean))
    return { allowedRanges, guards }
  },
)

/** Infers from its class and annotations which clients can reach an Ingress. */
export const ingressExposure: (ingress: Ingress) => Exposure = memoizeByIdentity((ingress: Ingress) => ({
  isInternal: inferIngressScope(ingress).isInternal,
  addressFilters: [{ allowed: annotatedProtections(ingress).allowedRanges }],
  objects: [refOf(ingress, 'Ingress')],
}))

/**
 * Infers from its name, annotations and parameters which clients can reach a Gateway. The Gateway need not be in the
 * input.
 */
export function gatewayExposure({ snapshot }: Input, ref: ObjectRef): Exposure & ReturnType<typeof inferGatewayAccess> {
  const gatewayManifest: Gateway = (snapshot as GatewaySnapshot).gateways?.get(ref.name, ref.namespace) ?? {
    metadata: ref,
  }
  const access = inferGatewayAccess(snapshot, gatewayManifest)
  const parameters = gatewayManifest.spec?.infrastructure?.parametersRef
  const objects = parameters ? [ref, { ...ref, kind: parameters.kind ?? '', name: parameters.name }] : [ref]
  return { ...access, addressFilters: [{ allowed: access.loadBalancerRanges }], objects }
}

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
  // `rankHostMatch` is defined if a name or wildcard matches the host. A `tls` entry without `hosts` applies to every host.
  const hasTls = ingress.spec?.tls?.some(
    ({ hosts }) => hosts?.some((one) => rankHostMatch(one, host) !== undefined) ?? true,
  )
  const guards = [...annotatedProtections(ingress).guards, ...(hasTls && scheme === 'https' ? [tlsGuard] : [])]
  const rule = {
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
  // Count the match conditions besides a path prefix: an exact path, a method, each header and each query parameter.
  const conditions = [match?.pathType === 'Exact', match?.method, match?.headers, match?.queryParams].flat()
  const rule = {
    path: match?.path || '/',
    conditionCount: conditions.filter(Boolean).length,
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
  // `routeManifest` returns the route's manifest, and `backendRefsWithWeight` omits the backends whose weight is 0.
  const backends = backendRefsWithWeight(routeManifest(input.snapshot, route)?.spec?.rules?.[index]?.backendRefs).map(
    ({ reference: { name, namespace = route.namespace ?? '', port: number } }) =>
      resolveReachedBackend(input, { name, namespace }, number),
  )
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

/**
 * Returns a guard for each vendor policy that is attached to a rule, its route, its listener or its Gateway, and that
 * appears to control access or limit requests. `index` is the rule's position in the route's `spec.rules`.
 */
export function vendorPolicyGuards(
  input: Input,
  gateway: ObjectRef,
  listener: ResolvedListener,
  route: ObjectRef,
  index: number,
): readonly Guard[] {
  const ruleName = routeManifest(input.snapshot, route)?.spec?.rules?.[index]?.name ?? ''
  return [...attachedPolicies(input, route, ruleName), ...attachedPolicies(input, gateway, listener.object.name)]
    .filter(
      (policy) => isAccessPolicy(policy) || /"(?:access|rateLimit|clientValidation)"/.test(JSON.stringify(policy)),
    )
    .map((policy) => ({ name: printRef(refOf(policy)) }))
}

/** Returns a guard for each `extensionRef` filter of a rule, because a vendor's filter may be a protection. */
export function vendorFilterGuards(input: Input, route: ObjectRef, index: number): readonly Guard[] {
  return routeRuleFilters(input, route, index).flatMap(({ extensionRef }) =>
    extensionRef ? { name: `filter ${extensionRef.kind} ${extensionRef.name}` } : [],
  )
}

/** Returns the guards of `vendorFilterGuards`, and one more if the rule has an ExternalAuth filter. */
export function routeFilterGuards(input: Input, route: ObjectRef, index: number): readonly Guard[] {
  const hasExternalAuth = routeRuleFilters(input, route, index).some(({ externalAuth }) => externalAuth !== undefined)
  return [...vendorFilterGuards(input, route, index), ...(hasExternalAuth ? [{ name: 'filter ExternalAuth' }] : [])]
}

/** Returns the filters of a route's rule and of its backends. */
function routeRuleFilters({ snapshot }: Input, route: ObjectRef, index: number): readonly RouteFilter[] {
  const { filters = [], backendRefs = [] } = routeManifest(snapshot, route)?.spec?.rules?.[index] ?? {}
  return [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])]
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
