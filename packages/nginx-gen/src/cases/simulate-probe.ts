// Checks one request of a test scenario (a "probe") with the nginx simulator. Assertions that follow from the
// configuration alone are evaluated; the others are skipped with a reason.
//
// Simulating a request gives a `Trace`: the server and location that nginx picks, its steps, and an `outcome`. The
// outcome `proxy` is a request to a backend (a Service port). The trace's `decision` lists the backends that may get
// the request, each with its probability. `environment.backends` are something else: the scenario's test servers.

import type { ProbeResult } from '@kubewire/kube-model/cases'
import { checkExpectBlock } from '@kubewire/kube-model/internal'
import type { Model } from '../read/model/model.ts'
import type { ServingBackend } from '../simulate/canary.ts'
import { printOutcome } from '../simulate/explain.ts'
import type { LuaPort } from '../simulate/lua-port.ts'
import { modelLua } from '../simulate/model-lua.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { simulateSource } from '../simulate/run.ts'
import { type RequestBranch, simulateController } from '../simulate/simulate-controller.ts'
import type { SourceNode } from '../simulate/source-tree.ts'
import type { RequestOutcome, Trace } from '../simulate/trace.ts'
import { findUndecided, printUndecided, responseHeaderPart, responseStatus } from '../simulate/undecided.ts'
import { type AssertionResults, checkHeaders } from './header-assertions.ts'
import { type BackendSpec, type ExpectSpec, expectKeys, type RequestSpec } from './ingress-case.ts'
import {
  outcomeMismatches,
  type ProbeEnvironment,
  predictBackendStatus,
  upstreamAliases,
} from './outcome-assertions.ts'
import { whyNotSimulated, whyRuntimeDependent, whyUndecided } from './skip-reasons.ts'

/** The configuration and test backends against which `simulateProbe` runs a request. */
export interface SimulatedWorld {
  readonly tree: readonly SourceNode[]
  readonly model: Model
  /** Simulates the Lua code in nginx. Default: `modelLua(model)`. */
  readonly lua?: LuaPort
  readonly backends: readonly BackendSpec[]
}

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
    .map(({ trace, decision }) => whyUndecided(decision, trace) ?? whyRuntimeDependent(trace, spec, model))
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
  for (const branch of branches) {
    const { trace, decision } = branch
    checkOutcome(
      decidedAssertions(spec, branch, environment, results),
      decision.receivingBackends,
      trace.outcome,
      environment,
      results,
    )
    checkHeaders(spec, branch, environment.model, results)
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

/** Returns `expect` without the assertions on an undecided status or redirect, which count as unevaluated. */
function decidedAssertions(
  { expect = {} }: RequestSpec,
  { trace, decision }: RequestBranch,
  { backends }: ProbeEnvironment,
  { unevaluated }: AssertionResults,
): ExpectSpec {
  const decided = { ...expect }
  // Only a test server is known to answer 200 for an error page.
  const isUnknownPage = trace.beforeErrorPage !== undefined && decision.status === undefined && backends.length === 0
  for (const key of ['status', 'notStatus', 'location'] as const) {
    const undecided = findUndecided(trace, key === 'location' ? responseHeaderPart(key) : responseStatus)
    if (expect[key] === undefined || !(undecided || isUnknownPage)) continue
    unevaluated.push(`${key} (${undecided ? printUndecided(undecided) : 'the Service of the error page chooses it'})`)
    delete decided[key]
  }
  return decided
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
  expect: ExpectSpec,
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
    const isTestServer = environment.backends.some((backend) => backend.name === name)
    // The simulator picks a Service, but not an endpoint within it. If `name` is a test server whose Service has
    // several endpoints, its share of the requests is therefore unknown.
    if (isTestServer && matching.some(({ backend }) => backend.endpoints.length > 1))
      unevaluated.push(`distribution of ${name}`)
    else if (count < min || count > max)
      failures.push(`distribution of ${name}: expected ${min} to ${max}, found ${count}`)
  }
}
