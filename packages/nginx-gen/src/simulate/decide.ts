// Classifies a trace, the steps that nginx would take for a simulated request, as one outcome such as proxied,
// redirected or denied. The commands `kubewire explain` and `kubewire diff`, the test helpers and the web UI all use
// this result, so they cannot interpret a trace differently.
//
// A trace's own `outcome` is coarser: `proxy`, `answer` (nginx responds itself), `refused` (the connection fails) or
// `other`. The tags on its steps (`fact`) say why. `by` in the result names what decided the request.

import { type Problem, printRef } from '@kubewire/kube-model'
import { type Backend, defaultBackendName } from '../read/model/backend.ts'
import type { Location } from '../read/model/location.ts'
import type { Model } from '../read/model/model.ts'
import type { Server } from '../read/model/server.ts'
import { backendsByName, type ServingBackend, servingBackends } from './canary.ts'
import { findServerForHost, findTracedLocation } from './find-server.ts'
import { normalizeHostHeader, type SimulatedRequest } from './request.ts'
import type { Trace, TraceStep } from './trace.ts'

/** The classified outcome of a request. */
export type DecisionOutcome =
  | { readonly kind: 'proxied'; readonly isPassthrough: boolean }
  | { readonly kind: 'redirected'; readonly url: string }
  /**
   * `listener`: the connection fails. `no-rule`: no rule matches, which gives 404. `address`: the client's address is
   * not allowed. `directive`: any other response from nginx itself, such as the `return` of a snippet.
   */
  | { readonly kind: 'denied'; readonly by: 'listener' | 'no-rule' | 'address' | 'directive' }
  /** The request is denied because a setting cannot be applied. `problems` is empty if the caller passed none. */
  | { readonly kind: 'denied'; readonly by: 'problem'; readonly problems: readonly Problem[] }
  | { readonly kind: 'needs-credentials'; readonly by: 'password' | 'subrequest' | 'certificate' }
  | { readonly kind: 'no-endpoints' }
  /**
   * The outcome is unknown because a regex cannot be evaluated, static files or Lua serve the request, or the upstream
   * is not a Service.
   */
  | { readonly kind: 'unknown'; readonly by: 'regex' | 'content' | 'upstream' }

/**
 * An outcome with the details that the simulation found. The details assume that credentials are accepted, and that a
 * regex that cannot be evaluated does not match.
 */
export type Decision = DecisionOutcome & DecisionDetails

interface DecisionDetails {
  /** The response status, if the controller responds itself instead of a backend. */
  readonly status: number | undefined
  /** The status before an error page replaced the response. */
  readonly originalStatus?: number | undefined
  /** The backends of the matching rule, even if the request does not reach them. */
  readonly ruleBackends: readonly ServingBackend[]
  /** The backends that receive the request over HTTP, including the built-in default backend. */
  readonly receivingBackends: readonly ServingBackend[]
  /** `server` and `location` are `undefined` for a request to a Gateway. */
  readonly server: Server | undefined
  readonly location: Location | undefined
}

/**
 * Classifies the trace of a request, and finds the server, location and backends in the model.
 *
 * @param problems - the translation's problems, which explain why a location denies requests
 */
export function decideRequest(
  model: Model,
  request: SimulatedRequest,
  trace: Trace,
  problems: readonly Problem[] = [],
): Decision {
  const final = decideResponse(model, request, trace, problems)
  if (trace.beforeErrorPage === undefined) return final
  // An error page changes what the client receives, but neither the matching rule nor the cause.
  const steps = trace.steps.slice(
    0,
    trace.steps.findIndex(({ phase }) => phase === 'error-page'),
  )
  const original = decideResponse(model, request, { ...trace, ...trace.beforeErrorPage, steps }, problems)
  return {
    ...original,
    originalStatus: original.status,
    status: final.status,
    receivingBackends: final.receivingBackends,
  }
}

function decideResponse(model: Model, request: SimulatedRequest, trace: Trace, problems: readonly Problem[]): Decision {
  const { outcome } = trace
  const server = trace.isGateway ? undefined : findServerForHost(model, normalizeHostHeader(request.host))
  const { location, ruleBackends } = hasTag(trace, 'passthrough')
    ? matchPassthroughRule(model, server)
    : matchHttpRule(model, server, request, trace)
  const receivingBackends = outcome.kind === 'proxy' ? findReceivingBackends(model, outcome.upstream, request) : []
  const isBuiltIn = receivingBackends.length > 0 && receivingBackends.every(({ backend }) => isBuiltInBackend(backend))
  const builtInStatus = isBuiltIn ? 404 : undefined
  const status = ('status' in outcome ? outcome.status : undefined) ?? builtInStatus
  const details = { status, ruleBackends, receivingBackends, server, location }
  return { ...details, ...classifyOutcome(request, trace, details, problems) }
}

/** The location that matches a request, and its backends. */
type MatchedRule = Pick<DecisionDetails, 'location' | 'ruleBackends'>

/**
 * With SSL passthrough, a connection reaches no location, so no variables are set. It goes to the backend of `/`, and
 * never to a canary.
 */
function matchPassthroughRule(model: Model, server: Server | undefined): MatchedRule {
  const location = server?.locations.find(({ route }) => route.rulePath === '/')
  const backend = backendsByName(model).get(location?.route.backend ?? '')
  return { location, ruleBackends: backend === undefined ? [] : [{ backend, probability: 1 }] }
}

function matchHttpRule(model: Model, server: Server | undefined, request: SimulatedRequest, trace: Trace): MatchedRule {
  return {
    location: findTracedLocation(server, trace),
    ruleBackends: servingBackends(model, trace.variables['proxy_upstream_name'], request),
  }
}

/** Returns the backend that nginx proxies to, or its canary, or both. */
function findReceivingBackends(
  model: Model,
  upstream: string | undefined,
  request: SimulatedRequest,
): readonly ServingBackend[] {
  const backends = servingBackends(model, upstream, request)
  // In a canary pair, the share of a backend without endpoints gets 503, so that backend is omitted.
  return backends.length > 1 ? backends.filter(({ backend }) => backend.endpoints.length > 0) : backends
}

/** Reports whether a backend is the controller's built-in default backend, which answers 404. */
export function isBuiltInBackend({ name, service }: Backend): boolean {
  return name === defaultBackendName && service === undefined
}

/**
 * Determines the outcome. The checks roughly follow the request through nginx, from the connection to the response, and
 * the first that applies decides.
 */
function classifyOutcome(
  request: SimulatedRequest,
  trace: Trace,
  details: DecisionDetails,
  problems: readonly Problem[],
): DecisionOutcome {
  return (
    classifyConnection(trace, details, problems) ??
    classifyRouting(trace, details, problems) ??
    classifyAccess(trace) ??
    classifyResponse(request, trace, details)
  )
}

/** Returns the outcome if the listener or the host's TLS settings decide it. */
function classifyConnection(
  trace: Trace,
  { server }: DecisionDetails,
  problems: readonly Problem[],
): DecisionOutcome | undefined {
  if (trace.outcome.kind === 'refused') return { kind: 'denied', by: 'listener' }
  if (hasTag(trace, 'passthrough')) return { kind: 'proxied', isPassthrough: true }
  // `denied` marks client certificate settings that cannot be applied, so that requests are denied instead.
  if (server?.clientAuth?.kind === 'denied') return denialFromProblems(problems, server.locations)
  return undefined
}

/** Returns the outcome if the location is uncertain, has settings that cannot be applied, or has no endpoints. */
function classifyRouting(
  trace: Trace,
  { location }: DecisionDetails,
  problems: readonly Problem[],
): DecisionOutcome | undefined {
  if (hasTag(trace, 'unknown-regex')) return { kind: 'unknown', by: 'regex' }
  // A denied location may still redirect, for example to HTTPS, before it would answer 503.
  if (location?.denied !== undefined && redirectUrlOf(trace) === undefined)
    return denialFromProblems(problems, [location])
  if (hasTag(trace, 'no-endpoints')) return { kind: 'no-endpoints' }
  return undefined
}

/** Returns the outcome if nginx's access phase decides it. */
function classifyAccess(trace: Trace): DecisionOutcome | undefined {
  if (hasTag(trace, 'address-denied')) return { kind: 'denied', by: 'address' }
  if (hasTag(trace, 'needs-password')) return { kind: 'needs-credentials', by: 'password' }
  if (hasTag(trace, 'needs-subrequest')) return { kind: 'needs-credentials', by: 'subrequest' }
  return undefined
}

/** Classifies any other request by its response, or by the backend that it goes to. */
function classifyResponse(
  request: SimulatedRequest,
  trace: Trace,
  { status, receivingBackends, server, location }: DecisionDetails,
): DecisionOutcome {
  const { outcome } = trace
  const url = redirectUrlOf(trace)
  if (url !== undefined) return { kind: 'redirected', url }
  // `classifyConnection` has already dealt with `denied`.
  const clientAuth = server?.clientAuth?.kind === 'denied' ? undefined : server?.clientAuth
  // The simulated client has no certificate. That counts as missing credentials if the server requires one, or checks
  // its common name (`matchCn`), although the trace then shows only a `return 403`.
  const verifiesCertificate = request.scheme === 'https' && clientAuth?.verifyClient === 'on'
  if (clientAuth?.matchCn !== undefined || verifiesCertificate) return { kind: 'needs-credentials', by: 'certificate' }
  if (outcome.kind === 'other') return { kind: 'unknown', by: 'content' }
  if (outcome.kind === 'answer')
    return { kind: 'denied', by: status === 404 && location === undefined ? 'no-rule' : 'directive' }
  if (receivingBackends.some(({ backend }) => isBuiltInBackend(backend)) && status !== undefined)
    return { kind: 'denied', by: 'no-rule' }
  return receivingBackends.length > 0 ? { kind: 'proxied', isPassthrough: false } : { kind: 'unknown', by: 'upstream' }
}

function redirectUrlOf({ outcome }: Trace): string | undefined {
  return outcome.kind === 'answer' ? outcome.location : undefined
}

function hasTag({ steps }: Trace, tag: TraceStep['fact']): boolean {
  return steps.some((step) => step.fact === tag)
}

/** Explains a denial by the problems of the locations' Ingresses, or else by those of a ConfigMap. */
function denialFromProblems(problems: readonly Problem[], locations: readonly Location[]): DecisionOutcome {
  const owners = new Set(locations.flatMap(({ route }) => (route.ingress ? printRef(route.ingress) : [])))
  const denying = problems.filter(({ effect }) => effect === 'denies' || effect === 'rejects')
  const ofIngress = denying.filter(({ object }) => owners.has(printRef(object)))
  return {
    kind: 'denied',
    by: 'problem',
    problems: ofIngress.length > 0 ? ofIngress : denying.filter(({ object }) => object.kind === 'ConfigMap'),
  }
}
