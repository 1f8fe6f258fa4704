// Finds the `include` directives that apply to a simulated request. The simulator does not read included files, so the
// trace lists them, because they may change the outcome.

import { standardIncludeFiles } from '../language/syntax/snippet.ts'
import { nodesNamed, type SourceNode } from './source-tree.ts'
import type { TraceStep } from './trace.ts'

export function isStandardInclude({ args }: SourceNode): boolean {
  return standardIncludeFiles.test(args[0] ?? '')
}

/** Returns a trace step for each `include` in the blocks that the request entered, except for standard files. */
export function unreadIncludeSteps(levels: readonly (readonly SourceNode[])[]): readonly TraceStep[] {
  return levels
    .flatMap((level) => nodesNamed(level, 'include'))
    .filter((node) => !isStandardInclude(node))
    .map((node) => ({ phase: 'server', node, what: `the included file ${node.args[0]} was not read` }))
}
