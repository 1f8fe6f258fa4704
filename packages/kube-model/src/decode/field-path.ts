// `spec.rules[0].host`, `metadata.annotations["example.org/a"]` → the way to a field, as problems and findings spell it.

import type { FieldPath } from './document.ts'

/** The steps of a path; of a text that is none, what looks like steps. */
export function parseFieldPath(text: string): FieldPath {
  const steps = text.matchAll(/\["((?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[\da-f]{4})*)"\]|\[(\d+)\]|[^.[\]]+/gu)
  return [...steps].map(([step, quoted, index]) => {
    if (index !== undefined) return Number(index)
    return quoted === undefined ? step : (JSON.parse(`"${quoted}"`) as string)
  })
}

/** The text of a path without keys of maps. */
export function printFieldPath(steps: FieldPath): string {
  return steps.map((step, at) => (typeof step === 'number' ? `[${step}]` : at === 0 ? step : `.${step}`)).join('')
}
