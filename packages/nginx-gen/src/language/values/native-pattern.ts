// Compiles a PCRE pattern, such as a regex path of an Ingress, into a JavaScript `RegExp`. A `RegExp` backtracks
// without a limit, so each pattern comes with a bound on its work, which callers must check before they run it.

import { createTextCache } from '../syntax/text-cache.ts'
import { createBacktrackingBound } from './backtracking.ts'
import { translatePcre } from './pcre-source.ts'

/** A PCRE pattern compiled as a JavaScript `RegExp`, with a bound on its cost. */
export interface NativePattern {
  /** `undefined` if the pattern has no JavaScript equivalent. */
  readonly regex: RegExp | undefined
  /**
   * Returns an upper bound on the backtracking steps, in both JavaScript and PCRE, for an input of this length. It is
   * `Infinity` if the pattern could not be compiled.
   */
  readonly worstCaseSteps: (length: number) => number
}

const cached = createTextCache<NativePattern>(2000)
const unsupported: NativePattern = { regex: undefined, worstCaseSteps: () => Infinity }

/** Compiles and caches a PCRE pattern. `ignoresCase` corresponds to nginx's `~*`. */
export function compileNativePattern(pattern: string, ignoresCase: boolean): NativePattern {
  return cached(`${ignoresCase ? 'i' : ''}/${pattern}`, () => compileUncached(pattern, ignoresCase))
}

function compileUncached(pattern: string, ignoresCase: boolean): NativePattern {
  // If the whole pattern ignores case and never turns that off with `(?-i)`, then `(?i)` changes nothing. Remove it,
  // because `translatePcre`, which rewrites PCRE syntax for JavaScript, cannot translate it exactly in mid-pattern.
  const canDropInlineFlag = ignoresCase && !pattern.includes('(?-')
  const rewritten = translatePcre(
    canDropInlineFlag ? pattern.replaceAll('(?i)', '').replaceAll('(?i:', '(?:') : pattern,
  )
  if (rewritten === undefined) return unsupported
  try {
    const flags = new Set(rewritten.flags)
    if (ignoresCase) flags.add('i')
    const regex = new RegExp(rewritten.source, [...flags].join(''))
    const computeWorstCaseSteps = createBacktrackingBound(rewritten.source)
    const stepsByLength = new Map<number, number>()
    const worstCaseSteps = (length: number): number => {
      if (!stepsByLength.has(length)) stepsByLength.set(length, computeWorstCaseSteps(length))
      return stepsByLength.get(length) as number
    }
    // An inexact rewrite has substitutes for features that JavaScript lacks. It gives a bound, but would match wrongly.
    return { regex: rewritten.isExact ? regex : undefined, worstCaseSteps }
  } catch {
    return unsupported
  }
}
