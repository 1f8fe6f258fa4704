// Simulates a snippet in the location of an auth subrequest, such as that of `auth-snippet`.

import { matchLocation } from './match-location.ts'
import { runRewrite } from './rewrite.ts'
import { markUnsimulated } from './snippet-effects.ts'
import type { SourceNode } from './source-tree.ts'
import type { UndecidedPart } from './trace.ts'
import type { RequestState } from './variables.ts'

/** Returns the response if a snippet answers the subrequest in place of the authentication service. */
export function answerAuthSubrequest(
  server: readonly SourceNode[],
  uri: string,
  state: RequestState,
): { readonly node: SourceNode; readonly status: number } | undefined {
  const directives = matchLocation(server, uri)?.blocks.at(-1)?.children ?? []
  if (!directives.some(({ isSnippet }) => isSnippet)) return undefined
  const parts: UndecidedPart[] = []
  const uncertainty = { parts, variables: new Map(state.uncertainty?.variables), reads: [] }
  const subrequest = { ...state, uri, args: '', values: new Map(state.values), unknown: new Set<string>(), uncertainty }
  // A subrequest has no access phase, and its content handler is the authentication service.
  for (const stage of ['entry', 'rewrite'] as const) markUnsimulated(stage, [directives], subrequest)
  const result = runRewrite(directives, subrequest, () => {})
  state.uncertainty?.parts.push(...parts.filter(({ part }) => part === 'outcome'))
  return result.kind === 'return' && result.node.isSnippet ? result : undefined
}
