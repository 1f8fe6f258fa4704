// Applies `fieldsToReview` to a document that cannot be parsed, such as a Helm template that the values turn off. Each
// line is taken to set the field at its indentation.

import { digestOf, fieldPath } from '../../input/digest.ts'
import { unreadScope } from './field-scopes.ts'
import { releaseLabels } from './field-tables.ts'
import { fieldsToReview } from './fields-to-review.ts'

const anyKey = 'template/line'
const indentCall = /\bn?indent (\d+)/
const inlineComment = /\{\{-? *\/\*(?:(?!\*\/).)*\*\/ *-?\}\}/g
const printsNothing = /^\s*(?:#[^{]*|\{\{-? *fail [^{]*\}\} *)?$/
const assignment = /^ *\{\{-? *(\$\w+) *(:?=)(?:(?!\{\{).)*\}\}[^{]*$/
const printingAction = /^\{\{(?!.*\}\}:).*\}\}/
const editsArgument = /\b(?:set|unset|merge\w*|mustMerge\w*) /

/** A line with the conditions that it stands under, and the path or variable that it sets. */
type Line = readonly [target: string, line: unknown]

/** Returns the lines of one document whose edits need review. */
export const templateLinesToReview = (text: string): readonly Line[] => readTemplate(text).lines

/** Returns the assignments that those lines depend on. A variable also holds in the later documents of its file. */
export function assignmentsToReview(documents: readonly string[]): readonly Line[] {
  if (!documents.some((text) => text.includes(':='))) return []
  const templates = documents.map(readTemplate)
  // The values are shared with the chart's other templates.
  const editsValues = documents.some((text) => /\b(?:un)?set \$?\.Values\b/.test(text))
  if (!editsValues && !templates.some(({ isReviewed }) => isReviewed)) return []
  const assignments = templates.flatMap((one) => one.assignments)
  const variablesIn = (value: unknown): readonly string[] => JSON.stringify(value).match(/\$\w+/g) ?? []
  const withSideEffects = assignments.filter(([name, line]) => name === '$_' || editsArgument.test(String(line)))
  const used = new Set(variablesIn([withSideEffects, templates.map(({ lines, contexts }) => [lines, contexts])]))
  for (const name of used)
    for (const next of variablesIn(assignments.filter(([target]) => target === name))) used.add(next)
  return assignments.filter(([name]) => used.has(name))
}

interface TemplateParts {
  /** False for a kind whose content needs no review, such as a Role. */
  readonly isReviewed: boolean
  readonly lines: Line[]
  readonly assignments: Line[]
  /** The `with` and `range` actions around the whole object. */
  readonly contexts: string[]
}

interface Parent {
  readonly key: string
  readonly indent: number
  readonly hasAnchor: boolean
}

function readTemplate(text: string): TemplateParts {
  const apiVersion = /^apiVersion: *["']?([\w./-]+)/m.exec(text)?.[1] ?? ''
  // Some charts take the kind of a workload from their values.
  const kind = /^kind: *["']?(\w+)/m.exec(text)?.[1] ?? (/^kind:.*^ +containers:/ms.test(text) ? 'Deployment' : '')
  const isReviewed = needsReview({ apiVersion, kind }, [{ key: anyKey, indent: 0, hasAnchor: false }], anyKey)
  const parts: TemplateParts = { isReviewed, lines: [], assignments: [], contexts: [] }
  const conditions: Condition[] = []
  let parents: readonly Parent[] = []
  for (const line of text.replaceAll(inlineComment, '').split(/\r?\n/)) {
    if (parents.length === 0 && /^ *\{\{-? *(?:with|range)\b/.test(line)) parts.contexts.push(line)
    if (printsNothing.test(line) || trackCondition(conditions, line.trim(), parents.length > 0)) continue
    const [, variable, operator] = assignment.exec(line) ?? []
    // A condition around the whole object only turns it on or off. One around `=` or `set` also chooses the value.
    const editsValue = operator === '=' || (operator === ':=' && editsArgument.test(line))
    const open = conditions.flatMap((one) => (one.isInsideObject || editsValue ? one.text : []))
    if (variable !== undefined) {
      parts.assignments.push([variable, [line.trim(), open]])
      continue
    }
    const { key, indent, value } = splitLine(line)
    const steps = [...parents.filter((parent) => parent.indent < indent), { key, indent, hasAnchor: value[0] === '&' }]
    parents = key === anyKey && printingAction.test(value) ? parentsAfterAction(parents, indent) : steps
    const path = steps.flatMap((one) => (one.key === anyKey ? [] : one.key)).reduce(fieldPath, '')
    if (needsReview({ apiVersion, kind }, steps, value)) parts.lines.push([path, [value, open]])
  }
  // Only the digest of its helpers follows an action. What they return may reach any field.
  const digests = parts.contexts.flatMap((line) => /\}\} ([\w-]+)$/.exec(line)?.[1] ?? [])
  if (isReviewed && digests.length > 0) parts.lines.push(['', digests])
  return parts
}

/** What an action prints is complete, so no line is below it. A list's items may have the indentation of its key. */
function parentsAfterAction(parents: readonly Parent[], indent: number): readonly Parent[] {
  const isList = (key: string): boolean => /^(?:containers|initContainers|volumes|volumeMounts|env|args)$/.test(key)
  return indent === 0
    ? parents
    : parents.filter((one) => one.indent < indent || one.key === 'ports' || (one.indent === indent && isList(one.key)))
}

function needsReview(type: { apiVersion: string; kind: string }, steps: readonly Parent[], value: string): boolean {
  const keys = steps.map(({ key }) => key)
  const key = keys.at(-1) ?? ''
  // Any line of a ConfigMap or Secret is taken to be data, unless it is a label that is written out.
  const isData = /^(?:ConfigMap|Secret)$/.test(type.kind) && (keys[1] !== 'labels' || key === anyKey)
  if (value === '' || keys[0] === 'kind' || isData) return false
  const field = keys.reduceRight<unknown>((inner, name) => ({ [name]: inner }), scalarOf(value))
  // Labels with an anchor may be those of the Pods too.
  const isShared = !releaseLabels.includes(key) && steps.some((one) => /labels$/i.test(one.key) && one.hasAnchor)
  return isShared || Object.hasOwn(fieldsToReview(Object.assign({}, field, type), unreadScope), keys[0] ?? '')
}

/** Reads a value far enough to recognise a default. */
const scalarOf = (value: string): unknown => (value === 'false' ? false : value.replace(/^(["'])(\w+)\1$/, '$2'))

/** A `define` block of a chart. */
export interface Helper {
  readonly name: string
  readonly text: string
}

/**
 * Puts each helper below the lines that print it, at their indentation. A condition or assignment gets a digest of its
 * helpers instead. A helper that no line prints becomes a document of its own.
 */
export function withHelpersInPlace(text: string, helpers: readonly Helper[]): string {
  const unplaced = new Set(helpers)
  const expand = (line: string, seen: Set<Helper>): readonly string[] => {
    const included = helpers.filter((one) => !seen.has(one) && line.includes(`"${one.name}"`))
    if (/^ *\{\{-? *(?:if|else|with|range|define|\$\w+ *:?=)/.test(line))
      return [included.length === 0 ? line : `${line.trimEnd()} ${digestOfHelpers(included, helpers)}`]
    const { key, indent } = splitLine(line)
    const offset = Number(indentCall.exec(line)?.[1] ?? (key === anyKey ? indent : indent + 2))
    const shift = (one: string): string =>
      ' '.repeat(offset) + one.replace(indentCall, (_, width) => `indent ${Number(width) + offset}`)
    for (const one of included) {
      seen.add(one)
      unplaced.delete(one)
    }
    return [line, ...included.flatMap((one) => one.text.split('\n').flatMap((inner) => expand(shift(inner), seen)))]
  }
  const lines = text.split('\n').flatMap((line) => expand(line, new Set()))
  return [...lines, ...[...unplaced].map((one) => `---\n${one.text}`)].join('\n')
}

/** Covers the helpers that they include too, but no comments. */
function digestOfHelpers(included: readonly Helper[], helpers: readonly Helper[]): string {
  const reached = new Set(included)
  for (const { text } of reached) for (const one of helpers) if (text.includes(`"${one.name}"`)) reached.add(one)
  const code = [...reached].map(({ text }) => text.replaceAll(new RegExp(inlineComment, 'gs'), ''))
  return digestOf(code.flatMap((text) => text.split(/\r?\n/)).filter((line) => !printsNothing.test(line)))
}

interface Condition {
  readonly text: string
  readonly isInsideObject: boolean
}

/** Updates the open `if`, `with` and `range` actions, and reports whether the line is such an action. */
function trackCondition(conditions: Condition[], line: string, isInsideObject: boolean): boolean {
  const action = /^\{\{-? *(if|with|range|define|else|end)\b(?:(?!\{\{).)*$/.exec(line)?.[1]
  if (action === undefined) return false
  const closed = action === 'else' || action === 'end' ? conditions.pop()?.text : ''
  if (action !== 'end') conditions.push({ text: `${closed}${line}`, isInsideObject })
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
