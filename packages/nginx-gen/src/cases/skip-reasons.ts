// Decides when a request of a test scenario must be skipped, because the nginx simulator cannot predict its result.
//
// Simulating a request gives a `Trace`: the server and location that nginx picks, and an `outcome`. The outcome
// `answer` is a response from nginx itself, `proxy` a request to a backend, and `other` a handler that is not
// simulated, named in `by`. A `Decision` summarizes a trace.

import { mayHitMatchLimit } from '../language/values/pattern.ts'
import type { Model } from '../read/model/model.ts'
import type { Decision } from '../simulate/decide.ts'
import { isInspected } from '../simulate/modsecurity.ts'
import type { Trace } from '../simulate/trace.ts'
import { findUndecided, printUndecided } from '../simulate/undecided.ts'
import type { RequestSpec } from './ingress-case.ts'

// Returns why this kind of request cannot be simulated, or `undefined` if it can.
export function whyNotSimulated(spec: RequestSpec): string | undefined {
  if (spec.tcp !== undefined || spec.udp !== undefined) return 'stream services need a running nginx'
  if (spec.jar !== undefined) return 'cookies need a running nginx'
  if (spec.clientCert !== undefined || spec.sni !== undefined) return 'the TLS handshake needs a running nginx'
  if (spec.bodySize !== undefined) return 'sizes need a running nginx'
  return undefined
}

/** Returns why the simulator could not determine the outcome, or `undefined` if it could. */
export function whyUndecided(decision: Decision, trace: Trace): string | undefined {
  const { outcome } = trace
  const undecided = findUndecided(trace)
  if (undecided !== undefined) return printUndecided(undecided)
  if (trace.beforeErrorPage !== undefined && outcome.kind === 'proxy')
    return decision.receivingBackends.length > 0 ? undefined : 'the error page does not come from a Service'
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
export function whyRuntimeDependent(trace: Trace, spec: RequestSpec, model: Model): string | undefined {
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
  // The header `X-Echo-Status` makes a test backend respond with that status.
  const setsEchoStatus = Object.keys(spec.headers ?? {}).some((name) => name.toLowerCase() === 'x-echo-status')
  if (setsEchoStatus && trace.location.length > 0) return 'the result depends on the backend response'

  return undefined
}
