// Helpers for reading the options of a generator, a function such as `generateNginx` that turns Kubernetes objects into
// configuration. They drop `undefined` values, copy options, and warn about misspelt names.

import { nearestWord } from './nearest-word.ts'
import type { Problem } from './problem.ts'

/** Like `Partial`, but a value may also be `undefined` under `exactOptionalPropertyTypes`. */
export type Optional<T> = { readonly [Name in keyof T]?: T[Name] | undefined }

/** Removes the options whose value is `undefined`, which would otherwise override their defaults in a spread. */
export function withoutUndefined<T extends object>(options: T | undefined): T {
  return Object.fromEntries(Object.entries(options ?? {}).filter(([, value]) => value !== undefined)) as T
}

/**
 * Returns a deep copy of the options named in `knownNames`. A generator keeps the copy to detect changed options on its
 * next call, which then works even if the caller mutates and reuses its object.
 */
export function copyKnownOptions<T extends object>(options: T, knownNames: readonly string[]): Defined<T> {
  const known = Object.entries(options).filter(([name]) => knownNames.includes(name))
  return deepCopy(Object.fromEntries(known)) as Defined<T>
}

type Defined<T> = { [Name in keyof T]: Exclude<T[Name], undefined> }

// Copies arrays and plain objects, without `undefined` properties. Anything else, such as a function or Map, is shared.
function deepCopy(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(deepCopy)
  if (value?.constructor !== Object) return value
  return Object.fromEntries(Object.entries(withoutUndefined(value)).map(([name, part]) => [name, deepCopy(part)]))
}

/**
 * Returns a warning for each option name that looks like a typo of a known one. Other unknown names are ignored, since
 * they may be the caller's own.
 *
 * @param code - the code that identifies these warnings
 */
export function misspeltOptionWarnings(
  options: object,
  knownNames: readonly string[],
  code: string,
): readonly Problem[] {
  const foldedKnownNames = knownNames.map(foldName)
  return Object.keys(withoutUndefined(options)).flatMap((name): Problem | [] => {
    if (knownNames.includes(name)) return []
    const foldedName = foldName(name)
    // Also recognize a known option with `Name` appended, such as `ingressClassName` for `ingressClass`.
    const withoutSuffix = foldedKnownNames.find((option) => foldedName === `${option}name`)
    // The last argument is the maximum edit distance. It is lower for short names, which resemble others by chance.
    const nearest = nearestWord(foldedName, foldedKnownNames, name.length > 5 ? 2 : 1) ?? withoutSuffix
    if (nearest === undefined) return []
    const message = `unknown option, did you mean ${knownNames[foldedKnownNames.indexOf(nearest)]}?`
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
