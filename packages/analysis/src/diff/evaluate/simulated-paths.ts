// Converts the simulator's result for a request through ingress-nginx or ingress-ts into network paths. The paths have
// the same form for an Ingress and a Gateway API route, so that `diff` can compare one with the other. A path's
// `guards` are the protections that still apply to an admitted client, and its `details` are headers and settings that
// do not affect access. A path's `answer` is its result, where `admitted` means that the request reaches a backend.
//
// The simulator returns one branch for each weighted backend of a route rule, and otherwise just one. A branch has a
// `trace` (the steps that nginx took), a `decision` (their result) and, for a route, a `target` (the backend with its
// filters). `features` are a location's settings from annotations, and `model.plain` has their defaults.

import {
  type ClusterSnapshot,
  type Ingress,
  keyOf,
  type ObjectRef,
  printGoDuration,
  printRef,
  refOf,
  type Service,
} from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import {
  type Backend,
  defaultBackendName,
  type Model,
  printOutcome,
  type SimulatedRequest,
  type Trace,
} from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import type { ControllerSimulation, RequestBranch } from '@kubewire/nginx-gen/internal'
import { extractAccessControls } from '../../engine/auth-requirements.ts'
import { servicesExposingNginx, servicesWithSnat } from '../../engine/client-address.ts'
import { hasInternalLoadBalancer } from '../../input/access.ts'
import { memoizeByIdentity } from '../../input/completeness.ts'
import type { Input } from '../../input/input.ts'
import { flattenValue } from '../report/flatten-value.ts'
import { isTlsOffloaded } from '../samples/offloaded-requests.ts'
import { type AccessAnswer, type AccessPath, type Guard, type MatchedRule, notFoundAnswer } from './answer.ts'
import { printBackend, resolveReachedBackend } from './backends.ts'
import { corsDetails } from './cors.ts'
import { buildRequestGuards, certificateHeaderGuards, clientAddressGuard } from './protections.ts'
import { unknownPortsLabel } from './sides.ts'
import {
  type Exposure,
  gatewayExposure,
  ingressExposure,
  vendorFilterGuards,
  vendorPolicyGuards,
} from './specified-paths.ts'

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
interface RuleMatch extends Exposure {
  readonly rule: MatchedRule | undefined
  readonly guards: readonly Guard[]
  readonly details: NonNullable<AccessAnswer['details']>
  readonly hasDefaultBodyLimit?: boolean
}

/** What all branches of a request have in common. */
interface MatchedRequest extends Simulation {
  readonly gateway: GatewayTrace | undefined
  readonly ruleMatch: RuleMatch
  /** The LoadBalancer and NodePort Services through which clients reach nginx. */
  readonly frontingServices: readonly Service[]
}

/** A branch's source ranges, authentication and limits (`protections`), and how it verifies client certificates. */
type BranchAccess = Pick<ReturnType<typeof extractAccessControls>, 'protections' | 'certificateMode'>

/**
 * Returns one path for each backend that may receive the request, or one for the response that the controller sends
 * itself.
 */
export function buildSimulatedAccessPaths(
  simulation: Simulation,
  { gatewayTrace, branches }: ControllerSimulation,
): readonly AccessPath[] {
  const { input, model, isForeignGateway } = simulation
  const ruleMatch =
    gatewayTrace === undefined ? ingressMatchOf(simulation, branches[0]) : routeMatchOf(simulation, gatewayTrace)
  const frontingServices = isForeignGateway ? [] : servicesExposingNginx(input, model, gatewayTrace?.port.gateway)
  const matchedRequest = { ...simulation, gateway: gatewayTrace, ruleMatch, frontingServices }
  return branches.flatMap((branch) => buildBranchAccessPaths(matchedRequest, branch))
}

function buildBranchAccessPaths(matchedRequest: MatchedRequest, branch: RequestBranch): readonly AccessPath[] {
  const { model, request, gateway, ruleMatch, frontingServices } = matchedRequest
  const { probability, trace, decision, features = model.plain } = branch
  const { rule, addressFilters } = ruleMatch
  const { protections, certificateMode, ...authPolicy } = extractAccessControls(model, request, branch, gateway)
  const isInternal =
    ruleMatch.isInternal || (frontingServices.length > 0 && frontingServices.every(hasInternalLoadBalancer))
  // What a client must satisfy to use the path. `alreadyAppliedFilter` records the source ranges that the simulator has
  // already applied. With TLS passthrough, nginx does not apply them.
  const conditions = {
    ...authPolicy,
    ...(!isPassthrough(branch) && { alreadyAppliedFilter: protections }),
    isInternal,
    addressFilters,
  }
  const objects = involvedObjects(matchedRequest, branch)
  // `decision.backends` has only the backends of a proxied HTTP request, so TLS passthrough uses `decision.targets`.
  // Reaching the controller's default backend does not count as being served.
  const servingBackends = (isPassthrough(branch) ? decision.ruleBackends : decision.receivingBackends).filter(
    ({ backend }) => backend.service !== undefined && backend.name !== defaultBackendName,
  )
  const isErrorPage = trace.steps.some(({ phase }) => phase === 'error-page')
  if (servingBackends.length === 0 || isErrorPage) {
    const answer = answerWithoutBackend(request, trace, hasSourceRanges(protections))
    const details = answer.redirect === 'https' ? {} : corsDetails(request, trace)
    return [{ ...conditions, probability, answer: { ...answer, details, rule, objects } }]
  }

  const guards = branchGuards(matchedRequest, branch, { protections, certificateMode })
  const details = {
    ...nonDefaultSettings(model)(features),
    ...ruleMatch.details,
    ...proxyDetails(trace),
    ...corsDetails(request, trace),
  }
  return servingBackends.map(({ backend, probability: backendProbability }) => {
    const service = backend.service as ObjectRef
    return {
      ...conditions,
      probability: probability * backendProbability,
      answer: {
        ...backendAnswer(matchedRequest, trace, service, backend),
        guards,
        details,
        rule,
        objects: [...objects, service],
      },
    }
  })
}

function isPassthrough({ decision }: RequestBranch): boolean {
  return decision.kind === 'proxied' && Boolean(decision.isPassthrough)
}

function hasSourceRanges({ allowed, denied }: BranchAccess['protections']): boolean {
  return allowed.length + denied.length > 0
}

/** Returns the objects, other than the backend's Service, whose fields may have determined a branch's result. */
function involvedObjects(
  { model, gateway, ruleMatch, frontingServices }: MatchedRequest,
  { target }: RequestBranch,
): readonly ObjectRef[] {
  const namespace = gateway?.rules[0]?.route.namespace ?? ''
  const extensionRefs = target?.filters.extensions ?? []
  return [
    ...ruleMatch.objects,
    ...controllerConfigMapRefs(model),
    ...frontingServices.map((one) => refOf(one, 'Service')),
    ...extensionRefs.map(({ kind = 'ConfigMap', name }) => ({ kind, name, namespace })),
  ]
}

function branchGuards(
  { model, request, isForeignGateway, ruleMatch, frontingServices }: MatchedRequest,
  branch: RequestBranch,
  { protections, certificateMode }: BranchAccess,
): readonly Guard[] {
  const { trace } = branch
  const guards = [...ruleMatch.guards]
  const { hasDefaultBodyLimit = false } = ruleMatch
  if (!isPassthrough(branch))
    guards.push(...buildRequestGuards({ model, request, trace, protections, certificateMode, hasDefaultBodyLimit }))
  // Other implementations do not set the client certificate headers.
  if (!isForeignGateway) guards.push(...certificateHeaderGuards(trace, certificateMode))
  if (hasSourceRanges(protections) && frontingServices.length > 0)
    guards.push(clientAddressGuard(servicesWithSnat(frontingServices, model)))
  return guards
}

/** Returns the answer for a request that reaches a backend, either proxied or by TLS passthrough. */
function backendAnswer(
  { input, snapshot }: Simulation,
  { outcome }: Trace,
  service: ObjectRef,
  backend: Backend,
): AccessAnswer {
  const path = outcome.kind === 'proxy' ? outcome.path : undefined
  const reached = { ...resolveReachedBackend(input, service, comparablePort(snapshot, service, backend)), path }
  const upstream = printBackend(reached)
  const text = outcome.kind === 'proxy' ? printOutcome({ ...outcome, upstream }) : `passes TLS through to ${upstream}`
  return { outcome: 'admitted', text, backends: [reached] }
}

/**
 * Returns a backend's Service port, or undefined if the Service is not in the input and its port numbers are unknown.
 */
function comparablePort(snapshot: ClusterSnapshot, { name, namespace }: ObjectRef, backend: Backend) {
  const hasUnknownPorts = snapshot.services.get(name, namespace)?.metadata?.labels?.[unknownPortsLabel]
  return hasUnknownPorts ? undefined : (backend.servicePort?.port ?? backend.port)
}

/**
 * Returns the answer for a request that reaches no backend: a denial, a redirect or an error from nginx. With
 * `hasRanges`, a denied address is attributed to source ranges.
 */
export function answerWithoutBackend(
  request: SimulatedRequest,
  { outcome, steps }: Trace,
  hasRanges: boolean,
): AccessAnswer {
  const { scheme, host, path } = request
  const hasStep = (fact: string): boolean => steps.some((step) => step.fact === fact)
  if (hasStep('address-denied'))
    return { outcome: 'not-admitted', text: 'answers 403', deniedBy: hasRanges ? 'source ranges' : 'denial' }
  if (outcome.kind === 'other') return { outcome: 'not-admitted', text: printOutcome(outcome) }
  if (outcome.kind !== 'answer') return notFoundAnswer
  const { status, location } = outcome
  if (location === undefined) {
    // A 503 is a denial by the controller, unless the backend merely has no endpoints. 444 closes the connection.
    const isDenial = [401, 403, 444, 503].includes(status) && !hasStep('no-endpoints')
    return { outcome: 'not-admitted', text: printOutcome(outcome), status, deniedBy: isDenial ? 'denial' : undefined }
  }
  const secureUrl = `https://${host}${path}`
  // `isTlsOffloaded` means that a proxy in front of nginx has terminated the client's TLS connection.
  if (isTlsOffloaded(request) && location === secureUrl)
    return {
      outcome: 'not-admitted',
      text: `answers ${status} to the URL that the client asked for: a redirect loop`,
      status,
    }
  // ingress-nginx drops a trailing slash from this redirect.
  if (scheme === 'http' && [secureUrl, secureUrl.replace(/\/(?=\?|$)/, '')].includes(location))
    return {
      outcome: 'not-admitted',
      text: `answers ${status} to the same URL with https`,
      status,
      redirect: 'https',
      deniedBy: 'HTTPS redirect',
    }
  // The redirect goes to the same URL over HTTPS, but on an explicit port.
  const isToTlsPort = scheme === 'http' && location.replace(/:\d+\//, '/') === secureUrl
  return {
    outcome: 'not-admitted',
    status,
    redirect: isToTlsPort ? 'https' : 'elsewhere',
    // `https://example.org` becomes `https://example.org/`, so that both spellings compare equal.
    text: printOutcome({ ...outcome, location: location.replace(/^https?:\/\/[^/?]+$/, '$&/') }),
  }
}

function ingressMatchOf({ input, model, request }: Simulation, { decision }: RequestBranch): RuleMatch {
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
  // The loss of a guard with `isReportedOnlyForRoutes` is reported only if a Gateway API route is involved, as in a migration.
  const guards: Guard[] = annotations
    .filter((key) => key.endsWith('-snippet'))
    .map((key) => ({ name: `whatever its ${key} enforces`, isReportedOnlyForRoutes: true }))
  if (server?.passthrough || annotations.includes('ssl-passthrough'))
    guards.push({ name: 'TLS passthrough', isReportedOnlyForRoutes: true })
  const hasCertificate = server?.host !== '_' && Object.hasOwn(model.tls.hosts, server?.host ?? '')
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
    hasDefaultBodyLimit: !annotations.includes('proxy-body-size') && model.settings['proxy-body-size'] === '1m',
  }
}

/** Counts the conditions of a route match other than a path prefix or regex. */
function countConditions({ exact, method, headers, query }: GatewayTrace['rules'][number]['match']): number {
  return [exact, method, headers, query].flatMap((condition): unknown => condition ?? []).length
}

function routeMatchOf({ input, request, isForeignGateway }: Simulation, gatewayTrace: GatewayTrace): RuleMatch {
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

/**
 * Reports the `ssl-client-cert` header as a detail. The trace cannot show it, because the simulated client has no
 * certificate.
 */
function certificateDetail({ scheme }: SimulatedRequest, isPassed: boolean): AccessAnswer['details'] {
  return isPassed && scheme === 'https' ? { "the client's certificate": 'is sent in ssl-client-cert' } : {}
}

/** Returns the controller's ConfigMap, if it has one. */
function controllerConfigMapRefs({ options }: Model): readonly ObjectRef[] {
  const [namespace = '', name] = (options.configMap ?? '').split('/')
  return name === undefined ? [] : [{ kind: 'ConfigMap', namespace, name }]
}

/**
 * Returns a function that takes a location's settings (`features`) and lists those that differ from the defaults
 * (`plain`). It lists only settings whose effect a single request does not show, such as affinity and timeouts.
 */
const nonDefaultSettings = memoizeByIdentity(({ plain }: Model) => {
  const defaults = flattenValue(plain)
  const isInvisibleInTrace = (leaf: string): boolean =>
    /^(affinity|balancing|mirror|error-handling|proxy|external-auth)\./.test(leaf) &&
    !/\.(bodySize|requestBuffering|url|host|responseHeaders)$/.test(leaf)
  return memoizeByIdentity((features: Model['plain']) =>
    Object.fromEntries(
      [...flattenValue(features)].filter(([leaf, value]) => isInvisibleInTrace(leaf) && defaults.get(leaf) !== value),
    ),
  )
})

/**
 * Headers that are not compared as text, because they depend on the client or are compared by their effect in a
 * browser.
 */
const omittedHeader = /^(x-real-ip|x-forwarded-for|strict-transport-security|vary|access-control-.*)$/

/** Returns the request and response headers of a proxied request, and the protocol that nginx uses to the backend. */
function proxyDetails({ outcome, responseHeaders }: Trace): AccessAnswer['details'] {
  if (outcome.kind !== 'proxy') return {}
  const details: Record<string, string> = {}
  for (const [label, headers] of Object.entries({ request: outcome.headers, response: responseHeaders }))
    for (const [name, value] of Object.entries(headers))
      if (!omittedHeader.test(name)) details[`${label} header ${name}`] = value
  details['protocol'] = { proxy_pass: 'HTTP/1.1', grpc_pass: 'HTTP/2' }[outcome.by] ?? 'FastCGI'
  return details
}
