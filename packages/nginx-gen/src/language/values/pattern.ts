// Evaluates nginx's PCRE patterns in bounded time, so that a regex from an Ingress or route cannot block the process.
// A match runs on JavaScript's engine if its work is known to be small, and otherwise on RE2, which takes linear time.
// If neither can give a reliable result, `mayHitMatchLimit` returns true or `compilePattern` returns `undefined`.

import { RE2JS } from 're2js'
import { compileNativePattern, type NativePattern } from './native-pattern.ts'

/** The matched text, followed by the capture groups, as from `RegExp.exec`. */
export type PatternMatch = readonly (string | undefined)[] & {
  readonly groups?: { readonly [name: string]: string | undefined } | undefined
}

/**
 * A compiled pattern that runs in bounded time. It reports no match for a subject for which `mayHitMatchLimit` is true.
 */
export interface Pattern {
  exec(subject: string): PatternMatch | null
  test(subject: string): boolean
}

/** A match runs on JavaScript's engine if it takes at most this many backtracking steps in the worst case. */
const maxNativeSteps = 1e8
/** Above this many steps the work is probably exponential, and PCRE may give up at its match limit. */
const maxPcreSteps = 1e13
/** On a subject up to this length, even exponential work stays below PCRE's match limit. */
const maxShortSubjectLength = 20

/**
 * Reports whether the result for this subject is unknown, because PCRE may stop at its match limit or because neither
 * engine can compute it in bounded time. Returns false for a pattern that `compilePattern` cannot compile at all.
 */
export function mayHitMatchLimit(pattern: string, subject: string): boolean {
  return createMatchLimitTest(pattern)(subject)
}

/** Returns `mayHitMatchLimit` for one pattern, which is compiled once. */
export function createMatchLimitTest(pattern: string): (subject: string) => boolean {
  const native = compileNativePattern(pattern, false)
  return (subject) => native.regex !== undefined && chooseEngine(native, subject) === undefined
}

/**
 * Compiles a PCRE pattern. Returns `undefined` if it has no JavaScript equivalent.
 *
 * @param ignoresCase - true for nginx's `~*`
 */
export function compilePattern(pattern: string, ignoresCase: boolean): Pattern | undefined {
  const native = compileNativePattern(pattern, ignoresCase)
  const { regex } = native
  if (regex === undefined) return undefined
  // The bound grows with the length, so a subject that is no longer than an earlier safe one needs no check.
  let safeLength = -1
  const exec = (subject: string): PatternMatch | null => {
    if (subject.length <= safeLength) return regex.exec(subject)
    const engine = chooseEngine(native, subject)
    if (engine === regex) safeLength = subject.length
    return engine?.exec(subject) ?? null
  }
  return { exec, test: (subject) => exec(subject) !== null }
}

/**
 * Returns the capture groups of a match by their nginx variable names: `1`, `2` and so on, and the names of named
 * groups.
 */
export function capturesOf(match: PatternMatch): ReadonlyMap<string, string> {
  const captures = new Map<string, string>()
  match.slice(1).forEach((text, index) => {
    captures.set(String(index + 1), text ?? '')
  })
  for (const [name, text] of Object.entries(match.groups ?? {})) captures.set(name, text ?? '')
  return captures
}

/**
 * Chooses the engine for a subject: JavaScript's, RE2, or `undefined` if neither gives a reliable result. RE2 is not
 * used where PCRE may give up, because its result could then differ from nginx's.
 */
function chooseEngine({ regex, worstCaseSteps }: NativePattern, { length }: string): Pick<Pattern, 'exec'> | undefined {
  if (regex === undefined || worstCaseSteps(length) <= maxNativeSteps) return regex
  return worstCaseSteps(length) <= maxPcreSteps || length <= maxShortSubjectLength ? cachedRe2Engine(regex) : undefined
}

const re2EngineCache = new WeakMap<RegExp, Pick<Pattern, 'exec'> | undefined>()

function cachedRe2Engine(regex: RegExp): Pick<Pattern, 'exec'> | undefined {
  if (!re2EngineCache.has(regex)) re2EngineCache.set(regex, compileWithRe2(regex))
  return re2EngineCache.get(regex)
}

function compileWithRe2({ source, flags }: RegExp): Pick<Pattern, 'exec'> | undefined {
  try {
    const compiled = RE2JS.compile(flags === '' ? source : `(?${flags})${source}`)
    return {
      exec: (subject) => {
        const matcher = compiled.matcher(subject)
        if (!matcher.find()) return null
        const texts = Array.from({ length: compiled.groupCount() + 1 }, (_, index) => matcher.group(index) ?? undefined)
        const named = Object.entries(compiled.namedGroups()).map(([name, index]) => [name, texts[Number(index)]])
        return Object.assign(texts, { groups: Object.fromEntries(named) })
      },
    }
  } catch {
    // RE2 supports neither look-around nor back references.
    return undefined
  }
}
