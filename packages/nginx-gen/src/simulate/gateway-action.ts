// Predicts, without running nginx, what the filters of a Gateway API rule (its "action") do to a request. In nginx, Lua
// applies the filters; this file mirrors lua/kubewire/gateway_action.lua, gateway_auth.lua and gateway_cors.lua.
//
// The simulator calls `applyFiltersBeforeProxy`, evaluates the location's nginx directives, and then calls
// `applyFiltersToTrace`.

import type { HeaderChange } from '@kubewire/kube-model/gateway'
import type { ActionEntry, CorsEntry } from '../generate/routing/gateway-entries/gateway-entry.ts'
import { escapePath } from '../language/encoding/escape-path.ts'
import { compilePattern } from '../language/values/pattern.ts'
import type { LuaEffect } from './lua-port.ts'
import { type FullRequest, normalizeHostHeader } from './request.ts'
import type { Trace } from './trace.ts'
import type { RequestState } from './variables.ts'
import { variableValue } from './variables.ts'

/**
 * Applies an action before the request is proxied. Returns a response if a filter answers the request. Otherwise it
 * updates the variables in `state` and returns `undefined`.
 *
 * @param prefix - the path prefix that the rule matched
 * @param port - the port that the client connected to
 */
export function applyFiltersBeforeProxy(
  action: ActionEntry,
  prefix: string,
  port: number,
  state: RequestState,
): LuaEffect | undefined {
  const earlyResponse = responseBeforeRedirect(action, state)
  if (earlyResponse !== undefined) return earlyResponse
  const { redirect, path } = action
  const requestTarget = rewriteRequestTarget(path, prefix, state)
  if (redirect !== undefined) {
    const { statusCode = 302 } = redirect
    return {
      kind: 'answer',
      // `redirectsLate` means that the redirect is sent only after the request has passed the access checks.
      followsAccess: action.redirectsLate ?? false,
      status: statusCode,
      location: `${redirectOrigin(redirect, port, state)}${requestTarget}`,
      what: 'the RequestRedirect filter answers',
    }
  }
  // `$gateway_target` is the path and query that `proxy_pass` sends to the backend.
  if (path !== undefined) state.values.set('gateway_target', requestTarget)
  setHeaderVariables(action, state)
  return undefined
}

/** Returns the response to a request that the rule rejects, or to a CORS preflight. */
function responseBeforeRedirect(action: ActionEntry, state: RequestState): LuaEffect | undefined {
  const { request } = state
  const { status, cors } = action
  if (status !== undefined) return { kind: 'answer', status, what: 'the rule cannot be served' }
  // A rule for ACME HTTP-01 challenges (`isChallenge`) bypasses the access rules, so it accepts only a GET or HEAD with
  // no query and an already normalized path. `state.uri` is the normalized path.
  const isPlainGet = ['GET', 'HEAD'].includes(request.method) && request.target === state.uri
  if (action.isChallenge && !isPlainGet)
    return {
      kind: 'answer',
      status: 403,
      what: 'only a plain GET of an ACME challenge is exempt from the access rules',
    }
  // The path is appended to the auth service's path prefix, from which `..` could escape.
  if (action.auth !== undefined && hasDotSegment(request.target.replace(/\?.*/s, '')))
    return { kind: 'answer', status: 400, what: 'the ExternalAuth filter takes no path with a dot segment' }
  if (cors !== undefined && isPreflight(request))
    return { kind: 'answer', status: 204, what: 'the CORS filter answers the preflight' }
  return undefined
}

/** Changes the headers that nginx sets itself, each through its variable. `applyFiltersToTrace` changes the others. */
function setHeaderVariables(action: ActionEntry, state: RequestState): void {
  for (const change of requestHeaderChanges(action))
    if (change.variable !== undefined)
      state.values.set(change.variable, changedHeaderValue(variableValue(change.variable, state), change))
}

/** Returns `scheme://host[:port]` of a redirect. A filter that sets the scheme also resets the port to its default. */
function redirectOrigin(
  redirect: NonNullable<ActionEntry['redirect']>,
  clientPort: number,
  { request, values }: RequestState,
): string {
  const scheme = redirect.scheme ?? values.get('gateway_forwarded_scheme') ?? request.scheme
  const { hostname = normalizeHostHeader(request.host) } = redirect
  const defaultPort = scheme === 'https' ? 443 : 80
  const port = redirect.port ?? (redirect.scheme === undefined ? clientPort : defaultPort)
  return port === defaultPort ? `${scheme}://${hostname}` : `${scheme}://${hostname}:${port}`
}

/**
 * Completes `trace`, the simulated result of the nginx directives, with the header and path changes that Lua makes. A
 * removed header has an empty value.
 */
export function applyFiltersToTrace(action: ActionEntry, request: FullRequest, trace: Trace): Trace {
  const { outcome } = trace
  const responseHeaders = { ...trace.responseHeaders, ...(action.cors && corsHeaders(action.cors, request)) }
  applyHeaderChanges(responseHeaders, action.response ?? [])
  if (outcome.kind !== 'proxy') return { ...trace, responseHeaders }
  const directChanges = requestHeaderChanges(action).filter(({ variable }) => variable === undefined)
  // The headers that nginx's directives set take precedence over those that Lua has changed.
  const headers = { ...applyHeaderChanges({}, directChanges, request.headers), ...outcome.headers }
  const path = trace.variables['gateway_target'] ?? outcome.path
  return { ...trace, responseHeaders, outcome: { ...outcome, path, headers } }
}

/** Updates and returns `headers`. A change that adds to a header not yet in it starts from `originalHeaders`. */
function applyHeaderChanges(
  headers: Record<string, string>,
  changes: readonly HeaderChange[],
  originalHeaders?: FullRequest['headers'],
): Record<string, string> {
  for (const change of changes) {
    const name = change.name.toLowerCase()
    headers[name] = changedHeaderValue(headers[name] ?? originalHeaders?.get(name), change)
  }
  return headers
}

/**
 * Returns the changes to the request headers. The simulated auth service allows the request and returns no headers, so
 * the headers that would be copied from its response are removed. The removals are inserted at index `changesBefore`,
 * which is the number of changes from filters that precede ExternalAuth.
 */
function requestHeaderChanges({ auth, request: changes = [] }: ActionEntry): NonNullable<ActionEntry['request']> {
  const cleared = (auth?.copied ?? []).map(
    (name) => ({ action: 'remove', name, variable: auth?.variables[name] }) as const,
  )
  return changes.toSpliced(auth?.changesBefore ?? 0, 0, ...cleared)
}

function changedHeaderValue(old: string | undefined, { action: operation, name, value = '' }: HeaderChange): string {
  if (operation !== 'add' || !old) return value
  const separator = /^cookie$/i.test(name) ? '; ' : ','
  return `${old}${separator}${value}`
}

/**
 * Returns the request target after a path change. The part after a replaced prefix keeps the client's encoding. It is
 * taken from the normalized URI instead if the path has a dot segment, or does not literally start with the prefix.
 */
function rewriteRequestTarget(change: ActionEntry['path'], prefix: string, { request, uri }: RequestState): string {
  const [, rawPath = '', query = ''] = /^([^?#]*)([^#]*)/.exec(request.target) ?? []
  if (!change?.isPrefix) return (change?.value ?? rawPath) + query
  const keepsEncoding = `${rawPath}/`.startsWith(`${prefix}/`) && !hasDotSegment(rawPath)
  const rest = keepsEncoding ? rawPath.slice(prefix.length) : escapePath(uri.slice(prefix.length))
  const path = `${change.value}${rest}` || '/'
  return path + query
}

function hasDotSegment(path: string): boolean {
  return /(\/|%2f)(\.|%2e){1,2}(\/|%2f|$)/i.test(path)
}

function isPreflight({ method, headers }: FullRequest): boolean {
  return method === 'OPTIONS' && headers.has('origin') && headers.has('access-control-request-method')
}

/** Returns the CORS response headers. A value is either fixed text, or `echoes` a header of the request. */
function corsHeaders(cors: CorsEntry, request: FullRequest): Record<string, string> {
  const origin = request.headers.get('origin')
  if (origin === undefined || !compilePattern(cors.origins, false)?.test(origin)) return { vary: 'Origin' }
  const headers = cors.response
    .filter(({ isForPreflight }) => !isForPreflight || isPreflight(request))
    .map(({ name, value }) => [
      name.toLowerCase(),
      typeof value === 'string' ? value : request.headers.get(value.echoes),
    ])
  return { vary: 'Origin', ...Object.fromEntries(headers.filter(([, text]) => text)) }
}
