// Warns about a mapping key that a YAML or JSON document repeats. The manifest parser finds such keys.

import { printFieldPath } from '../decode/field-path.ts'
import type { ManifestObject } from '../manifest.ts'
import { refOf } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import { type Position, type Problem, quoteFound } from '../problem.ts'

/** Returns a warning for each key that the object's document repeats with a different value. */
export function duplicateKeyProblems({ object, duplicateKeys = [] }: ManifestObject): readonly Problem[] {
  return duplicateKeys.map(({ path, position, earlier }) => {
    // Two objects without a separator between them parse as one mapping that repeats these keys.
    const hint = path.length === 1 && ['kind', 'metadata'].includes(String(path[0])) ? ' (is a --- missing?)' : ''
    return {
      code: 'MODEL_DUPLICATE_KEY',
      severity: 'warning',
      object: refOf(withDefaultNamespace(object)),
      path: printFieldPath(path),
      message: `duplicate key ${quoteFound(path.at(-1))}, with another value at ${printFileAndLine(earlier)}${hint}`,
      fallback: 'the last value is used',
      position,
    }
  })
}

/** Formats a position as `file:line`, for a message that points to an earlier definition. */
export function printFileAndLine({ file, line }: Position): string {
  return `${file}:${line}`
}
