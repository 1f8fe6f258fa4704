// Checks the header assertions of a test scenario against the trace of a simulated request.

import { headerRelaxationsOf } from '../generate/routing/gateway-conf/gateway-headers.ts'
import type { Model } from '../read/model/model.ts'
import type { RequestBranch } from '../simulate/simulate-controller.ts'
import type { Trace } from '../simulate/trace.ts'
import {
  findUndecided,
  matchesHeader,
  printUndecided,
  type ResultPart,
  requestHeaderPart,
  responseHeaderPart,
} from '../simulate/undecided.ts'
import { fits } from './fits.ts'
import type { RequestSpec } from './ingress-case.ts'

/** Collects the assertions of one request that did not pass. */
export interface AssertionResults {
  readonly failures: string[]
  /** Assertions that only a running nginx can evaluate. */
  readonly unevaluated: string[]
}

/** What the simulator knows about one header. */
interface SimulatedHeader {
  readonly part: ResultPart
  readonly value: string | undefined
  /** Whether a different value is certainly wrong. */
  readonly isKnown: boolean
  /** Whether nginx sends the header with a value that it computes at run time. */
  readonly isGenerated: boolean
}

/**
 * Checks the response headers and the headers sent to the backend, and adds every mismatch to `results`. A mismatch
 * counts as unevaluated instead of failed if the simulator cannot know the real value.
 */
export function checkHeaders(spec: RequestSpec, branch: RequestBranch, model: Model, results: AssertionResults): void {
  const { expect = {} } = spec
  const { trace } = branch
  for (const [name, expected] of headerPairs({ ...expect.headers, ...expect.responseHeaders }, expect.absentHeaders))
    compareHeader(responseHeader(name, spec, branch), expected, trace, results)
  if (trace.outcome.kind !== 'proxy') return
  for (const [name, expected] of headerPairs(expect.upstream?.headers, expect.upstream?.absentHeaders))
    compareHeader(upstreamHeader(name, spec, branch, model), expected, trace, results)
}

/** `expected` is literal text or a `/regex/`, or `undefined` if the header must be absent. */
function compareHeader(
  { part, value, isKnown, isGenerated }: SimulatedHeader,
  expected: string | undefined,
  trace: Trace,
  { failures, unevaluated }: AssertionResults,
): void {
  const label = `${part.part === 'request header' ? 'upstream' : 'response'} header ${part.header}`
  const undecided = findUndecided(trace, part)
  if (undecided !== undefined) {
    unevaluated.push(`${label} (${printUndecided(undecided)})`)
    return
  }
  const isAsExpected = expected === undefined ? value === undefined && !isGenerated : fits(expected, value)
  if (isAsExpected) return
  // Any unknown variable may have changed any header, except the request ID and the backend's HSTS header.
  const dependsOnRuntime = trace.unknownVariables.some((name) => !/^(?:request_id|upstream_http_strict_.*)$/.test(name))
  if (!isKnown || isGenerated || dependsOnRuntime) unevaluated.push(label)
  else failures.push(`${label}: expected ${expected ?? 'none'}, found ${value ?? 'none'}`)
}

function responseHeader(name: string, spec: RequestSpec, { trace, decision }: RequestBranch): SimulatedHeader {
  const { outcome, responseHeaders, clearedHeaders = [] } = trace
  const value = name === 'location' && outcome.kind === 'answer' ? outcome.location : responseHeaders[name]
  // The backend and nginx add headers that the configuration does not mention, so a missing one may still be sent.
  const isKnown = value !== undefined || clearedHeaders.some((pattern) => matchesHeader(pattern, name))
  const setsCookie = decision.receivingBackends.some(
    ({ backend: { affinity } }) => affinity && !clientHeader(spec, 'cookie')?.includes(`${affinity.cookieName}=`),
  )
  const isGenerated = !isKnown && (name === 'date' || (name === 'set-cookie' && setsCookie))
  return { part: responseHeaderPart(name), value: value || undefined, isKnown, isGenerated }
}

/** The backend receives the client's headers, overridden by those that the configuration sets. */
function upstreamHeader(
  name: string,
  spec: RequestSpec,
  { trace, target }: RequestBranch,
  model: Model,
): SimulatedHeader {
  const configured = trace.outcome.kind === 'proxy' ? trace.outcome.headers[name] : undefined
  const forwarded = isDroppedName(name, trace, model) ? undefined : clientHeader(spec, name)
  const isRemoved = target?.filters.requestHeaders.some(
    (change) => change.action === 'remove' && change.name.toLowerCase() === name,
  )
  return {
    part: requestHeaderPart(name),
    // nginx does not send a header whose value is empty.
    value: (configured ?? forwarded) || undefined,
    isKnown: configured !== undefined,
    isGenerated: name === 'x-request-id' && trace.unknownVariables.includes('request_id') && !isRemoved,
  }
}

/** Source: nginx `ignore_invalid_headers` and `underscores_in_headers`. */
function isDroppedName(name: string, { isGateway }: Trace, model: Model): boolean {
  const { settings } = model
  const allowsUnderscores =
    settings['enable-underscores-in-headers'] || (isGateway && headerRelaxationsOf(model).underscores)
  return settings['ignore-invalid-headers'] && (allowsUnderscores ? /[^\w-]/ : /[^a-z0-9-]/).test(name)
}

function clientHeader({ headers }: RequestSpec, name: string): string | undefined {
  return new Map(headerPairs(headers)).get(name)
}

/** Returns pairs of lower-case header name and value. The value is `undefined` for the names in `absent`. */
function headerPairs(
  present: { readonly [name: string]: string } = {},
  absent: readonly string[] = [],
): readonly (readonly [string, string | undefined])[] {
  return [
    ...Object.entries(present).map(([name, value]) => [name.toLowerCase(), String(value)] as const),
    ...absent.map((name) => [name.toLowerCase(), undefined] as const),
  ]
}
