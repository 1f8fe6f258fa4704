// Records what the snippet directives that a request passes through leave undecided.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { parseHeadersMore } from './headers-more.ts'
import { findUnsimulatedDirective, type SnippetStage } from './snippet-directives.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import { markUndecided, type ResultPart, responseHeaderPart, wholeOutcome } from './undecided.ts'
import type { RequestState } from './variables.ts'

const unsimulatedIn = memoizeByIdentity((level: readonly SourceNode[]) =>
  level.flatMap((node) => {
    const directive = node.isSnippet ? findUnsimulatedDirective(node.name) : undefined
    return directive === undefined ? [] : { node, ...directive }
  }),
)

/** Marks the effects of the directives of one stage. `levels` has the blocks that the request is in, outermost first. */
export function markUnsimulated(
  current: SnippetStage,
  levels: readonly (readonly SourceNode[])[],
  state: RequestState,
): void {
  for (const [depth, level] of levels.entries()) {
    for (const { node, stage, partsOf } of unsimulatedIn(level)) {
      if (stage !== current || isOverridden(node, levels.slice(depth + 1))) continue
      const satisfiesAny = effectiveDirectives(levels, 'satisfy')[0]?.args[0] === 'any'
      const followsAccess = stage === 'content' || (stage === 'access' && !satisfiesAny)
      markUndecided(
        state,
        node,
        partsOf(node, state.request, levels).map((part) => ({ ...part, followsAccess })),
      )
    }
  }
}

function isOverridden({ name }: SourceNode, innerLevels: readonly (readonly SourceNode[])[]): boolean {
  if (name === 'try_files') return innerLevels.length > 0
  // The directives of headers-more add up.
  if (name === 'include' || name.startsWith('more_')) return false
  const settingOf = (directive: string): string => directive.replace(/(?<=_by_lua)_(?:block|file)$/, '')
  return innerLevels.some((level) => level.some((node) => settingOf(node.name) === settingOf(name)))
}

/** Marks the value that a directive such as `set` gives a variable as a guess. `cause` is the snippet directive. */
export function markUncertainVariable(
  state: RequestState,
  { args: [variable = ''] }: SourceNode,
  cause: SourceNode,
): void {
  if (!cause.isSnippet) return
  state.uncertainty?.variables.set(variable.slice(1), cause)
  if (variable === '$proxy_upstream_name' || variable === '$args') markUndecided(state, cause, [wholeOutcome])
}

/** Marks everything that an `if` block can change, because `cause` makes its condition uncertain. */
export function markUncertainBranch(state: RequestState, { children }: SourceNode, cause: SourceNode): void {
  for (const node of children) {
    if (node.name === 'set' || node.name === 'set_by_lua') markUncertainVariable(state, node, cause)
    else markUndecided(state, cause, partsChangedBy(node, state))
  }
}

function partsChangedBy(node: SourceNode, { request }: RequestState): readonly ResultPart[] {
  if (/^(?:break|error_page|return|rewrite|\w+_pass)$/.test(node.name)) return [wholeOutcome]
  // A block with an `add_header` inherits none.
  if (node.name === 'add_header') return [responseHeaderPart('*')]
  if (/^more_(?:clear|set)_headers$/.test(node.name))
    return parseHeadersMore(node).headers.map(([name]) => responseHeaderPart(name))
  return findUnsimulatedDirective(node.name)?.partsOf(node, request, []) ?? []
}
