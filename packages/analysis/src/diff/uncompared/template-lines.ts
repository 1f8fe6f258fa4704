// Applies `fieldsToReview` to a document that cannot be parsed, such as a Helm template that the values turn off. Each
// line is taken to set the field at its indentation.

import { fieldPath } from '../../input/digest.ts'
import { unreadScope } from './field-scopes.ts'
import { releaseLabels } from './field-tables.ts'
import { fieldsToReview } from './fields-to-review.ts'

const anyKey = 'template/line'
const indentCall = /\bn?indent (\d+)/

/** Returns the lines whose edits need review, each with its path and the conditions that it stands under. */
export function templateLinesToReview(text: string): readonly (readonly [path: string, line: unknown])[] {
  const apiVersion = /^apiVersion: *["']?([\w./-]+)/m.exec(text)?.[1] ?? ''
  // Some charts take the kind of a workload from their values.
  const kind = /^kind: *["']?(\w+)/m.exec(text)?.[1] ?? (/^kind:.*^ +containers:/ms.test(text) ? 'Deployment' : '')
  const conditions: string[] = []
  let parents: readonly { readonly key: string; readonly indent: number; readonly hasAnchor: boolean }[] = []
  return text.split(/\r?\n/).flatMap((line) => {
    if (/^\s*(?:#[^{]*)?$/.test(line) || trackCondition(conditions, line.trim(), parents.length > 0)) return []
    const { key, indent, value } = splitLine(line)
    parents = [...parents.filter((parent) => parent.indent < indent), { key, indent, hasAnchor: value.startsWith('&') }]
    const keys = parents.map((parent) => parent.key)
    // Any line of a ConfigMap or Secret is taken to be data, unless it is a label that is written out.
    const isData = /^(?:ConfigMap|Secret)$/.test(kind) && (keys[1] !== 'labels' || key === anyKey)
    if (value === '' || keys[0] === 'kind' || isData) return []
    const field = keys.reduceRight<unknown>((inner, name) => ({ [name]: inner }), scalarOf(value))
    const fields = fieldsToReview(Object.assign({}, field, { apiVersion, kind }), unreadScope)
    const path = keys.filter((name) => name !== anyKey).reduce(fieldPath, '')
    // Labels with an anchor may be those of the Pods too.
    const isShared = !releaseLabels.includes(key) && parents.some((one) => /labels$/i.test(one.key) && one.hasAnchor)
    return isShared || Object.hasOwn(fields, keys[0] ?? '')
      ? [[path, [value, conditions.filter(Boolean)]] as const]
      : []
  })
}

/** Reads a value far enough to recognise a default. */
const scalarOf = (value: string): unknown => (value === 'false' ? false : value.replace(/^(["'])(\w+)\1$/, '$2'))

/** A `define` block of a chart. */
export interface Helper {
  readonly name: string
  readonly text: string
}

/** Puts each helper below the lines that print it, at their indentation. The other helpers go to the end. */
export function withHelpersInPlace(text: string, helpers: readonly Helper[]): string {
  const unplaced = new Set(helpers)
  const expand = (line: string, seen: Set<Helper>): readonly string[] => {
    if (/^ *\{\{-? *(?:if|else|with|range|define|\$\w+ *:?=)/.test(line)) return [line]
    const included = helpers.filter((one) => !seen.has(one) && line.includes(`"${one.name}"`) && seen.add(one))
    const { key, indent } = splitLine(line)
    const offset = Number(indentCall.exec(line)?.[1] ?? (key === anyKey ? indent : indent + 2))
    const shift = (one: string): string =>
      ' '.repeat(offset) + one.replace(indentCall, (_, width) => `indent ${Number(width) + offset}`)
    for (const one of included) unplaced.delete(one)
    return [line, ...included.flatMap((one) => one.text.split('\n').flatMap((inner) => expand(shift(inner), seen)))]
  }
  const lines = text.split('\n').flatMap((line) => expand(line, new Set()))
  return [...lines, ...[...unplaced].map((one) => one.text)].join('\n')
}

/**
 * Updates the open `if`, `with` and `range` actions, and reports whether the line is such an action. One that encloses
 * the whole object only turns it on or off, and is kept as an empty string.
 */
function trackCondition(conditions: string[], line: string, isInsideObject: boolean): boolean {
  const action = /^\{\{-? *(if|with|range|define|else|end)\b(?:(?!\{\{).)*$/.exec(line)?.[1]
  if (action === undefined) return false
  const closed = action === 'else' || action === 'end' ? conditions.pop() : ''
  if (action !== 'end') conditions.push(isInsideObject ? `${closed}${line}` : '')
  return true
}

/**
 * A line without a key, such as `{{- toYaml .Values.labels | nindent 8 }}`, may set any field at the indentation that
 * it asks for. It gets a key that no table has.
 */
function splitLine(line: string): { readonly key: string; readonly indent: number; readonly value: string } {
  const [, lead = '', key, rest = ''] = /^([ -]*)(?:["']?([\w./-]+)["']?:(?: +|$))?(.*)$/s.exec(line) ?? []
  const value = rest.replace(/(?:^| +)#[^{]*$/, '').trim()
  if (key !== undefined) return { key, indent: lead.length, value: /^(?:\{\}|\[\])$/.test(value) ? '' : value }
  return { key: anyKey, indent: Number(indentCall.exec(value)?.[1] ?? lead.length), value }
}
