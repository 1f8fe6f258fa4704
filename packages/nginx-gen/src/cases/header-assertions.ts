// Checks the header assertions of a test scenario against the trace of a simulated request. Used by simulate-probe.ts.

import type { Trace } from '../simulate/trace.ts'
import { fits } from './fits.ts'
import type { RequestSpec } from './ingress-case.ts'

/** Collects the assertions of one request that did not pass. */
export interface AssertionResults {
  readonly failures: string[]
  /** Assertions that only a running nginx can evaluate. */
  readonly unevaluated: string[]
}

/**
 * Checks the response headers and the headers sent to the backend, and adds every mismatch to `results`. A mismatch
 * counts as unevaluated instead of failed if the simulator cannot know the real value.
 */
export function checkHeaders(spec: RequestSpec, trace: Trace, results: AssertionResults): void {
  const { expect = {} } = spec
  const { outcome, responseHeaders } = trace
  // `unknownVariables` are the nginx variables whose values the simulator does not know. Any of them may have changed
  // any header. The request ID and the backend's Strict-Transport-Security header do not count as such variables.
  const dependsOnRuntime = trace.unknownVariables.some((name) => !/^(?:request_id|upstream_http_strict_.*)$/.test(name))
  // `expected` is literal text or a `/regex/`, or `undefined` if the header must be absent. `isKnown` says whether the
  // simulator can be sure of `actual`.
  const compare = (label: string, expected: string | undefined, actual: string | undefined, isKnown: boolean): void => {
    const isAsExpected = expected === undefined ? actual === undefined : fits(expected, actual)
    if (isAsExpected) return
    if (!isKnown || dependsOnRuntime) results.unevaluated.push(label)
    else results.failures.push(`${label}: expected ${expected ?? 'none'}, found ${actual ?? 'none'}`)
  }
  for (const [name, expected] of headerPairs({ ...expect.headers, ...expect.responseHeaders }, expect.absentHeaders)) {
    // If nginx responds itself (`answer`), the trace has the redirect's URL in its outcome.
    const actual = name === 'location' && outcome.kind === 'answer' ? outcome.location : responseHeaders[name]
    // A missing header is not a failure: the backend and nginx add headers that the configuration does not mention.
    compare(`response header ${name}`, expected, actual, actual !== undefined)
  }
  if (outcome.kind !== 'proxy') return
  // The backend receives the client's headers, overridden by those that the configuration sets.
  const upstreamHeaders = new Map(headerPairs({ ...spec.headers, ...outcome.headers }))
  for (const [name, expected] of headerPairs(expect.upstream?.headers, expect.upstream?.absentHeaders)) {
    compare(
      `upstream header ${name}`,
      expected,
      // nginx does not send a header whose value is empty.
      upstreamHeaders.get(name) || undefined,
      // The value is certain only if the configuration sets it. The request ID is random.
      name in outcome.headers && name !== 'x-request-id',
    )
  }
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
