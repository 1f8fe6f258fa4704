// Finds the regexes in a server that the simulator cannot evaluate. The trace lists them, because in a real nginx they
// may change the outcome.

import { compilePattern, mayHitMatchLimit } from '../language/values/pattern.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import type { SourceNode } from './source-tree.ts'
import type { TraceStep } from './trace.ts'

interface UsedPattern {
  readonly node: SourceNode
  readonly pattern: string
  readonly isCompiled: boolean
}

/** Returns a trace step for each regex in a block that cannot be evaluated for this request target. */
export function unknownPatternSteps(block: SourceNode, target: string): readonly TraceStep[] {
  return patternsOf(block)
    .filter(({ pattern, isCompiled }) => !isCompiled || mayHitMatchLimit(pattern, target))
    .map(({ node, pattern }) => ({
      phase: 'server',
      fact: 'unknown-regex',
      node,
      what: `unknown: the regex ${pattern} cannot be simulated and is assumed not to match`,
    }))
}

/** Returns the regexes of all `location`, `if` and `rewrite` directives in a block, at any depth. */
const patternsOf: (block: SourceNode) => readonly UsedPattern[] = oncePerObject((block: SourceNode) =>
  block.children.flatMap((node) => {
    const inner = node.children.length === 0 ? [] : patternsOf(node)
    const operator = node.args.at(-2) ?? ''
    const hasRegexOperator = (node.name === 'location' || node.name === 'if') && /^!?~\*?$/.test(operator)
    const pattern = node.name === 'rewrite' ? node.args[0] : hasRegexOperator ? node.args.at(-1) : undefined
    if (pattern === undefined) return inner
    return [
      { node, pattern, isCompiled: compilePattern(pattern, hasRegexOperator && operator.endsWith('*')) !== undefined },
      ...inner,
    ]
  }),
)
