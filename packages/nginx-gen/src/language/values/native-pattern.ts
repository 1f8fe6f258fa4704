// PCRE patterns of a configuration on JavaScript's engine. That engine backtracks without a limit, so every pattern comes
// with a bound that callers check before they run it.

import { backtrackingSteps } from './backtracking.ts'
import { pcreSource } from './pcre-source.ts'

/** A compiled pattern. */
export interface NativePattern {
  /** `undefined` where JavaScript has no equivalent. */
  readonly regex: RegExp | undefined
  /** The most steps that a match takes on a subject of this length, here and in PCRE. */
  readonly steps: (length: number) => number
}

const cache = new Map<string, NativePattern>()
const maxCached = 2000
const unknown: NativePattern = { regex: undefined, steps: () => Infinity }

/** Compiles a pattern. `ignoresCase` is for `~*`. */
export function nativePattern(pattern: string, ignoresCase: boolean): NativePattern {
  const key = `${ignoresCase ? 'i' : ''}/${pattern}`
  const found = cache.get(key) ?? compile(pattern, ignoresCase)
  if (cache.size > maxCached) cache.clear()
  cache.set(key, found)
  return found
}

function compile(pattern: string, ignoresCase: boolean): NativePattern {
  const isRedundant = ignoresCase && !pattern.includes('(?-')
  const rewritten = pcreSource(isRedundant ? pattern.replaceAll('(?i)', '').replaceAll('(?i:', '(?:') : pattern)
  if (rewritten === undefined) return unknown
  try {
    const regex = new RegExp(rewritten.source, [...new Set(rewritten.flags + (ignoresCase ? 'i' : ''))].join(''))
    const bound = backtrackingSteps(rewritten.source)
    const known = new Map<number, number>()
    const steps = (length: number): number => {
      if (!known.has(length)) known.set(length, bound(length))
      return known.get(length) as number
    }
    return { regex: rewritten.isExact ? regex : undefined, steps }
  } catch {
    return unknown
  }
}
