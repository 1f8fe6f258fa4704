// The values that Go templates operate on, and their default text format. The template engine and the `template` plugin
// share them.

/** A runtime value of a template. */
export type TemplateValue = string | number | boolean | bigint | undefined | readonly TemplateValue[] | TemplateObject

/** A Go map, or a Go struct if it has the field `isStructure`. Reading a missing field of a struct is an error. */
export interface TemplateObject {
  readonly [name: string]: TemplateValue | ((...args: readonly TemplateValue[]) => TemplateValue)
}

/** Formats a value as Go's `%v` does. */
export function printValue(value: TemplateValue): string {
  // COMPAT: Go's text/template prints this for a missing map entry.
  if (value === undefined) return '<no value>'
  if (Array.isArray(value)) return `[${value.map(printValue).join(' ')}]`
  if (typeof value === 'object') {
    const entries = Object.entries(value as TemplateObject).filter(([name]) => name !== 'isStructure')
    if ((value as TemplateObject)['isStructure'] === true)
      return `{${entries.map(([, item]) => printItem(item)).join(' ')}}`
    const sorted = entries.sort(([a], [b]) => (a < b ? -1 : 1))
    return `map[${sorted.map(([key, item]) => `${key}:${printItem(item)}`).join(' ')}]`
  }
  return String(value)
}

/** Reports whether a value is true in a condition. A struct always is, because it has the field `isStructure`. */
export function isTrue(value: TemplateValue): boolean {
  if (typeof value === 'object') return Object.keys(value).length > 0
  return value !== undefined && value !== '' && value !== 0 && value !== 0n && value !== false
}

function printItem(item: TemplateObject[string]): string {
  return typeof item === 'function' ? '' : printValue(item)
}
