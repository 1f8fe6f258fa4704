// Helpers for reading the options of a generator, a function such as `generateNginx` that turns Kubernetes objects into
// configuration. They drop `undefined` values, copy options, and warn about misspelt names.

import { nearestWord } from './nearest-word.ts'
import type { Problem } from './problem.ts'

/** Removes the options whose value is `undefined`, which would otherwise override their defaults in a spread. */
export function definedOptions<T extends object>(options: T | undefined): T {
  return Object.fromEntries(Object.entries(options ?? {}).filter(([, value]) => value !== undefined)) as T
}

/**
 * Returns a deep copy of the options named in `known`. A generator keeps the copy to detect changed options on its next
 * call, which then works even if the caller mutates and reuses its object.
 */
export function copyKnownOptions<T extends object>(options: T, known: readonly string[]): T {
  return copyOf(Object.fromEntries(Object.entries(options).filter(([name]) => known.includes(name)))) as T
}

// Copies arrays and plain objects, without `undefined` properties. Anything else, such as a function or Map, is shared.
function copyOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copyOf)
  if (value?.constructor !== Object) return value
  return Object.fromEntries(Object.entries(definedOptions(value)).map(([name, part]) => [name, copyOf(part)]))
}

/**
 * Returns a warning for each option name that looks like a typo of a known one. Other unknown names are ignored, since
 * they may be the caller's own.
 *
 * @param code - the code that identifies these warnings
 */
export function misspeltOptions(options: object, known: readonly string[], code: string): readonly Problem[] {
  const folded = known.map(foldName)
  return Object.keys(definedOptions(options)).flatMap((name): Problem | [] => {
    if (known.includes(name)) return []
    const given = foldName(name)
    // Also recognize a known option with `Name` appended, such as `ingressClassName` for `ingressClass`.
    const withoutSuffix = folded.find((option) => given === `${option}name`)
    // The last argument is the maximum edit distance. It is lower for short names, which resemble others by chance.
    const nearest = nearestWord(given, folded, name.length > 5 ? 2 : 1) ?? withoutSuffix
    if (nearest === undefined) return []
    const message = `unknown option, did you mean ${known[folded.indexOf(nearest)]}?`
    return {
      code,
      severity: 'warning',
      object: { kind: 'Option', name },
      path: '',
      message,
      fallback: 'the option is ignored',
    }
  })
}

// Makes names compare equal regardless of case, `-` and `_`, such as `ingress-class` and `ingressClass`.
function foldName(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '')
}
