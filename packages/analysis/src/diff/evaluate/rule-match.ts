// Describes the Ingress rule or Gateway API route rule that a simulated request matched, in the same form for both, so
// that `diff` can compare one with the other. `guards` are protections, such as TLS, whose loss `diff` reports.
// `details` are settings that do not affect access.

import { type ClusterSnapshot, type Ingress, keyOf, printGoDuration, printRef, refOf } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import type { RequestBranch } from '@kubewire/nginx-gen/internal'
import type { Input } from '../../input/input.ts'
import type { AccessAnswer, Guard, MatchedRule } from './answer.ts'
import { type Exposure, gatewayExposure, ingressExposure } from './exposure.ts'
import { vendorFilterGuards, vendorPolicyGuards } from './vendor-guards.ts'

/** A request and the controller that it was simulated against. */
export interface Simulation {
  readonly input: Input
  /** The objects that the controller sees, including placeholders for backend Services that the input lacks. */
  readonly snapshot: ClusterSnapshot
  readonly model: Model
  readonly request: SimulatedRequest
  /** The Gateway belongs to another implementation, and ingress-ts is simulated as a substitute. */
  readonly isForeignGateway: boolean
}

/** The matched rule and the properties that are the same for every backend of a request. */
export interface SimulatedRuleMatch extends Exposure {
  readonly rule: MatchedRule | undefined
  readonly guards: readonly Guard[]
  readonly details: NonNullable<AccessAnswer['details']>
  readonly hasDefaultBodyLimit?: boolean
  /** The names of an Ingress's annotations, without the controller's prefix. */
  readonly annotations?: readonly string[]
}

/** Describes the Ingress rule whose nginx location received the request. `rule` is undefined if there is none. */
export function ingressMatchOf({ input, model, request }: Simulation, { decision }: RequestBranch): SimulatedRuleMatch {
  const { server, location } = decision
  const owner = location?.route.ingress
  const ingress: Ingress = (owner && input.snapshot.ingresses.get(owner.name, owner.namespace)) ?? {}
  const exposure = ingressExposure(ingress)
  const prefix = `${model.options.annotationsPrefix}/`
  const annotations = Object.keys(ingress.metadata?.annotations ?? {}).map((key) => key.replace(prefix, ''))
  // The exact host, its wildcard, and `_`, which is the name of nginx's catch-all server.
  const hostnames = [request.host, request.host.replace(/^[^.]+/, '*'), '_']
  const tls = ingress.spec?.tls?.find(({ hosts }) => hosts?.some((host) => hostnames.includes(host)))
  const path = location?.route.rulePath ?? ''
  // Snippets and TLS passthrough count as lost only if a Gateway API route is involved, as in a migration.
  const guards: Guard[] = annotations
    .filter((key) => key.endsWith('-snippet'))
    .map((key) => ({ name: `whatever its ${key} enforces`, isReportedOnlyForRoutes: true }))
  if (server?.passthrough || annotations.includes('ssl-passthrough'))
    guards.push({ name: 'TLS passthrough', isReportedOnlyForRoutes: true })
  // During an ACME challenge, an alias has a server of its own, which is not in `tls.hosts` if the Secret is unknown.
  const hasTls = Object.hasOwn(model.tls.hosts, server?.host ?? '') || (ingress.spec?.tls ?? []).length > 0
  const hasCertificate = server?.host !== '_' && hasTls
  if (request.scheme === 'https' && hasCertificate) guards.push({ name: 'TLS', text: 'configured' })
  return {
    isInternal: exposure.isInternal,
    addressFilters: [],
    objects: owner === undefined ? [] : [owner],
    rule: owner && {
      path,
      servedBy: `${printRef(owner)}, class ${classOf(ingress) ?? 'default'}${exposure.isInternal ? ' (internal)' : ''}`,
      ruleId: `${printRef(refOf(ingress, 'Ingress'))} ${path}`,
      // The number of match conditions besides a path prefix. For an Ingress, only an exact path is one.
      conditionCount: Number(location?.route.pathType === 'Exact'),
      lacksCertificate: request.scheme === 'https' && !hasCertificate,
      isImplementationSpecific: decision.kind === 'unknown' && decision.by === 'regex',
    },
    guards,
    details: {
      'TLS Secret': request.scheme === 'https' ? tls?.secretName : undefined,
      ...certificateDetail(request, server?.clientAuth?.kind === 'verify' && server.clientAuth.passCertificate),
    },
    annotations,
    hasDefaultBodyLimit: !annotations.includes('proxy-body-size') && model.settings['proxy-body-size'] === '1m',
  }
}

/** Describes the route rule that a Gateway chose for the request. `rule` is undefined if none matched. */
export function routeMatchOf(
  { input, request, isForeignGateway }: Simulation,
  gatewayTrace: GatewayTrace,
): SimulatedRuleMatch {
  const { rules, branches, port, listener, others } = gatewayTrace
  const [matchedRule] = rules
  const [{ target }] = branches
  const passesCertificate = Boolean(matchedRule?.match.targets[0]?.identity?.['ssl-client-cert'])
  const exposure = gatewayExposure(input, port.gateway)
  const hasCompetingRegex = rules.length > 1 && rules.some(({ match }) => match.pattern)
  const isUnsupported = branches.some((one) => one.target?.isUnsupported)
  const isSecure = request.scheme === 'https'
  return {
    ...exposure,
    objects: [...exposure.objects, ...(matchedRule ? [matchedRule.route] : [])],
    rule: matchedRule && {
      path: matchedRule.match.exact ?? matchedRule.match.pattern ?? (matchedRule.match.prefix || '/'),
      servedBy: `${printRef(matchedRule.route)} on ${printRef(port.gateway)}${exposure.isInternal ? ' (internal)' : ''}`,
      ruleId: `${printRef(matchedRule.route)} spec.rules[${matchedRule.rule.index}]`,
      conditionCount: countConditions(matchedRule.match),
      isGatewayApiRoute: true,
      index: matchedRule.rule.index,
      // Another implementation may rank regular expressions differently, or support what ingress-ts does not.
      isImplementationSpecific: gatewayTrace.isUncertain || (isForeignGateway && (hasCompetingRegex || isUnsupported)),
    },
    guards: [
      ...(isSecure ? [{ name: 'TLS', text: 'configured' }] : []),
      ...(isForeignGateway && matchedRule
        ? [
            ...vendorFilterGuards(input, matchedRule.route, matchedRule.rule.index),
            ...vendorPolicyGuards(input, port.gateway, listener, matchedRule.route, matchedRule.rule.index),
          ]
        : []),
    ],
    details: {
      'TLS Secret': isSecure ? listener.object.tls?.certificateRefs?.map(({ name }) => name).join() : undefined,
      ...certificateDetail(request, passesCertificate && !isForeignGateway),
      deadline: [matchedRule?.rule.requestTimeoutMs, matchedRule?.rule.backendTimeoutMs]
        .flatMap((ms) => (ms ? printGoDuration(ms) : []))
        .join(),
      mirrors: target?.filters.mirrors.map(({ backend }) => keyOf(backend.service)).join(),
      compression: Object.entries(port.policy?.compression ?? {})
        .map(([key, value]) => `${key}=${value}`)
        .join(', '),
      'headers to the authentication service': target?.filters.externalAuth?.requestHeaders.join(),
      'also routed, at another address, by': others.map(printRef).join(', '),
    },
  }
}

/** Counts the conditions of a route match other than a path prefix or regex. */
function countConditions({ exact, method, headers, query }: GatewayTrace['rules'][number]['match']): number {
  return [exact, method, headers, query].flatMap((condition): unknown => condition ?? []).length
}

/**
 * Reports the `ssl-client-cert` header as a detail. The trace cannot show it, because the simulated client has no
 * certificate.
 */
function certificateDetail({ scheme }: SimulatedRequest, isPassed: boolean): AccessAnswer['details'] {
  return isPassed && scheme === 'https' ? { "the client's certificate": 'is sent in ssl-client-cert' } : {}
}
