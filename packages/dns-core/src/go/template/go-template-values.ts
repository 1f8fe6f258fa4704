// Represents Go values in JavaScript, and prints and tests them as Go's text/template does. CoreDNS's `template` plugin
// builds its records from Go templates, so existing Corefiles rely on Go's rules.

/** A runtime value of a template. */
export type TemplateValue = string | number | boolean | bigint | undefined | readonly TemplateValue[] | TemplateObject

/**
 * A Go map, or a Go struct if it has the marker `isStructure: true`. A member that is a function is a Go method. The
 * template engine treats a missing field of a struct as an error.
 */
export interface TemplateObject {
  readonly [name: string]: TemplateValue | ((...args: readonly TemplateValue[]) => TemplateValue)
}

/** Formats a value as `{{ . }}` does in Go: a slice as `[1 2]`, a struct as `{1 2}`, and a map as `map[a:1 b:2]`. */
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

/**
 * Reports whether a value is true in `{{ if }}`. Zero and empty values are false. A struct is always true, as in Go:
 * its `isStructure` marker keeps it from being empty.
 */
export function isTrue(value: TemplateValue): boolean {
  if (typeof value === 'object') return Object.keys(value).length > 0
  return value !== undefined && value !== '' && value !== 0 && value !== 0n && value !== false
}

function printItem(item: TemplateObject[string]): string {
  return typeof item === 'function' ? '' : printValue(item)
}
