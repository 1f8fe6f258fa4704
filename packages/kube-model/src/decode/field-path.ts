// Parses and prints field paths as they appear in error messages and warnings, such as `spec.rules[0].host` or
// `metadata.annotations["example.org/a"]`.

import type { FieldPath } from './document.ts'

/**
 * Splits a field path into keys and indexes. It never fails: for malformed text, it returns the parts that it
 * recognizes.
 */
export function parseFieldPath(text: string): FieldPath {
  // A step is a JSON string in brackets, an index in brackets, or a plain field name.
  const steps = text.matchAll(/\["((?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[\da-f]{4})*)"\]|\[(\d+)\]|[^.[\]]+/gu)
  return [...steps].map(([step, quoted, index]) => {
    if (index !== undefined) return Number(index)
    return quoted === undefined ? step : (JSON.parse(`"${quoted}"`) as string)
  })
}

/** Prints a path of field names and indexes. It does not quote keys, so one with a dot does not parse back. */
export function printFieldPath(steps: FieldPath): string {
  return steps
    .map((step, index) => {
      if (typeof step === 'number') return `[${step}]`
      return index === 0 ? step : `.${step}`
    })
    .join('')
}
