// The nginx simulator: it takes a request through a configuration tree, phase by phase, as nginx would. It implements
// only nginx's own rules, so it works on any parsed nginx.conf. Whatever depends on a running system, such as backend
// responses and passwords, is reported as unknown.
//
// The result is a trace. Each of its steps has a description (`what`), and may have a machine-readable tag (`fact`). In
// its outcome, `answer` is a response from nginx itself, and `refused` is a connection or handshake that fails.
// `proxy` is a request that goes to a backend.
//
// The functions follow the request in this order:
//
//   simulateSource       SSL passthrough
//   simulateHttp         selection of the server
//   runServer            the server's rewrite directives
//   runLocations         selection of the location and its rewrite directives, again whenever the URI changes
//   runRemainingPhases   the Lua rewrite hook, the access checks and the content handler
//   applyErrorPages      `error_page`, which may enter another location

import type { ConfigTree } from '../language/syntax/node.ts'
import { checkAccess } from './access.ts'
import { runContentPhase } from './content.ts'
import { type ErrorPage, findErrorPage, redirectStatuses, withPageStatus } from './error-page.ts'
import type { LuaEffect, LuaPort } from './lua-port.ts'
import { matchLocation, readLocation } from './match-location.ts'
import { matchServer } from './match-server.ts'
import { requestAfterPreread, simulateSslPreread } from './preread.ts'
import { withRealIp } from './real-ip.ts'
import {
  type FullRequest,
  normalizeHostHeader,
  normalizeTarget,
  type SimulatedRequest,
  withRequestDefaults,
} from './request.ts'
import { buildResponseHeaders } from './response-headers.ts'
import { type RewriteResult, runRewrite } from './rewrite.ts'
import { markUncertainVariable, markUnsimulated } from './snippet-effects.ts'
import { effectiveDirectives, httpDirectives, nodesNamed, type SourceNode, sourceTree } from './source-tree.ts'
import type { RequestOutcome, Trace, TraceStep } from './trace.ts'
import { expandFor, markUndecided, responseHeaderPart, responseStatus, wholeOutcome } from './undecided.ts'
import { unsupportedRegexSteps } from './unknown-patterns.ts'
import { unreadIncludeSteps } from './unread-includes.ts'
import type { RequestState } from './variables.ts'

/** The options of `simulateRequest`. */
export interface SimulateOptions {
  /** A function that stands in for `rewrite_by_lua_block`, such as `modelLua(model)`. Without it, Lua is skipped. */
  readonly lua?: LuaPort
}

/**
 * Simulates one request against a configuration tree, through nginx's phases: listener, server, rewrite, location,
 * access, content and error pages. The tree can come from `renderConfig` or `parseConfig`. Format the result with
 * `printOutcome` or `explainRequest`.
 *
 * @returns a trace whose outcome is nginx's own response, or the request that a backend gets
 * @see nginx "How nginx processes a request"; ngx_http_core_module phases
 */
export function simulateRequest(tree: ConfigTree, request: SimulatedRequest, options: SimulateOptions = {}): Trace {
  return simulateSource(sourceTree(tree), request, options)
}

/**
 * Like `simulateRequest`, but takes a tree that `sourceTree` has already converted for the simulator. Use it to convert
 * a configuration only once for many requests.
 */
export function simulateSource(
  nodes: readonly SourceNode[],
  request: SimulatedRequest,
  options: SimulateOptions = {},
): Trace {
  const original = withRequestDefaults(request)
  // With SSL passthrough, a `stream` server first reads the SNI name (`ssl_preread`). It either passes the connection
  // to a backend or hands it to the HTTP server.
  const preread = simulateSslPreread(nodes, original)
  if (preread?.kind === 'passed') {
    const what =
      'the TLS connection is passed through by its server name, so no path, header or access rule of HTTP applies'
    const outcome = { kind: 'other', by: `${preread.target}, through SSL passthrough` } as const
    return earlyExitTrace([{ phase: 'listen', node: preread.node, what, fact: 'passthrough' }], outcome)
  }
  const http = httpDirectives(nodes)
  const httpRequest = preread === undefined ? original : requestAfterPreread(http, original, preread.port)
  const steps: TraceStep[] = []
  if (httpRequest.clientAddress !== original.clientAddress)
    steps.push({
      phase: 'listen',
      node: preread?.node,
      what: `behind the stream server, the client is ${httpRequest.clientAddress}`,
    })
  return simulateHttp(http, httpRequest, steps, options)
}

/** Selects the server for a request that has reached the `http` block, and runs it. `steps` has the trace so far. */
function simulateHttp(
  http: readonly SourceNode[],
  request: FullRequest,
  steps: TraceStep[],
  options: SimulateOptions,
): Trace {
  const matched = matchServer(http, request)
  if (matched === undefined) {
    steps.push({ phase: 'listen', node: undefined, what: `nothing listens on port ${request.port}` })
    return earlyExitTrace(steps, { kind: 'refused' })
  }
  const { server } = matched
  steps.push({ phase: 'server', node: server, what: `server ${matched.serverName || '""'}`, why: matched.why })
  const [rejection] = effectiveDirectives([http, server.children], 'ssl_reject_handshake')
  if (request.scheme === 'https' && rejection?.args[0] === 'on') {
    steps.push({ phase: 'server', node: rejection, what: 'the TLS handshake is rejected' })
    return earlyExitTrace(steps, { kind: 'refused' })
  }
  // Warns about the server's regexes that the simulator cannot evaluate.
  steps.push(...unsupportedRegexSteps(server, request.target.split('?')[0] ?? ''))
  const mergesSlashes = effectiveDirectives([http, server.children], 'merge_slashes')[0]?.args[0] !== 'off'
  const target = normalizeTarget(request.target, mergesSlashes)
  if (target === undefined) return earlyExitTrace(steps, { kind: 'answer', status: 400 })
  const state: RequestState = {
    request: withRealIp([http, server.children], request),
    http,
    serverName: matched.serverName,
    uri: target.uri,
    wasRewritten: false,
    args: target.args,
    captures: matched.captures,
    values: new Map(matched.captures),
    unknown: new Set(),
    uncertainty: { parts: [], variables: new Map(), reads: [] },
    levels: () => run.levels,
  }
  const run: SimulationRun = { state, http, server, steps, options, location: [], levels: [http, server.children] }
  return runPhases(run)
}

/** The state of one simulation. */
interface SimulationRun {
  readonly state: RequestState
  readonly http: readonly SourceNode[]
  readonly server: SourceNode
  readonly steps: TraceStep[]
  readonly options: SimulateOptions
  /** The selected location, preceded by those that it is nested in. */
  location: readonly SourceNode[]
  /** The directives of each block that the request is in: `http`, the server, the locations, and possibly an `if`. */
  levels: readonly (readonly SourceNode[])[]
}

/** Takes a request that a server has accepted through the remaining phases, and returns the complete trace. */
function runPhases(run: SimulationRun): Trace {
  const { state, server, steps } = run
  const currentVariables = (): Trace['variables'] => Object.fromEntries([...state.values].sort())
  const firstOutcome = runServer(run)
  const page = findErrorPage(run.levels, firstOutcome)
  const beforeErrorPage = page && !isSnippetJump(run, page) && { outcome: firstOutcome, variables: currentVariables() }
  const outcome = applyErrorPages(run, firstOutcome)
  // Warns about `include` directives, whose files the simulator has not read.
  steps.push(...unreadIncludeSteps(run.levels))
  markUnsimulated('response', run.levels, state)
  const headers = buildResponseHeaders(run.levels, outcome, state)
  const undecided = [...new Map(state.uncertainty?.parts.map((part) => [JSON.stringify(part), part])).values()]
  return {
    steps,
    server,
    location: run.location,
    outcome,
    ...headers,
    variables: currentVariables(),
    unknownVariables: [...state.unknown].sort(),
    ...(undecided.length > 0 && { undecided }),
    ...(beforeErrorPage && { beforeErrorPage }),
  }
}

/** Recognizes `error_page 418 = @other; return 418;`, with which snippets choose a location. That is no failure. */
function isSnippetJump({ steps }: SimulationRun, { node, status = 200 }: ErrorPage): boolean {
  const cause = steps.at(-1)?.node
  return node.isSnippet === true && status < 400 && cause?.name === 'return' && cause.isSnippet === true
}

function runServer(run: SimulationRun): RequestOutcome {
  const result = runBlockRewrites(run, run.server.children)
  if (result.kind === 'return') return recordReturn(run, result)
  return runLocations(run)
}

// Runs the rewrite directives of a block. The last `if` whose condition is true acts as a nested location, so its
// settings apply from then on.
function runBlockRewrites(run: SimulationRun, level: readonly SourceNode[]): RewriteResult {
  markUnsimulated('entry', run.levels, run.state)
  const result = runRewrite(level, run.state, (node, what) => run.steps.push({ phase: 'rewrite', node, what }))
  const lastIf = result.ifBlocks.at(-1)
  if (lastIf === undefined) return result
  run.levels = [...run.levels, lastIf.children]
  markUnsimulated('entry', [lastIf.children], run.state)
  return result
}

// nginx answers 500 after ten internal redirects to another location.
const maxRewrites = 10

function runLocations(run: SimulationRun): RequestOutcome {
  for (let round = 0; round <= maxRewrites; round++) {
    const match = matchLocation(run.server.children, run.state.uri)
    if (match === undefined) {
      run.steps.push({ phase: 'location', node: run.server, what: 'no location matches; the server answers' })
      return runRemainingPhases(run, undefined)
    }
    const node = match.blocks.at(-1) as SourceNode
    enterLocation(run, match.blocks)
    run.steps.push({ phase: 'location', node, what: `location ${node.args.join(' ')}`, why: match.why })
    const internal = nodesNamed(node.children, 'internal')[0]
    // An `internal` location is reachable only through a rewrite or an error page.
    if (internal !== undefined && !run.state.wasRewritten) {
      run.steps.push({ phase: 'location', node: internal, what: 'answers 404: clients do not reach this location' })
      return { kind: 'answer', status: 404 }
    }
    if (match.redirectsToSlash) {
      const query = run.state.args === '' ? '' : `?${run.state.args}`
      return { kind: 'answer', status: 301, location: absoluteUrl(run, `${run.state.uri}/${query}`) }
    }
    if (match.captures.size > 0) {
      run.state.captures = match.captures
      // Named groups also become variables.
      for (const [name, text] of match.captures) if (!/^\d/.test(name)) run.state.values.set(name, text)
    }
    const result = runBlockRewrites(run, node.children)
    if (result.kind === 'return') return recordReturn(run, result)
    if (!result.uriChanged) return runRemainingPhases(run, node)
  }
  return { kind: 'answer', status: 500 }
}

function enterLocation(run: SimulationRun, blocks: readonly SourceNode[]): void {
  run.location = blocks
  run.levels = [run.http, run.server.children, ...blocks.map((node) => node.children)]
}

/**
 * Runs the phases that follow the rewrite directives: the Lua rewrite hook, the access checks and the content handler.
 */
function runRemainingPhases(run: SimulationRun, location: SourceNode | undefined): RequestOutcome {
  const { state, steps, levels } = run
  const script = effectiveDirectives(levels, 'rewrite_by_lua_block')[0]
  const effect = script === undefined ? undefined : run.options.lua?.(script.code ?? '', state)
  // Lua can respond (`answer`), jump to a named location (`enter`) or just add a step. Some responses are sent only if
  // the access checks pass, such as the redirect of a Gateway API rule that restricts access.
  const deferredResponse = effect?.kind === 'answer' && effect.followsAccess ? effect : undefined
  if (effect !== undefined && deferredResponse === undefined) {
    const fact = traceTagOf(effect)
    steps.push({ phase: 'rewrite', node: script, what: effect.what, ...(fact && { fact }) })
    if (effect.kind === 'answer') return { kind: 'answer', status: effect.status, ...locationHeader(effect.location) }
    if (effect.kind === 'enter') return enterNamedLocation(run, effect.location)
  }
  markUnsimulated('rewrite', levels, state)
  const denialStatus = runAccessPhase(run)
  if (denialStatus !== undefined) return { kind: 'answer', status: denialStatus }
  if (deferredResponse !== undefined) {
    steps.push({ phase: 'access', node: script, what: deferredResponse.what })
    return { kind: 'answer', status: deferredResponse.status, ...locationHeader(deferredResponse.location) }
  }
  return runContentHandler(run, location)
}

/** Runs and records the access checks. Returns the status of a denial, or `undefined` if the request continues. */
function runAccessPhase({ state, steps, levels }: SimulationRun): number | undefined {
  const access = checkAccess(levels, state)
  // `access.tag` is the tag of the check that decides the request. Only steps with that tag get a `fact`.
  for (const { node, description, result, tag } of access.checks)
    steps.push({
      phase: 'access',
      node,
      what: `${result}: ${description}`,
      ...(tag && tag === access.tag && { fact: tag }),
    })
  const satisfiesAny = effectiveDirectives(levels, 'satisfy')[0]?.args[0] === 'any'
  // Lua runs last in this phase, unless an earlier check has settled the matter.
  const isSettled = satisfiesAny
    ? access.checks.some(({ result }) => result === 'allowed')
    : access.status !== undefined
  if (!isSettled) markUnsimulated('access', levels, state)
  for (const node of effectiveDirectives(levels, 'auth_request_set')) markUncertainVariable(state, node, node)
  return access.status
}

/** Runs and records the handler that serves the request, such as `proxy_pass`. */
function runContentHandler({ state, steps, levels }: SimulationRun, location: SourceNode | undefined): RequestOutcome {
  const locationPath = location === undefined ? undefined : readLocation(location).text
  const { node, outcome } = runContentPhase(levels, locationPath, state)
  markUnsimulated('content', levels, state)
  if (outcome.kind === 'other' && location !== undefined)
    markUndecided(state, location, [responseStatus, responseHeaderPart('*')])
  steps.push({
    phase: 'content',
    node,
    what: outcome.kind === 'proxy' ? `goes to ${outcome.upstream}` : 'answers here',
  })
  return outcome
}

/**
 * Returns the machine-readable tag of a Lua step. `enters-class` is the jump to a settings class.
 */
function traceTagOf(effect: LuaEffect): TraceStep['fact'] {
  if (effect.kind === 'enter') return 'enters-class'
  return effect.kind === 'answer' ? effect.fact : undefined
}

/** Applies `error_page`: a matching status is served again by a named location or URI, or redirected to a URL. */
function applyErrorPages(run: SimulationRun, firstOutcome: RequestOutcome): RequestOutcome {
  let outcome = firstOutcome
  for (let round = 0; round < maxRewrites; round++) {
    const page = findErrorPage(run.levels, outcome)
    if (page === undefined) return outcome
    const isRecursive = effectiveDirectives(run.levels, 'recursive_error_pages')[0]?.args[0] === 'on'
    run.steps.push({ phase: 'error-page', node: page.node, what: `${page.errorStatus} is answered by ${page.target}` })
    outcome = withPageStatus(page, serveErrorPage(run, page))
    if (!isRecursive) return outcome
  }
  return { kind: 'answer', status: 500 }
}

function serveErrorPage(run: SimulationRun, page: ErrorPage): RequestOutcome {
  const { state } = run
  const part = /^https?:/.test(page.target) ? responseHeaderPart('location') : wholeOutcome
  const target = expandFor(part, page.node, page.target, state)
  // The source ranges of a route apply only in its own location.
  state.routeRules = []
  if (target.startsWith('@')) return enterNamedLocation(run, target)
  if (!target.startsWith('/')) return { kind: 'answer', status: page.redirectStatus, location: target }
  const [uri = '', ...query] = target.split('?')
  state.uri = uri
  state.args = query.join('?')
  state.wasRewritten = true
  if (state.request.method !== 'HEAD') state.request = { ...state.request, method: 'GET' }
  enterLocation(run, [])
  return runServer(run)
}

function enterNamedLocation(run: SimulationRun, name: string): RequestOutcome {
  const named = nodesNamed(run.server.children, 'location').find((node) => node.args[0] === name)
  if (named === undefined) return { kind: 'answer', status: 500 }
  enterLocation(run, [named])
  const result = runBlockRewrites(run, named.children)
  if (result.kind === 'return') return recordReturn(run, result)
  return runRemainingPhases(run, named)
}

/** Converts the result of `return` or of a redirecting `rewrite`. Its `text` is a redirect's URL, or else the body. */
function recordReturn(
  run: SimulationRun,
  result: { readonly status: number; readonly text: string | undefined; readonly node: SourceNode },
): RequestOutcome {
  run.steps.push({ phase: 'rewrite', node: result.node, what: `answers ${result.status}` })
  const isRedirect = redirectStatuses.includes(result.status)
  if (result.text === undefined) return { kind: 'answer', status: result.status }
  return isRedirect
    ? { kind: 'answer', status: result.status, location: absoluteUrl(run, result.text) }
    : { kind: 'answer', status: result.status, body: result.text }
}

// Makes a redirect to a path absolute, as ngx_http_header_filter does. By default it prepends the scheme, the
// normalized host, and the port unless that is the scheme's default.
function absoluteUrl({ state, levels }: SimulationRun, target: string): string {
  const isOff = (name: string): boolean => effectiveDirectives(levels, name)[0]?.args[0] === 'off'
  if (!target.startsWith('/') || isOff('absolute_redirect')) return target
  const { scheme, port, host } = state.request
  const isDefaultPort = port === (scheme === 'https' ? 443 : 80)
  const name =
    effectiveDirectives(levels, 'server_name_in_redirect')[0]?.args[0] === 'on'
      ? state.serverName
      : normalizeHostHeader(host)
  const authority = isDefaultPort || isOff('port_in_redirect') ? name : `${name}:${port}`
  return `${scheme}://${authority}${target}`
}

function locationHeader(location: string | undefined): { readonly location?: string } {
  return location === undefined ? {} : { location }
}

function earlyExitTrace(steps: readonly TraceStep[], outcome: RequestOutcome): Trace {
  return { steps, server: undefined, location: [], outcome, responseHeaders: {}, variables: {}, unknownVariables: [] }
}
