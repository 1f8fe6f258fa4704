// Finds the regexes in an nginx `server` block that the request simulator cannot evaluate. The trace (the list of steps
// that a simulated request took) mentions them, because in a real nginx they may change the outcome.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { compilePattern, createMatchLimitTest } from '../language/values/pattern.ts'
import type { SourceNode } from './source-tree.ts'
import type { TraceStep } from './trace.ts'

interface RegexUse {
  readonly node: SourceNode
  readonly pattern: string
  readonly isUnknownFor: (subject: string) => boolean
}

/**
 * Returns a trace step for each regex in a block that has no JavaScript equivalent, or that may backtrack too much on
 * `requestPath`. The path is used for every regex, even for an `if` that tests another variable.
 */
export function unsupportedRegexSteps(block: SourceNode, requestPath: string): readonly TraceStep[] {
  const byLength = stepsByPathLength(block)
  const steps = byLength.get(requestPath.length) ?? findUnsupportedRegexes(block, requestPath)
  byLength.set(requestPath.length, steps)
  return steps
}

// The bound on backtracking depends only on the length of the subject.
const stepsByPathLength = memoizeByIdentity((_: SourceNode) => new Map<number, readonly TraceStep[]>())

function findUnsupportedRegexes(block: SourceNode, requestPath: string): readonly TraceStep[] {
  return regexesInBlock(block)
    .filter(({ isUnknownFor }) => isUnknownFor(requestPath))
    .map(({ node, pattern }) => ({
      phase: 'server',
      fact: 'unknown-regex',
      node,
      what: `unknown: the regex ${pattern} cannot be simulated and is assumed not to match`,
    }))
}

/** Returns the regexes of all `location`, `if` and `rewrite` directives in a block, at any depth. */
const regexesInBlock: (block: SourceNode) => readonly RegexUse[] = memoizeByIdentity((block: SourceNode) =>
  block.children.flatMap((node) => {
    const inner = node.children.length === 0 ? [] : regexesInBlock(node)
    const regex = regexOf(node)
    if (regex === undefined) return inner
    const isSupported = compilePattern(regex.pattern, regex.ignoresCase) !== undefined
    const isUnknownFor = isSupported ? createMatchLimitTest(regex.pattern) : () => true
    return [{ node, pattern: regex.pattern, isUnknownFor }, ...inner]
  }),
)

/** Extracts the regex from `rewrite REGEX …`, `location ~ REGEX` or `if ($x ~ REGEX)`. `~*` and `!~` count too. */
function regexOf({ name, args }: SourceNode): { readonly pattern: string; readonly ignoresCase: boolean } | undefined {
  const pattern = name === 'rewrite' ? args[0] : args.at(-1)
  if (pattern === undefined) return undefined
  if (name === 'rewrite') return { pattern, ignoresCase: false }
  if (name !== 'location' && name !== 'if') return undefined
  const operator = args.at(-2) ?? ''
  return /^!?~\*?$/.test(operator) ? { pattern, ignoresCase: operator.endsWith('*') } : undefined
}
