// PCRE patterns for the simulators. A match runs on JavaScript's engine where its work is known to be small, and else on
// RE2, which takes linear time. What neither can do is reported, not guessed.

import { RE2JS } from 're2js'
import { type NativePattern, nativePattern } from './native-pattern.ts'

/** The whole match and its groups. */
export type PatternMatch = readonly (string | undefined)[] & {
  readonly groups?: { readonly [name: string]: string | undefined } | undefined
}

/** A pattern that never takes long. It matches nothing where `mayHitMatchLimit` says so. */
export interface Pattern {
  exec(subject: string): PatternMatch | null
  test(subject: string): boolean
}

const maxNativeSteps = 1e8
/** Above this the work is probably exponential, and PCRE would stop at its match limit. */
const maxPcreSteps = 1e13
/** Even exponential work stays below that limit on a subject of this length. */
const shortSubject = 20

/** Whether the result for this subject is unknown, because PCRE may give up or no engine here can tell in bounded time. */
export function mayHitMatchLimit(pattern: string, subject: string): boolean {
  const native = nativePattern(pattern, false)
  return native.regex !== undefined && engineOf(native, subject) === undefined
}

/**
 * Compiles a pattern; `undefined` where JavaScript has no equivalent.
 *
 * @param ignoresCase - for `~*`
 */
export function compilePattern(pattern: string, ignoresCase: boolean): Pattern | undefined {
  const native = nativePattern(pattern, ignoresCase)
  const exec = (subject: string): PatternMatch | null => engineOf(native, subject)?.exec(subject) ?? null
  return native.regex && { exec, test: (subject) => exec(subject) !== null }
}

/** Groups of a match as nginx variables: `1`, `2`, … and names. */
export function capturesOf(match: PatternMatch): ReadonlyMap<string, string> {
  const captures = new Map<string, string>()
  match.slice(1).forEach((text, index) => {
    captures.set(String(index + 1), text ?? '')
  })
  for (const [name, text] of Object.entries(match.groups ?? {})) captures.set(name, text ?? '')
  return captures
}

function engineOf({ regex, steps }: NativePattern, { length }: string): Pick<Pattern, 'exec'> | undefined {
  if (regex === undefined || steps(length) <= maxNativeSteps) return regex
  return steps(length) <= maxPcreSteps || length <= shortSubject ? linearEngine(regex) : undefined
}

const linearEngines = new WeakMap<RegExp, Pick<Pattern, 'exec'> | undefined>()

function linearEngine(regex: RegExp): Pick<Pattern, 'exec'> | undefined {
  if (!linearEngines.has(regex)) linearEngines.set(regex, compileLinear(regex))
  return linearEngines.get(regex)
}

function compileLinear({ source, flags }: RegExp): Pick<Pattern, 'exec'> | undefined {
  try {
    const compiled = RE2JS.compile(flags === '' ? source : `(?${flags})${source}`)
    return {
      exec: (subject) => {
        const matcher = compiled.matcher(subject)
        if (!matcher.find()) return null
        const texts = Array.from({ length: compiled.groupCount() + 1 }, (_, at) => matcher.group(at) ?? undefined)
        const named = Object.entries(compiled.namedGroups()).map(([name, at]) => [name, texts[Number(at)]])
        return Object.assign(texts, { groups: Object.fromEntries(named) })
      },
    }
  } catch {
    // RE2 has no look-around and no back references.
    return undefined
  }
}
