// Compares the outcome of a simulated request with the status, redirect, backend and upstream path that a test scenario
// expects.
//
// The outcome `answer` is a response from nginx itself, `refused` no response at all, and `proxy` a request to an
// *upstream*: a Service port with its endpoints. An *echo server* is a test server of the scenario that acts as an
// endpoint, and normally responds with 200. A scenario's `expect.backend` may name either.

import { defaultBackendName } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import type { RequestOutcome } from '../simulate/trace.ts'
import { fits as equalsOrMatches } from './fits.ts'
import type { BackendSpec, ExpectSpec } from './ingress-case.ts'

export interface ProbeEnvironment {
  /** The translated cluster. Its `backends` are the upstreams. */
  readonly model: Model
  /** The scenario's test servers. */
  readonly backends: readonly BackendSpec[]
}

/** Returns a message for each assertion on status, redirect, backend or upstream path that `outcome` contradicts. */
export function outcomeMismatches(
  expect: ExpectSpec,
  outcome: RequestOutcome,
  environment: ProbeEnvironment,
): string[] {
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
export function predictBackendStatus(outcome: RequestOutcome, environment: ProbeEnvironment): number | undefined {
  if (outcome.kind !== 'proxy') return undefined
  if (outcome.status !== undefined) return outcome.status
  const backend = environment.model.backends.find(({ name }) => name === outcome.upstream)
  if (outcome.upstream === defaultBackendName && backend?.service === undefined) return 404
  return echoServerNames(outcome.upstream, environment).length === 0 ? undefined : 200
}

// Returns the names by which a scenario may refer to an upstream: its echo servers, its Service (`shop/tea` or
// `shop/tea:http`), and the upstream's own name.
export function upstreamAliases(upstream: string, environment: ProbeEnvironment): readonly string[] {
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
