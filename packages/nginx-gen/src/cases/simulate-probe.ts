// Checks one request of a test scenario (a "probe") with the nginx simulator. Used by run-ingress-case.ts. Assertions
// that follow from the configuration alone are evaluated; the others are skipped with a reason. An "echo server" is a
// test backend of the scenario that normally responds with 200.
//
// Simulating a request gives a `Trace`: the server and location that nginx picks, its steps, and an `outcome`. The
// outcome `answer` is a response from nginx itself, `proxy` a request to a backend, `refused` no response at all, and
// `other` a handler that is not simulated, named in `by`. A `Decision` summarizes a trace, and lists the backends that
// may get the request, each with its probability.

import type { ProbeResult } from '@kubewire/kube-model/cases'
import { checkExpectBlock } from '@kubewire/kube-model/internal'
import { mayHitMatchLimit } from '../language/values/pattern.ts'
import { defaultBackendName } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import type { ServingBackend } from '../simulate/canary.ts'
import type { Decision } from '../simulate/decide.ts'
import { printOutcome } from '../simulate/explain.ts'
import type { LuaPort } from '../simulate/lua-port.ts'
import { modelLua } from '../simulate/model-lua.ts'
import { isInspected } from '../simulate/modsecurity.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { simulateSource } from '../simulate/run.ts'
import { type RequestBranch, simulateController } from '../simulate/simulate-controller.ts'
import type { SourceNode } from '../simulate/source-tree.ts'
import type { RequestOutcome, Trace } from '../simulate/trace.ts'
import { fits as equalsOrMatches } from './fits.ts'
import { type AssertionResults, checkHeaders } from './header-assertions.ts'
import { type BackendSpec, type ExpectSpec, expectKeys, type RequestSpec } from './ingress-case.ts'

/** The configuration and test backends against which `simulateProbe` runs a request. */
export interface SimulatedWorld {
  readonly tree: readonly SourceNode[]
  readonly model: Model
  /** Simulates the Lua code in nginx. Default: `modelLua(model)`. */
  readonly lua?: LuaPort
  readonly backends: readonly BackendSpec[]
}

type ProbeEnvironment = Pick<SimulatedWorld, 'model' | 'backends'>

/** Simulates one request against `world.tree` and checks its `expect`. `probe` is the name of the result. */
export function simulateProbe(probe: string, spec: RequestSpec, world: SimulatedWorld): ProbeResult {
  const lua = world.lua ?? modelLua(world.model)
  return checkRequest(probe, spec, world, (request) => simulateSource(world.tree, request, { lua }))
}

/**
 * Simulates one request and checks its `expect`. The caller supplies `traceIngresses`, which simulates the request if
 * no Gateway handles it.
 */
export function checkRequest(
  probe: string,
  spec: RequestSpec,
  environment: ProbeEnvironment,
  traceIngresses: (request: SimulatedRequest) => Trace,
): ProbeResult {
  const problem = checkExpectBlock(spec.expect, expectKeys)
  if (problem !== undefined) return { probe, outcome: 'failed', detail: problem }
  const reason = whyNotSimulated(spec)
  if (reason !== undefined) return { probe, outcome: 'skipped', detail: reason }
  const { model } = environment
  const request = requestOf(spec, model)
  // Gateway listeners are matched by the port of the URL, while Ingresses are served on nginx's own ports.
  const defaultPort = spec.scheme === 'https' ? 443 : 80
  const port = Number(/:(\d+)$/.exec(request.host)?.[1] ?? defaultPort)
  // `branches` has one element for each weighted backend of a route. An Ingress has only one, even with a canary.
  const { gatewayTrace, branches } = simulateController(model, { ...request, port }, /* gateway */ undefined, () =>
    traceIngresses(request),
  )
  if (gatewayTrace?.isUncertain) return { probe, outcome: 'skipped', detail: 'a regex cannot be simulated' }
  const skipReason = branches
    .map(({ trace, decision }) => whyUndecided(decision, trace) ?? whyRuntimeDependent(trace, spec, environment))
    .find((branchReason) => branchReason !== undefined)
  if (skipReason !== undefined) return { probe, outcome: 'skipped', detail: skipReason }
  return checkBranches(probe, spec, branches, environment)
}

/** Checks `expect` against each branch. It passes only if every assertion could be evaluated, and holds. */
function checkBranches(
  probe: string,
  spec: RequestSpec,
  branches: readonly RequestBranch[],
  environment: ProbeEnvironment,
): ProbeResult {
  // The checks below add to these two lists.
  const results: AssertionResults = {
    failures: [],
    unevaluated: runtimeOnlyKeys.filter((key) => spec.expect?.[key] !== undefined),
  }
  for (const { trace, decision } of branches) {
    checkOutcome(spec, decision.receivingBackends, trace.outcome, environment, results)
    checkHeaders(spec, trace, results)
  }
  const servingBackends = branches.flatMap(({ probability, decision }) =>
    decision.receivingBackends.map((serving) => ({ ...serving, probability: serving.probability * probability })),
  )
  checkDistribution(spec, servingBackends, environment, results)
  const { failures, unevaluated } = results
  if (failures.length > 0)
    return {
      probe,
      outcome: 'failed',
      detail: `${failures.join('\n')}\nsimulated: ${branches.map(({ trace }) => printResult(trace)).join(' or ')}`,
    }
  if (unevaluated.length === 0) return { probe, outcome: 'passed' }
  return { probe, outcome: 'skipped', detail: `needs a running nginx: ${unevaluated.join(', ')}` }
}

function requestOf(spec: RequestSpec, { options, servers }: Model): SimulatedRequest {
  const { httpPort, httpsPort, sslPassthrough, passthroughProxyPort } = options
  const isPassthroughHost = servers.some(({ host, passthrough }) => passthrough && host === spec.host)
  // With SSL passthrough, the HTTPS port forwards the TLS connections of all other hosts to an internal port.
  const tlsPort = sslPassthrough && !isPassthroughHost ? passthroughProxyPort : httpsPort
  return {
    host: spec.host ?? '127.0.0.1',
    path: spec.path ?? '/',
    method: spec.method ?? 'GET',
    headers: { Accept: '*/*', ...spec.headers },
    port: spec.scheme === 'https' ? tlsPort : httpPort,
    ...(spec.scheme === undefined ? {} : { scheme: spec.scheme }),
    ...(spec.client === undefined ? {} : { clientAddress: spec.client }),
  }
}

/** Prints the outcome of a trace, with a hint if the cause is a Service without endpoints. */
function printResult({ outcome, steps }: Trace): string {
  const cause = steps.find(({ fact }) => fact === 'no-endpoints')
  return printOutcome(outcome) + (cause === undefined ? '' : `: ${cause.what} (add its workload or an EndpointSlice)`)
}

/** The keys of `expect` that only a running nginx can evaluate. A probe with one is skipped, unless it fails. */
const runtimeOnlyKeys: readonly (keyof ExpectSpec)[] = [
  'seen',
  'notSeen',
  'statuses',
  'sameBackend',
  'setCookie',
  'tlsSubject',
  'httpVersion',
  'bodyLacks',
  'locationLacks',
  'upstreamLacks',
  'reply',
  'refused',
]

/**
 * Checks status, redirect, backend and upstream path. With a weighted canary, each assertion must hold for both
 * backends.
 */
function checkOutcome(
  { expect = {} }: RequestSpec,
  servingBackends: readonly ServingBackend[],
  outcome: RequestOutcome,
  environment: ProbeEnvironment,
  { failures, unevaluated }: AssertionResults,
): void {
  if (outcome.kind !== 'proxy') {
    failures.push(...outcomeMismatches(expect, outcome, environment))
    return
  }
  const outcomes = servingBackends.map(({ backend }) => ({ ...outcome, upstream: backend.name }))
  failures.push(...new Set(outcomes.flatMap((proxied) => outcomeMismatches(expect, proxied, environment))))
  const expectsStatus = (expect.status ?? expect.notStatus) !== undefined
  const isStatusUnknown = outcomes.some((proxied) => predictBackendStatus(proxied, environment) === undefined)
  if (expectsStatus && isStatusUnknown) unevaluated.push('status')
  if (expect.location !== undefined) unevaluated.push('location')
}

/** Checks `expect.distribution` against the expected number of requests per backend: probability times `repeat`. */
function checkDistribution(
  { expect = {}, repeat = 1 }: RequestSpec,
  servingBackends: readonly ServingBackend[],
  environment: ProbeEnvironment,
  { failures, unevaluated }: AssertionResults,
): void {
  for (const [name, [min, max]] of Object.entries(expect.distribution ?? {})) {
    const matching = servingBackends.filter(({ backend }) => upstreamAliases(backend.name, environment).includes(name))
    const count = Math.round(repeat * matching.reduce((sum, { probability }) => sum + probability, 0))
    const isTestBackend = environment.backends.some((backend) => backend.name === name)
    // The simulator picks a Service, but not an endpoint within it. If `name` is a test backend whose Service has
    // several endpoints, its share of the requests is therefore unknown.
    if (isTestBackend && matching.some(({ backend }) => backend.endpoints.length > 1))
      unevaluated.push(`distribution of ${name}`)
    else if (count < min || count > max)
      failures.push(`distribution of ${name}: expected ${min} to ${max}, found ${count}`)
  }
}

// Returns why this kind of request cannot be simulated, or `undefined` if it can.
function whyNotSimulated(spec: RequestSpec): string | undefined {
  if (spec.tcp !== undefined || spec.udp !== undefined) return 'stream services need a running nginx'
  if (spec.jar !== undefined) return 'cookies need a running nginx'
  if (spec.clientCert !== undefined || spec.sni !== undefined) return 'the TLS handshake needs a running nginx'
  if (spec.bodySize !== undefined) return 'sizes need a running nginx'
  return undefined
}

/** Returns why the simulator could not determine the outcome, or `undefined` if it could. */
function whyUndecided(decision: Decision, { outcome }: Trace): string | undefined {
  switch (decision.kind) {
    case 'proxied':
      return decision.isPassthrough ? 'SSL passthrough needs a running nginx' : undefined
    case 'needs-credentials':
      // nginx rejects a request without credentials itself, so that outcome is known.
      return outcome.kind === 'answer' ? undefined : 'the result depends on authentication'
    case 'unknown':
      if (decision.by === 'regex') return 'a regex cannot be simulated'
      return outcome.kind === 'other' ? `${outcome.by} answers` : 'the upstream is not a Service'
    case 'redirected':
    case 'denied':
    case 'no-endpoints':
      return outcome.kind === 'other' ? `${outcome.by} answers` : undefined
  }
}

// Returns why the real result may differ from the simulated one (TLS handshake, rate limits, …), or `undefined`.
// `trace.location` lists the matched location blocks, outermost first.
function whyRuntimeDependent(trace: Trace, spec: RequestSpec, { model }: ProbeEnvironment): string | undefined {
  if (trace.server?.children.some((node) => node.name === 'ssl_verify_client'))
    return 'the TLS handshake needs a running nginx'
  const isLimited = trace.location.some(({ children }) =>
    children.some(({ name }) => /^limit_(?:req|conn)$/.test(name)),
  )
  if (isLimited && spec.repeat !== undefined) return 'rate limits need a running nginx'
  const { settings } = model
  const isForwarded = Object.keys(spec.headers ?? {}).some(
    (name) => name.toLowerCase() === settings['forwarded-for-header'].toLowerCase(),
  )
  if (isForwarded && (settings['use-forwarded-headers'] || settings['enable-real-ip']))
    return 'the real-IP module needs a running nginx'
  // A regex has no known result if PCRE may give up at its match limit. The paths are read from the model, because
  // they may be in the Lua routing table instead of nginx.conf.
  const paths = model.servers.find(({ host, usesRegex }) => usesRegex && host === spec.host)?.locations ?? []
  if (paths.some(({ route }) => mayHitMatchLimit(route.path, spec.path ?? ''))) return 'a regex cannot be simulated'

  if (trace.outcome.kind !== 'proxy') return undefined
  // If ModSecurity inspects the request, an expected 403 may come from its rules, which are not simulated.
  if (isInspected(model, trace) && [spec.expect?.status].flat().includes(403))
    return 'ModSecurity rules need a running nginx'
  // The header `X-Echo-Status` makes an echo server respond with that status.
  const setsEchoStatus = Object.keys(spec.headers ?? {}).some((name) => name.toLowerCase() === 'x-echo-status')
  if (setsEchoStatus && trace.location.length > 0) return 'the result depends on the backend response'

  return undefined
}

/** Returns a message for each assertion on status, redirect, backend or upstream path that `outcome` contradicts. */
function outcomeMismatches(expect: ExpectSpec, outcome: RequestOutcome, environment: ProbeEnvironment): string[] {
  return [...responseMismatches(expect, outcome, environment), ...backendMismatches(expect, outcome, environment)]
}

/** Checks what the client receives: the status and the redirect. */
function responseMismatches(expect: ExpectSpec, outcome: RequestOutcome, environment: ProbeEnvironment): string[] {
  const mismatches: string[] = []
  const { location } = expect
  // `status: null` allows any status, like a missing `status`.
  const expectedStatus = expect.status ?? undefined
  if (outcome.kind === 'refused') {
    if (location !== undefined) mismatches.push(`location: expected ${location}, found no response`)
    if (expectedStatus !== undefined)
      mismatches.push(`status: expected ${JSON.stringify(expectedStatus)}, found no response`)
    return mismatches
  }
  const status = outcome.kind === 'answer' ? outcome.status : predictBackendStatus(outcome, environment)
  if (status !== undefined) {
    if (expectedStatus !== undefined && !matchesStatus(expectedStatus, status))
      mismatches.push(`status: expected ${JSON.stringify(expectedStatus)}, found ${status}`)
    if ([expect.notStatus].flat().includes(status)) mismatches.push(`status: must not be ${status}`)
  }
  if (location !== undefined && outcome.kind === 'answer' && !equalsOrMatches(location, outcome.location))
    mismatches.push(`location: expected ${location}, found ${outcome.location}`)
  return mismatches
}

/** `expected` is a status code, a list of them, or text such as `/regex/`. */
function matchesStatus(expected: NonNullable<ExpectSpec['status']>, status: number): boolean {
  return typeof expected === 'string' ? equalsOrMatches(expected, String(status)) : [expected].flat().includes(status)
}

/** Checks which backend receives the request, and with which path. */
function backendMismatches(expect: ExpectSpec, outcome: RequestOutcome, environment: ProbeEnvironment): string[] {
  const mismatches: string[] = []
  if (outcome.kind !== 'proxy') {
    if (expect.backend !== undefined) mismatches.push(`backend: expected ${expect.backend}, found none`)
    if (expect.upstream !== undefined) mismatches.push('upstream: no backend gets the request')
    return mismatches
  }
  const names = upstreamAliases(outcome.upstream, environment)
  if (expect.backend !== undefined && !names.includes(expect.backend)) {
    mismatches.push(`backend: expected ${expect.backend}, found ${names.join(' or ') || 'none'}`)
  }
  const path = expect.upstream?.path
  if (path !== undefined && !equalsOrMatches(path, outcome.path))
    mismatches.push(`upstream path: expected ${path}, found ${outcome.path}`)
  return mismatches
}

// Predicts the backend's status: 200 for an echo server, 404 for the built-in default backend, otherwise `undefined`.
// In a scenario without `backends`, every endpoint counts as an echo server.
function predictBackendStatus(outcome: RequestOutcome, environment: ProbeEnvironment): number | undefined {
  if (outcome.kind !== 'proxy') return undefined
  const backend = environment.model.backends.find(({ name }) => name === outcome.upstream)
  if (outcome.upstream === defaultBackendName && backend?.service === undefined) return 404
  return echoServerNames(outcome.upstream, environment).length === 0 ? undefined : 200
}

// Returns the names by which a scenario may refer to an upstream: its echo servers, its Service (`shop/tea` or
// `shop/tea:http`), and the upstream's own name.
function upstreamAliases(upstream: string, environment: ProbeEnvironment): readonly string[] {
  const { service, port } = environment.model.backends.find((backend) => backend.name === upstream) ?? {}
  const echoServers = environment.backends.length === 0 ? [] : echoServerNames(upstream, environment)
  if (service === undefined) return [...echoServers, upstream]
  const serviceKey = `${service.namespace}/${service.name}`
  return [...echoServers, serviceKey, `${serviceKey}:${port}`, upstream]
}

/**
 * Returns the names of the echo servers behind an upstream. In a scenario without `backends`, it returns the endpoint
 * addresses.
 */
function echoServerNames(upstream: string, { model, backends }: ProbeEnvironment): readonly string[] {
  const endpoints = model.backends.find((backend) => backend.name === upstream)?.endpoints ?? []
  if (backends.length === 0) return endpoints.map(({ address }) => address)
  return endpoints.flatMap(({ address, port }) =>
    backends
      .filter(({ role }) => (role ?? 'echo') === 'echo')
      .filter((server) => server.address === address && server.port === port)
      .map(({ name }) => name),
  )
}
