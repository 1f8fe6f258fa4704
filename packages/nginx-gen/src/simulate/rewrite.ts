// Simulates what nginx's rewrite module does to one request, without running nginx. The directives `set`, `if`,
// `return`, `rewrite` and `break` run in the order in which they are written. `expandVariables` substitutes the
// request's variables and regex captures in a directive's argument.
// Source: nginx ngx_http_rewrite_module, ngx_http_script.c.

import { capturesOf, compilePattern, type PatternMatch } from '../language/values/pattern.ts'
import { escapeRequestUriCode } from '../read/annotations/external-auth-signin.ts'
import { markUncertainBranch, markUncertainVariable } from './snippet-effects.ts'
import type { SourceNode } from './source-tree.ts'
import { expandFor, markUndecided, responseHeaderPart, wholeOutcome } from './undecided.ts'
import { expandVariables, type RequestState, withCertainty } from './variables.ts'

/** The result of running the rewrite directives of one block: the request either continues or gets a response. */
export type RewriteResult =
  | { readonly kind: 'continue'; readonly ifBlocks: readonly SourceNode[]; readonly uriChanged: boolean }
  | {
      readonly kind: 'return'
      /** The `if` blocks that the request entered. The settings of the last one apply. */
      readonly ifBlocks: readonly SourceNode[]
      readonly status: number
      /** The target of a redirect, or else the response body. */
      readonly text: string | undefined
      /** The `return` or `rewrite` directive that produced the response. */
      readonly node: SourceNode
    }

/** Records a directive and a description of its effect, for the trace that explains how the request was handled. */
export type RecordStep = (node: SourceNode, what: string) => void

/**
 * Runs the rewrite directives of one block, and updates `state`. If the result has `uriChanged`, the caller must select
 * a location again.
 */
export function runRewrite(
  directiveNodes: readonly SourceNode[],
  state: RequestState,
  recordStep: RecordStep,
): RewriteResult {
  const progress: RewriteProgress = { uriChanged: false, stopped: false, ifBlocks: [] }
  const response = runDirectives(directiveNodes, state, recordStep, progress)
  const { ifBlocks, uriChanged } = progress
  return response === undefined ? { kind: 'continue', ifBlocks, uriChanged } : { ...response, ifBlocks }
}

/** What the directives of one block have done so far. After `break` or `last`, `stopped` skips the remaining ones. */
interface RewriteProgress {
  uriChanged: boolean
  stopped: boolean
  readonly ifBlocks: SourceNode[]
}

type RewriteResponse = Omit<Extract<RewriteResult, { kind: 'return' }>, 'ifBlocks'>

function runDirectives(
  directiveNodes: readonly SourceNode[],
  state: RequestState,
  recordStep: RecordStep,
  progress: RewriteProgress,
): RewriteResponse | undefined {
  for (const node of directiveNodes) {
    if (progress.stopped) return undefined
    if (node.name === 'if') {
      const response = runIfBlock(node, state, recordStep, progress)
      if (response !== undefined) return response
    } else if (node.name === 'set') {
      setVariable(node, state)
    } else if (node.name.startsWith('set_')) {
      setByModule(node, state)
    } else if (node.name === 'break') {
      progress.stopped = true
    } else if (node.name === 'return') {
      return evaluateReturn(node, state)
    } else if (node.name === 'rewrite') {
      const response = rewriteUri(node, state, recordStep, progress)
      if (response !== undefined) return response
    }
  }
  return undefined
}

function runIfBlock(
  node: SourceNode,
  state: RequestState,
  recordStep: RecordStep,
  progress: RewriteProgress,
): RewriteResponse | undefined {
  const { holds, uncertainBy } = evaluateCondition(node, state)
  let response: RewriteResponse | undefined
  if (holds) {
    recordStep(node, 'the condition holds')
    progress.ifBlocks.push(node)
    response = runDirectives(node.children, state, recordStep, progress)
  }
  if (uncertainBy !== undefined) markUncertainBranch(state, node, uncertainBy)
  return response
}

function setVariable(node: SourceNode, state: RequestState): void {
  const [variable = '', text = ''] = node.args
  const { value, uncertainBy } = withCertainty(node, state, () => expandVariables(text, state))
  // Variables are stored without their leading `$`.
  const name = variable.slice(1)
  if (name === 'args') {
    state.args = value
    state.wasRewritten = true
  } else state.values.set(name, value)
  if (uncertainBy === undefined) state.uncertainty?.variables.delete(name)
  else markUncertainVariable(state, node, uncertainBy)
}

/** Runs a directive such as `set_by_lua`. Only the escaping of the request URI for a sign-in page is simulated. */
function setByModule(node: SourceNode, state: RequestState): void {
  const [variable = '', source] = node.args
  const escapesUri = source === (node.name === 'set_escape_uri' ? '$request_uri' : escapeRequestUriCode)
  if (escapesUri) state.values.set(variable.slice(1), encodeURIComponent(state.request.target))
  else if (variable.startsWith('$')) markUncertainVariable(state, node, node)
}

function evaluateReturn(node: SourceNode, state: RequestState): RewriteResponse {
  const [first = '', second] = node.args
  const expand = (text: string): string => expandFor(responseHeaderPart('location'), node, text, state)
  // `return URL;` without a status is a 302 redirect.
  if (!/^\d+$/.test(first)) return { kind: 'return', status: 302, text: expand(first), node }
  const text = second === undefined ? undefined : expand(second)
  return { kind: 'return', status: Number(first), text, node }
}

function rewriteUri(
  node: SourceNode,
  state: RequestState,
  recordStep: RecordStep,
  progress: RewriteProgress,
): RewriteResponse | undefined {
  const [pattern = '', replacement = '', flag] = node.args
  // The regex of `rewrite` is case-sensitive, hence `false`.
  const compiled = compilePattern(pattern, false)
  if (compiled === undefined) markUndecided(state, node, [wholeOutcome])
  const match = compiled?.exec(state.uri)
  if (!match) return undefined
  storeCaptures(match, state)
  const { value, uncertainBy } = withCertainty(node, state, () => expandReplacement(replacement, state))
  const { path, query } = value
  const isUrl = /^(?:https?:\/\/|\$scheme)/.test(replacement)
  const isRedirect = flag === 'redirect' || flag === 'permanent' || isUrl
  if (uncertainBy) markUndecided(state, uncertainBy, [isRedirect ? responseHeaderPart('location') : wholeOutcome])
  if (isRedirect) {
    const location = query === '' ? path : `${path}?${query}`
    return { kind: 'return', status: flag === 'permanent' ? 301 : 302, text: location, node }
  }
  const before = state.uri
  state.uri = path
  state.wasRewritten = true
  state.args = query
  recordStep(node, `the URI becomes ${state.uri}${before === state.uri ? ' (as it was)' : ''}`)
  // With the `break` flag, the request stays in its location although the URI is new.
  progress.uriChanged = flag !== 'break'
  progress.stopped = flag === 'break' || flag === 'last'
  return undefined
}

/**
 * Splits the replacement of a `rewrite` at its first `?`, and expands both parts. The request's query string is
 * appended to the new one, unless the replacement ends in `?`.
 */
function expandReplacement(
  replacement: string,
  state: RequestState,
): { readonly path: string; readonly query: string } {
  const [path = '', ...rest] = replacement.replace(/\?$/, '').split('?')
  const newQuery = expandVariables(rest.join('?'), state)
  const oldQuery = replacement.endsWith('?') ? '' : state.args
  return { path: expandVariables(path, state), query: [newQuery, oldQuery].filter((query) => query !== '').join('&') }
}

/** Reports whether the request enters an `if` block. `uncertainBy` is set if that is a guess. */
function evaluateCondition(
  node: SourceNode,
  state: RequestState,
): { readonly holds: boolean; readonly uncertainBy: SourceNode | undefined } {
  const [left = '', operator = '', right = ''] = node.args
  const { value: holds, uncertainBy } = withCertainty(node, state, () => isConditionTrue(node, state))
  const isUnsupported = /^!?-/.test(left) || (operator.includes('~') && compilePattern(right, false) === undefined)
  return { holds, uncertainBy: isUnsupported ? node : uncertainBy }
}

/** Evaluates the condition of an `if`. File tests such as `-f` assume that the file does not exist. */
function isConditionTrue(node: SourceNode, state: RequestState): boolean {
  const [left = '', operator, right = ''] = node.args
  if (left.startsWith('-')) return false
  if (left.startsWith('!-')) return true
  const value = expandVariables(left, state)
  if (operator === undefined) return value !== '' && value !== '0'
  if (operator === '=') return value === expandVariables(right, state)
  if (operator === '!=') return value !== expandVariables(right, state)
  // The remaining operators are `~`, `~*`, `!~` and `!~*`. Those with `*` ignore case.
  const match = compilePattern(right, operator.endsWith('*'))?.exec(value)
  if (match) storeCaptures(match, state)
  const isNegated = operator.startsWith('!')
  return isNegated ? !match : Boolean(match)
}

function storeCaptures(match: PatternMatch, state: RequestState): void {
  state.captures = capturesOf(match)
  // Named groups also become variables, which keep their value when a later regex replaces the captures.
  for (const [name, text] of state.captures) if (!/^\d/.test(name)) state.values.set(name, text)
}
