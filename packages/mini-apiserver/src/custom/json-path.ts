// Evaluates the JSONPath subset that CRDs use in printer columns and selectable fields, such as `.spec.ports[0].port`
// or `.status.conditions[?(@.type=="Ready")].status`.

import { isObject, type Json } from '@kubewire/kube-model/internal/api'

const dotStep = /\.((?:[\w/-]|\\\.)+)/ // .name or .app\.kubernetes\.io/name
const indexStep = /\[(\d+|\*)\]/ // [0] or [*]
const quotedStep = /\['([^']+)'\]/ // ['name']
const filterStep = /\[\?\(@\.([\w.-]+)\s*==\s*["']([^"']*)["']\)\]/ // [?(@.key=="value")]
// Matches any one step. The sticky flag (`y`) makes `matchAll` stop at the first text that is not a step.
const step = new RegExp([dotStep, indexStep, quotedStep, filterStep].map(({ source }) => source).join('|'), 'gy')

/** Returns the first value that `path` selects, or `undefined` if there is none or the syntax is not supported. */
export function readJsonPath(value: Json, path: string): Json | undefined {
  let selectedValues = [value]
  let end = 0
  for (const match of path.matchAll(step)) {
    end = match.index + match[0].length
    selectedValues = selectedValues.flatMap((parent) => selectChildren(parent, match))
  }
  // Text that remains after the last step is unsupported syntax.
  return end === path.length ? selectedValues[0] : undefined
}

function selectChildren(parent: Json, match: RegExpMatchArray): readonly Json[] {
  // The capture groups of `dotStep`, `indexStep`, `quotedStep` and `filterStep` (which has two), in that order.
  const [, name, index, quoted, filterPath, filterValue] = match
  const key = (name ?? quoted)?.replaceAll('\\.', '.')
  if (key !== undefined) return isObject(parent) && Object.hasOwn(parent, key) ? [parent[key] as Json] : []
  if (!Array.isArray(parent)) return []
  if (filterPath === undefined) return index === '*' ? parent : parent.slice(Number(index), Number(index) + 1)
  return parent.filter((item) => {
    const actual = readJsonPath(item, `.${filterPath}`)
    return actual !== undefined && String(actual) === filterValue
  })
}
