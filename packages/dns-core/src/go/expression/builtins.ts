// The built-in functions of expr-lang, the expression language of the `view` and `template` plugins. Only those for
// strings, numbers, lists and maps are implemented. CoreDNS uses the Go library of that name, so the functions are
// modelled on Go's.

/** A runtime value of an expression. */
export type ExpressionValue =
  string | number | boolean | null | readonly ExpressionValue[] | { readonly [key: string]: ExpressionValue }

export function isMap(value: ExpressionValue): value is { readonly [key: string]: ExpressionValue } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/**
 * The built-in functions by name. They throw if an argument has the wrong type. `null` represents the language's
 * `nil`, so a parameter that defaults to `null` treats a missing argument as `nil`.
 */
export const builtins: { readonly [name: string]: (...args: readonly ExpressionValue[]) => ExpressionValue } = {
  len(value = null) {
    // Spreading counts Unicode code points rather than UTF-16 units.
    if (typeof value === 'string') return [...value].length
    return isMap(value) ? Object.keys(value).length : asList(value).length
  },
  lower: (value) => asString(value).toLowerCase(),
  upper: (value) => asString(value).toUpperCase(),
  trim: (value, characters) => trim(asString(value), characters),
  trimPrefix: (value, prefix = ' ') => trimPrefix(asString(value), asString(prefix)),
  trimSuffix: (value, suffix = ' ') => trimSuffix(asString(value), asString(suffix)),
  split: (value, separator, limit = -1) => splitText(asString(value), asString(separator), asNumber(limit)),
  splitAfter: (value, separator) =>
    asString(value)
      .split(asString(separator))
      .map((part, i, all) => (i + 1 < all.length ? part + asString(separator) : part)),
  // The callback keeps JavaScript from interpreting `$` patterns in the replacement.
  replace: (value, from, to) => asString(value).replaceAll(asString(from), () => asString(to)),
  repeat: (value, count) => asString(value).repeat(asNumber(count)),
  join: (values = null, separator = '') => asList(values).map(asString).join(asString(separator)),
  indexOf: (value, part) => asString(value).indexOf(asString(part)),
  lastIndexOf: (value, part) => asString(value).lastIndexOf(asString(part)),
  hasPrefix: (value, prefix) => asString(value).startsWith(asString(prefix)),
  hasSuffix: (value, suffix) => asString(value).endsWith(asString(suffix)),
  int: (value) => toInt(value),
  float: (value) => (typeof value === 'number' ? value : parseFloatStrictly(asString(value))),
  string: (value = null) => (typeof value === 'object' ? JSON.stringify(value) : String(value)),
  abs: (value) => Math.abs(asNumber(value)),
  ceil: (value) => Math.ceil(asNumber(value)),
  floor: (value) => Math.floor(asNumber(value)),
  // Go rounds halves away from zero.
  round: (value) => Math.sign(asNumber(value)) * Math.round(Math.abs(asNumber(value))),
  max: (...values) => Math.max(...values.flat().map((value) => asNumber(value as ExpressionValue))),
  min: (...values) => Math.min(...values.flat().map((value) => asNumber(value as ExpressionValue))),
  sum: (values = null) => asList(values).reduce<number>((sum, value) => sum + asNumber(value), 0),
  first: (values = null) => asList(values)[0] ?? null,
  last: (values = null) => asList(values).at(-1) ?? null,
  reverse: (values = null) => [...asList(values)].reverse(),
  keys: (value = null) => (isMap(value) ? Object.keys(value) : throwTypeError('map')),
  values: (value = null) => (isMap(value) ? Object.values(value) : throwTypeError('map')),
  bitand: (a, b) => asNumber(a) & asNumber(b),
  bitor: (a, b) => asNumber(a) | asNumber(b),
  bitxor: (a, b) => asNumber(a) ^ asNumber(b),
  bitshl: (a, b) => asNumber(a) << asNumber(b),
  bitshr: (a, b) => asNumber(a) >> asNumber(b),
}

type Closure = (items: readonly ExpressionValue[], body: (item: ExpressionValue) => ExpressionValue) => ExpressionValue

/**
 * The built-in functions that evaluate an expression (`body`) for the elements of a list. In `any(list, # > 1)`, the
 * body is `# > 1`, and `#` is the current element.
 */
export const closures: ReadonlyMap<string, Closure> = new Map<string, Closure>([
  ['all', (items, body) => items.every((item) => body(item) === true)],
  ['any', (items, body) => items.some((item) => body(item) === true)],
  ['none', (items, body) => !items.some((item) => body(item) === true)],
  ['one', (items, body) => items.filter((item) => body(item) === true).length === 1],
  ['filter', (items, body) => items.filter((item) => body(item) === true)],
  ['map', (items, body) => items.map(body)],
  ['count', (items, body) => items.filter((item) => body(item) === true).length],
  ['find', (items, body) => items.find((item) => body(item) === true) ?? null],
  ['findIndex', (items, body) => items.findIndex((item) => body(item) === true)],
])

function throwTypeError(type: string): never {
  throw new Error(`invalid argument (type is not ${type})`)
}

function asString(value: ExpressionValue | undefined): string {
  return typeof value === 'string' ? value : throwTypeError('string')
}

function asNumber(value: ExpressionValue | undefined): number {
  return typeof value === 'number' ? value : throwTypeError('number')
}

function asList(value: ExpressionValue): readonly ExpressionValue[] {
  return Array.isArray(value) ? value : throwTypeError('array')
}

function toInt(value: ExpressionValue | undefined): number {
  if (typeof value === 'number') return Math.trunc(value)
  const digits = asString(value)
  if (!/^[+-]?[0-9]+$/.test(digits)) throw new Error(`invalid operation: int(${digits})`)
  return Number(digits)
}

function parseFloatStrictly(digits: string): number {
  const value = Number(digits)
  if (digits === '' || Number.isNaN(value)) throw new Error(`invalid operation: float(${digits})`)
  return value
}

/** Splits into at most `limit` parts, the last of which contains the remainder. A negative limit means no limit. */
function splitText(value: string, separator: string, limit: number): string[] {
  if (limit === 0) return []
  const parts = value.split(separator)
  return limit < 1 || parts.length <= limit
    ? parts
    : [...parts.slice(0, limit - 1), parts.slice(limit - 1).join(separator)]
}

function trimPrefix(value: string, prefix: string): string {
  return value.startsWith(prefix) ? value.slice(prefix.length) : value
}

function trimSuffix(value: string, suffix: string): string {
  return value.endsWith(suffix) ? value.slice(0, value.length - suffix.length) : value
}

/** Removes any of the `characters` from both ends. The default is white space. */
function trim(value: string, characters: ExpressionValue | undefined): string {
  if (characters === undefined) return value.trim()
  const cutset = asString(characters)
  let from = 0
  let to = value.length
  while (from < to && cutset.includes(value.charAt(from))) from++
  while (to > from && cutset.includes(value.charAt(to - 1))) to--
  return value.slice(from, to)
}
