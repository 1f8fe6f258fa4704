// Warnings about input that overrides other input: a repeated key, and a second object of the same name.

import { printFieldPath } from '../decode/field-path.ts'
import { deepEqual } from '../deep-equal.ts'
import type { ManifestObject } from '../manifest.ts'
import { refOf } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import { type Position, type Problem, quoteFound } from '../problem.ts'
import type { Reading } from './read-item.ts'

/** A warning for each key that the object's document repeats with another value. */
export function duplicateKeyProblems({ object, duplicateKeys = [] }: ManifestObject): readonly Problem[] {
  return duplicateKeys.map(({ path, position, earlier }) => {
    const hint = path.length === 1 && ['kind', 'metadata'].includes(String(path[0])) ? ' (is a --- missing?)' : ''
    return {
      code: 'MODEL_DUPLICATE_KEY',
      severity: 'warning',
      object: refOf(withDefaultNamespace(object)),
      path: printFieldPath(path),
      message: `duplicate key ${quoteFound(path.at(-1))}, with another value at ${printLine(earlier)}${hint}`,
      fallback: 'the last value is used',
      position,
    }
  })
}

/** A warning if two readings of one kind, namespace and name differ. One that is unreadable has its own error. */
export function duplicateObjectProblem(earlier: Reading, later: Reading, isLaterUsed: boolean): Problem | undefined {
  if (earlier.object === undefined || !later.object?.metadata?.name) return undefined
  // The items of client-node's lists have no apiVersion.
  if (deepEqual({ ...earlier.object, apiVersion: '' }, { ...later.object, apiVersion: '' })) return undefined
  const [first, position] = [earlier, later].map(({ item }) => item.positionOf?.([]))
  return {
    code: 'MODEL_DUPLICATE_OBJECT',
    severity: 'warning',
    object: refOf(later.object),
    path: 'metadata.name',
    message: `duplicate object, defined differently ${first ? `at ${printLine(first)}` : 'earlier in the input'}`,
    fallback: isLaterUsed
      ? 'the last definition is used'
      : 'the earlier definition is used, because an API server would reject this one',
    ...(position && { position }),
  }
}

function printLine({ file, line }: Position): string {
  return `${file}:${line}`
}
