// Finds "protections" (settings that restrict access, such as `loadBalancerSourceRanges` or an auth annotation) that
// are misplaced or misspelt and so have no effect. The generators skip such objects instead of exposing them.
//
// Only the parts of an object that an API server would reject are searched, at any depth. A copy of a setting inside a
// valid annotation or in `managedFields` is therefore not reported.

import type { DecodedFields } from '../api/decode-fields.ts'
import { type JsonObject, objectAt } from '../api/json.ts'
import type { FieldPath } from '../decode/document.ts'
import { isLabelKey, isLabelValue } from '../labels.ts'
import { nearestWord } from '../nearest-word.ts'
import type { UnusableObject } from './why-unusable.ts'

interface Part {
  readonly steps: FieldPath
  readonly value: unknown
}

/**
 * Returns an error for each of `keys` that is misplaced or misspelt, unless it is also set in the right place.
 *
 * @param home - the path of the mapping in which the `keys` belong, such as `['spec']`
 */
export function lostProtections(
  decoded: DecodedFields,
  home: readonly string[],
  keys: readonly string[],
): readonly UnusableObject[] {
  const inPlace = mappingAt(decoded.object, home)
  const errors: UnusableObject[] = []
  // A work queue: the loop appends the children of each part, and so visits them too.
  const queue = rejectedParts(decoded, home)
  const seen = new Set<unknown>()
  for (const { steps, value } of queue) {
    // A YAML mistake can turn a mapping into a multi-line string or a list of names and values, so search string values
    // too.
    const names = [String(steps.at(-1)), ...(typeof value === 'string' ? (value.match(/^[\w./-]+/gm) ?? []) : [])]
    // `helm --set` splits a key at each unescaped dot, so also try the joined path.
    if (steps.length > home.length + 1) names.push(steps.slice(home.length).join('.'))
    // A name of more than 12 characters matches a key with up to two edits. A shorter name must match without any.
    const key = names
      .map((candidate) => nearestWord(candidate.trim(), keys, candidate.length > 12 ? 2 : 0))
      .find((one) => one !== undefined && !inPlace[one])
    const isAtHome = steps.slice(0, -1).join() === home.join()
    const isEmpty = value === undefined || (Array.isArray(value) && value.length === 0)
    if (key !== undefined && !isEmpty) {
      if (!isAtHome) errors.push({ steps, message: `expected it under ${home.join('.')}` })
      else if (key !== steps.at(-1)) errors.push({ steps, message: `unknown field, did you mean ${key}?` })
    } else if (typeof value === 'object' && value !== null && !seen.has(value)) {
      seen.add(value)
      for (const [name, part] of Object.entries(value))
        queue.push({ steps: [...steps.slice(0, maxSteps), Array.isArray(value) ? Number(name) : name], value: part })
    }
  }
  return errors
}

/** The maximum path length in a message. */
const maxSteps = 20

/** The maps in which both keys and values must follow the rules for labels. */
const labelMaps = [
  ['metadata', 'labels'],
  ['spec', 'selector'],
]
/** The maps whose values may be any text, so that only their keys are checked. */
const textMaps = [['metadata', 'annotations'], ['data']]

/**
 * Returns the parts of an object that an API server would reject: unknown fields, values of the wrong type, and invalid
 * map entries.
 */
function rejectedParts({ object, unknown, misfits }: DecodedFields, home: readonly string[]): Part[] {
  const parts: Part[] = []
  for (const { steps, name, value } of unknown) parts.push({ steps: [...steps, name], value })
  // `misfits` are values of the wrong type. Skip a number or boolean directly in `home`: it is in the right place, and
  // cannot contain another setting.
  for (const { steps, key, value } of misfits)
    if ((typeof value !== 'number' && typeof value !== 'boolean') || steps.join() !== home.join())
      parts.push({ steps: key === undefined ? steps : [...steps, key], value })
  for (const path of [...labelMaps, ...textMaps])
    for (const [key, value] of Object.entries(mappingAt(object, path))) {
      const isValid = isLabelKey(key.toLowerCase()) && (textMaps.includes(path) || isLabelValue(String(value)))
      // The value is replaced with null, so that only the key is examined.
      if (!isValid && typeof value === 'string') parts.push({ steps: [...path, key], value: null })
    }
  return parts
}

function mappingAt(object: JsonObject, path: readonly string[]): JsonObject {
  return path.reduce(objectAt, object)
}
