// Evaluates the JSONPath subset that CRDs use in printer columns and selectable fields, such as `.spec.ports[0].port`
// or `.status.conditions[?(@.type=="Ready")].status`.

import { isObject, type Json } from '@kubewire/kube-model/internal/api'

const dotStep = /\.((?:[\w-]|\\\.)+|\['[^']+'\])/ // .name, .app\.kubernetes or .['name']
const indexStep = /\[(\d+|\*)\]/ // [0] or [*]
const quotedStep = /\['([^']+)'\]/ // ['name']
const filterStep = /\[\?\(@\.([\w.-]+)\s*==\s*["']([^"']*)["']\)\]/ // [?(@.key=="value")]
// Matches any one step. The sticky flag (`y`) makes `matchAll` stop at the first text that is not a step.
const step = new RegExp([dotStep, indexStep, quotedStep, filterStep].map(({ source }) => source).join('|'), 'gy')

/**
 * Returns the value at `path`, or `undefined` if there is none or the syntax is not supported. Each step selects a
 * single value: `[*]` selects the first element of a list, and a filter selects the first element that matches.
 */
export function readJsonPath(value: Json, path: string): Json | undefined {
  let found: Json | undefined = value
  let end = 0
  for (const match of path.matchAll(step)) {
    end = match.index + match[0].length
    // The capture groups of `dotStep`, `indexStep`, `quotedStep` and `filterStep` (which has two), in that order.
    const [, name, index, quoted, filterKey, filterValue] = match
    const key = (name ?? quoted)?.replaceAll('\\.', '.')
    if (key !== undefined) found = isObject(found) ? found[key] : undefined
    else if (!Array.isArray(found)) return undefined
    else if (filterKey !== undefined) {
      found = found.find((item) => isObject(item) && String(item[filterKey]) === filterValue)
    } else found = found[index === '*' ? 0 : Number(index)]
    if (found === undefined) return undefined
  }
  // Text that remains after the last step is unsupported syntax.
  return end === path.length ? found : undefined
}
