// Simulates nginx's access phase for one request: `allow` and `deny`, basic authentication, and auth subrequests. With
// `satisfy any`, passing one check is enough. The result goes into the trace, the list of steps that the request took.
// Source: nginx ngx_http_access_module, ngx_http_auth_basic_module, ngx_http_auth_request_module, satisfy.

import { rangeContains } from './address.ts'
import { answerAuthSubrequest } from './auth-subrequest.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import type { TraceStep } from './trace.ts'
import { expandFor, wholeOutcome } from './undecided.ts'
import { expandVariables, type RequestState, variableValue } from './variables.ts'

/**
 * The result of one access check. It is `unknown` if it depends on a password file or an auth service, which the
 * simulator cannot consult. The request then continues.
 */
export interface AccessCheck {
  readonly node: SourceNode
  readonly result: 'allowed' | 'refused' | 'unknown'
  /** The status of the response if this check denies the request. */
  readonly status: number
  readonly description: string
  /** The machine-readable tag for the trace, such as `address-denied`. It is ignored if the check allows access. */
  readonly tag?: TraceStep['fact']
}

interface AccessResult {
  /** The checks that ran. */
  readonly checks: readonly AccessCheck[]
  /** The status of a denial, or `undefined` if the request continues. */
  readonly status: number | undefined
  /** The tag of a check that denied the request or had an `unknown` result, if access was not clearly allowed. */
  readonly tag: TraceStep['fact']
}

/**
 * Runs the access checks that apply to a request.
 *
 * @param levels - the directives of `http`, the server and each location, outermost first
 */
export function checkAccess(levels: readonly (readonly SourceNode[])[], state: RequestState): AccessResult {
  const checks = [addressesCheck(levels, state), basicAuthCheck(levels, state), authRequestCheck(levels, state)].filter(
    (check) => check !== undefined,
  )
  const satisfiesAny = effectiveDirectives(levels, 'satisfy')[0]?.args[0] === 'any'
  return satisfiesAny ? applySatisfyAny(checks) : applySatisfyAll(checks)
}

/** With `satisfy all`, the first denial ends the phase, and later checks do not run. */
function applySatisfyAll(checks: readonly AccessCheck[]): AccessResult {
  const denial = checks.find(({ result }) => result === 'refused')
  if (denial !== undefined)
    return { checks: checks.slice(0, checks.indexOf(denial) + 1), status: denial.status, tag: denial.tag }
  return { checks, status: undefined, tag: checks.findLast(({ result }) => result === 'unknown')?.tag }
}

/** With `satisfy any`, one check that allows the request is enough. Otherwise the last check gives the tag. */
function applySatisfyAny(checks: readonly AccessCheck[]): AccessResult {
  if (checks.some(({ result }) => result === 'allowed')) return { checks, status: undefined, tag: undefined }
  const tag = checks.findLast((check) => check.tag !== undefined)?.tag
  if (checks.some(({ result }) => result === 'unknown')) return { checks, status: undefined, tag }
  // Every check denied the request. 401 takes precedence over 403, because the client may still authenticate.
  const denial = checks.find(({ status }) => status === 401) ?? checks[0]
  return { checks, status: denial?.status, tag }
}

// Where nginx.conf sets `$gateway_peer`, the lists must also admit that address (`GatewayPort.checksPeer`).
function addressesCheck(levels: readonly (readonly SourceNode[])[], state: RequestState): AccessCheck | undefined {
  const peer = state.values.get('gateway_peer')
  const peerCheck = peer ? addressCheck(levels, state, peer) : undefined
  return peerCheck?.result === 'refused' ? peerCheck : addressCheck(levels, state, state.request.clientAddress)
}

// `allow` and `deny` form one list, which comes from the innermost block that has either directive. It is followed by
// `routeRules`, the source ranges that Lua enforces and nginx.conf does not list. The first rule that matches decides.
function addressCheck(
  levels: readonly (readonly SourceNode[])[],
  state: RequestState,
  address: string,
): AccessCheck | undefined {
  const level = levels.findLast((nodes) => nodes.some(isAllowOrDeny))
  const unmatchedRules: SourceNode[] = []
  for (const node of [...(level?.filter(isAllowOrDeny) ?? []), ...(state.routeRules ?? [])]) {
    const [range = ''] = node.args
    const isAllowed = node.name === 'allow'
    if (!rangeContains(range, address)) {
      unmatchedRules.push(node)
      continue
    }
    // For `allow 10.0.0.0/8; deny all`, say that the client "is in none of 10.0.0.0/8" rather than "is in all". The
    // same applies to `allow all` after `deny` rules.
    const oppositeRanges = unmatchedRules.filter(({ name }) => name !== node.name).map(({ args }) => args[0])
    const rangeText = range === 'all' && oppositeRanges.length > 0 ? `none of ${oppositeRanges.join(', ')}` : range
    const description = `${address} is in ${rangeText}`
    return { node, result: isAllowed ? 'allowed' : 'refused', status: 403, description, tag: 'address-denied' }
  }
  return undefined
}

function isAllowOrDeny(node: SourceNode): boolean {
  return node.name === 'allow' || node.name === 'deny'
}

function basicAuthCheck(levels: readonly (readonly SourceNode[])[], state: RequestState): AccessCheck | undefined {
  const node = effectiveDirectives(levels, 'auth_basic')[0]
  const userFile = effectiveDirectives(levels, 'auth_basic_user_file')[0]
  // Without `auth_basic_user_file`, the module does nothing (ngx_http_auth_basic_handler).
  if (
    node === undefined ||
    userFile === undefined ||
    expandFor(wholeOutcome, node, node.args[0] ?? 'off', state) === 'off'
  )
    return undefined
  const hasCredentials = state.request.headers.get('authorization')?.toLowerCase().startsWith('basic ') === true
  if (hasCredentials)
    return { node, result: 'unknown', status: 401, description: 'the password file decides', tag: 'needs-password' }
  return { node, result: 'refused', status: 401, description: 'no user and password are given', tag: 'needs-password' }
}

function authRequestCheck(levels: readonly (readonly SourceNode[])[], state: RequestState): AccessCheck | undefined {
  // With the `auth-keepalive` annotation, the Lua function `kubewire.ask()` replaces `auth_request`. It sends the
  // subrequest to the URI in `$auth_path`.
  const luaAuthHook = effectiveDirectives(levels, 'access_by_lua_block').find(
    ({ code }) => code?.trim() === 'kubewire.ask()',
  )
  const node = luaAuthHook ?? effectiveDirectives(levels, 'auth_request')[0]
  const uri =
    luaAuthHook === undefined ? expandVariables(node?.args[0] ?? 'off', state) : variableValue('auth_path', state)
  if (node === undefined || uri === 'off') return undefined
  const response = answerAuthSubrequest(levels[1] ?? [], uri, state)
  if (response !== undefined) {
    const { status } = response
    return {
      node: response.node,
      result: status < 300 ? 'allowed' : 'refused',
      status: status === 401 || status === 403 ? status : 500,
      description: `a snippet answers the subrequest with ${status}`,
      ...(status === 401 && { tag: 'needs-subrequest' }),
    }
  }
  return {
    node,
    result: 'unknown',
    status: 401,
    description: `the answer to ${uri} decides; the simulation continues`,
    tag: 'needs-subrequest',
  }
}
