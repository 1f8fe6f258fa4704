// Simulates the directives that change response headers.
// Source: nginx ngx_http_headers_filter_module, headers-more 0.34.

import { defaultBackendName } from '../read/model/backend.ts'
import { parseHeadersMore } from './headers-more.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import type { RequestOutcome, Trace } from './trace.ts'
import { expandFor, markUndecided, matchesHeader, responseHeaderPart } from './undecided.ts'
import type { RequestState } from './variables.ts'

interface SimulatedResponse {
  /** `undefined` if a backend chooses it. The directives that depend on the status then all apply. */
  readonly status: number | undefined
  /** Whether the backend is assumed to answer 200, as any but the default backend is. */
  readonly isAssumedOk: boolean
  readonly headers: Map<string, string>
  readonly cleared: string[]
}

export function buildResponseHeaders(
  levels: readonly (readonly SourceNode[])[],
  outcome: RequestOutcome,
  state: RequestState,
): Pick<Trace, 'responseHeaders' | 'clearedHeaders'> {
  const response: SimulatedResponse = {
    status: 'status' in outcome ? outcome.status : undefined,
    isAssumedOk: outcome.kind === 'proxy' && outcome.upstream !== defaultBackendName,
    headers: new Map(),
    cleared: [],
  }
  // headers-more runs first, so it cannot remove what `add_header` adds. It applies the directives of every level.
  for (const level of levels)
    for (const node of level)
      if (node.name === 'more_set_headers' || node.name === 'more_clear_headers')
        applyHeadersMore(node, response, state)
  for (const node of effectiveDirectives(levels, 'add_header')) applyAddHeader(node, response, state)
  const { headers, cleared } = response
  return { responseHeaders: Object.fromEntries(headers), ...(cleared.length > 0 && { clearedHeaders: cleared }) }
}

function applyHeadersMore(
  node: SourceNode,
  { status, isAssumedOk, headers, cleared }: SimulatedResponse,
  state: RequestState,
): void {
  const { headers: changes, statuses, hasOtherOptions } = parseHeadersMore(node)
  if (status !== undefined && statuses.length > 0 && !statuses.includes(status)) return
  const dependsOnBackend = status === undefined && statuses.length > 0 && !(isAssumedOk && statuses.includes(200))
  for (const [name, text] of changes) {
    if (hasOtherOptions || dependsOnBackend) markUndecided(state, node, [responseHeaderPart(name)])
    const value = expandFor(responseHeaderPart(name), node, text, state).trim()
    if (value !== '') {
      headers.set(name, value)
      continue
    }
    for (const present of headers.keys()) if (matchesHeader(name, present)) headers.delete(present)
    if (node.isSnippet) cleared.push(name)
  }
}

// Without `always`, `add_header` applies only to these statuses.
const addHeaderStatuses: ReadonlySet<number> = new Set([200, 201, 204, 206, 301, 302, 303, 304, 307, 308])

function applyAddHeader(
  node: SourceNode,
  { status, isAssumedOk, headers }: SimulatedResponse,
  state: RequestState,
): void {
  const [name = '', text = '', always] = node.args
  const part = responseHeaderPart(name)
  if (always !== 'always') {
    if (status !== undefined && !addHeaderStatuses.has(status)) return
    if (status === undefined && !isAssumedOk) markUndecided(state, node, [part])
  }
  const value = expandFor(part, node, text, state)
  if (value === '') return
  // The client gets both headers.
  if ((headers.get(name.toLowerCase()) ?? value) !== value) markUndecided(state, node, [part])
  headers.set(name.toLowerCase(), value)
}
