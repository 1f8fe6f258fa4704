// Converts a value that js-yaml has parsed with `goYamlSchema` (go-yaml-schema.ts) to plain JSON, as kubectl does.
// Source: sigs.k8s.io/yaml (YAMLToJSON).

import { manifestLimits, tooDeepMessage } from './document.ts'
import { mergeKeyPrefix } from './go-yaml-schema.ts'

/** The number of values that `toJson` may still create. Nested aliases (`*name`) could expand exponentially. */
export interface ValueBudget {
  remainingValues: number
}

/** Converts a parsed value to JSON, expanding aliases and merge keys. Each value takes one from `budget`. */
export function toJson(value: unknown, depth: number, budget: ValueBudget): unknown {
  if (--budget.remainingValues < 0)
    throw new RangeError(`aliases expand to more than ${manifestLimits.maxAliasNodes} values`)
  if (depth > manifestLimits.maxDepth) throw new RangeError(`${tooDeepMessage}, or an anchor contains itself`)
  // `goYamlSchema` replaces every unquoted `<<` with a unique string that starts with `mergeKeyPrefix`, so that a
  // mapping can have several merge keys. Where `<<` was a value and not a key, restore it.
  if (typeof value === 'string') return value.startsWith(mergeKeyPrefix) ? '<<' : value
  // `goYamlSchema` reads both `.nan` and `.inf` as NaN.
  if (Number.isNaN(value)) throw new TypeError('.inf and .nan cannot be converted to JSON')
  if (typeof value !== 'object' || value === null) return value ?? null
  if (Array.isArray(value)) return value.map((item) => toJson(item, depth + 1, budget))
  const entries: [string, unknown][] = []
  for (const [key, item] of Object.entries(value)) {
    // js-yaml turns a key that is a mapping into this string, as happens with an unrendered `{{ .Values.name }}`.
    if (key === '[object Object]') throw new TypeError('a mapping is used as a key')
    const converted = toJson(item, depth + 1, budget)
    if (key.startsWith(mergeKeyPrefix)) for (const entry of mergedEntries(converted)) entries.push(entry)
    else entries.push([key, converted])
  }
  return Object.fromEntries(entries)
}

// Returns the entries that a `<<` key merges in. In a list of mappings, earlier ones take precedence. The list is
// reversed because the last entry for a key wins in `Object.fromEntries`.
function mergedEntries(merged: unknown): readonly [string, unknown][] {
  return (Array.isArray(merged) ? merged.toReversed() : [merged]).flatMap((source: unknown) => {
    if (typeof source !== 'object' || source === null || Array.isArray(source))
      throw new TypeError('<< needs a mapping or a list of mappings')
    return Object.entries(source)
  })
}
