// Compiles a subset of Go's text/template into functions, because Corefiles use that language in the `template` plugin.
// The subset has actions, pipelines, variables, `if`, `range`, `with`, comments and trim markers. Unknown functions and
// syntax errors are rejected when the Corefile is loaded, not when a query is answered.
//
// The text is first split into segments: literal text and `{{ }}` actions. The `compile…` functions turn the segments
// into closures that are run for each query. go-template-pipeline.ts compiles the pipeline inside an action, such as
// `.Name | printf "%s.example"`.

import { compilePipeline, type Evaluator, type TemplateScope } from './go-template-pipeline.ts'
import { isTruthy, printTemplateValue, type TemplateObject, type TemplateValue } from './go-template-values.ts'

/** A compiled template, which renders data as text. It throws where Go would return an execution error. */
export type CompiledGoTemplate = (data: TemplateObject) => string

/** A compiled piece of the template, which returns its output. */
type Renderer = (currentScope: TemplateScope) => string

/** Compiles a template, or returns its syntax error. */
export function compileTemplate(text: string): CompiledGoTemplate | { readonly error: string } {
  try {
    const reader: SegmentReader = { segments: splitIntoSegments(text), at: 0, declaredVariables: new Set(['$']) }
    const renderers = compileSegments(reader)
    // Any segment that remains is an `end` or `else` outside a control structure.
    const rest = reader.segments[reader.at]
    if (rest !== undefined) return { error: `unexpected {{${rest.text}}}` }
    return (data) => render(renderers, { dot: data, variables: new Map([['$', { value: data }]]) })
  } catch (cause) {
    return { error: cause instanceof Error ? cause.message : String(cause) }
  }
}

function render(renderers: readonly Renderer[], currentScope: TemplateScope): string {
  return renderers.map((renderer) => renderer(currentScope)).join('')
}

/** Literal text, or an action (the text between `{{` and `}}`). */
interface SourceSegment {
  readonly isAction: boolean
  readonly text: string
}

/** A cursor over the segments. `at` is the index of the one to compile next. */
interface SegmentReader {
  readonly segments: readonly SourceSegment[]
  at: number
  /** The variables declared so far. Using any other is a compile error. */
  declaredVariables: Set<string>
}

/**
 * Splits a template into literal text and actions. It drops comments, and applies the trim markers `{{- ` and ` -}}`.
 */
function splitIntoSegments(text: string): SourceSegment[] {
  const segments: SourceSegment[] = []
  let rest = text
  let trimsAfter = false
  for (;;) {
    // Apply the ` -}}` of the previous action.
    if (trimsAfter) rest = rest.trimStart()
    const open = rest.indexOf('{{')
    if (open < 0) return [...segments, { isAction: false, text: rest }]
    const literal = rest.slice(0, open)
    const afterOpen = rest.slice(open + '{{'.length)
    const trimsBefore = /^-\s/.test(afterOpen)
    segments.push({ isAction: false, text: trimsBefore ? literal.trimEnd() : literal })
    // Match up to the first `}}` that is not inside a string.
    const actionSource = /(?:"(?:[^"\\]|\\.)*"|`[^`]*`|[^"`])*?\}\}/s.exec(afterOpen)?.[0]
    if (actionSource === undefined) throw new Error('unclosed action')
    trimsAfter = /\s-\}\}$/.test(actionSource)
    // Remove the trim markers and the closing `}}`.
    const body = actionSource.slice(trimsBefore ? 1 : 0, trimsAfter ? -3 : -2).trim()
    if (!body.startsWith('/*')) segments.push({ isAction: true, text: body })
    rest = afterOpen.slice(actionSource.length)
  }
}

/** Compiles text and actions up to an `end`, an `else` or the end of the template. */
function compileSegments(reader: SegmentReader): Renderer[] {
  const renderers: Renderer[] = []
  for (; reader.at < reader.segments.length; reader.at++) {
    const segment = reader.segments[reader.at]
    if (segment === undefined) break
    if (!segment.isAction) {
      renderers.push(() => segment.text)
      continue
    }
    const [keyword = ''] = /^[a-z]+/.exec(segment.text) ?? []
    if (keyword === 'end' || keyword === 'else') return renderers
    if (keyword === 'if' || keyword === 'range' || keyword === 'with') renderers.push(compileControl(reader, keyword))
    else renderers.push(compileAction(segment.text, reader))
  }
  return renderers
}

/** Compiles an action that prints the value of its pipeline or, if it is an assignment, only stores it. */
function compileAction(text: string, reader: SegmentReader): Renderer {
  const assignment = compileAssignment(text, reader)
  return (currentScope) => {
    const value = assignment.evaluate(currentScope)
    if (assignment.variableNames.length === 0) return printTemplateValue(value)
    assign(assignment, [value], currentScope)
    return ''
  }
}

/** A pipeline, and the variables that receive its value. `isDeclaration` is true for `:=` and false for `=`. */
interface Assignment {
  readonly variableNames: readonly string[]
  readonly isDeclaration: boolean
  readonly evaluate: Evaluator
}

/** Stores each value in the variable at the same position. A declaration shadows a variable of the same name. */
function assign(
  { variableNames, isDeclaration }: Assignment,
  values: readonly TemplateValue[],
  { variables }: TemplateScope,
): void {
  for (const [index, name] of variableNames.entries()) {
    const value = values[index]
    const variable = variables.get(name)
    if (isDeclaration) variables.set(name, { value })
    else if (variable === undefined) throw new Error(`undefined variable: ${name}`)
    else variable.value = value
  }
}

/** Compiles `$a := pipeline`, `$i, $a := pipeline`, `$a = pipeline` or a bare pipeline. */
function compileAssignment(text: string, reader: SegmentReader): Assignment {
  const match = /^(\$\w+)(?:\s*,\s*(\$\w+))?\s*(:?=)\s*/.exec(text)
  const variableNames = match === null ? [] : [match[1], match[2]].filter((name) => name !== undefined)
  const isDeclaration = match?.[3] === ':='
  const evaluate = compilePipeline(match === null ? text : text.slice(match[0].length), reader.declaredVariables)
  for (const name of variableNames) {
    if (isDeclaration) reader.declaredVariables.add(name)
    else if (!reader.declaredVariables.has(name)) throw new Error(`undefined variable ${JSON.stringify(name)}`)
  }
  return { variableNames, isDeclaration, evaluate }
}

type ControlKeyword = 'if' | 'range' | 'with'

/** Compiles an `if`, `range` or `with` structure, and leaves the reader at its `end`. */
function compileControl(reader: SegmentReader, keyword: ControlKeyword): Renderer {
  // `compileElse` also calls this function, for `else if` and `else with`.
  const text = (reader.segments[reader.at]?.text ?? '').replace(/^(?:else\s+)?(?:if|range|with)\b\s*/, '')
  if (text === '') throw new Error(`missing value for ${keyword}`)
  // Variables that are declared inside the structure go out of scope at its `end`.
  const enclosingVariables = reader.declaredVariables
  reader.declaredVariables = new Set(enclosingVariables)
  const head = compileAssignment(text, reader)
  reader.at++
  const body = compileSegments(reader)
  const elseBody = compileElse(reader, keyword)
  reader.declaredVariables = enclosingVariables
  if (reader.segments[reader.at]?.text !== 'end') throw new Error('unexpected EOF')
  return (currentScope) => {
    const scope: TemplateScope = { dot: currentScope.dot, variables: new Map(currentScope.variables) }
    const value = head.evaluate(scope)
    if (keyword === 'range') return renderRange(value, head, body, elseBody, scope)
    assign(head, [value], scope)
    if (!isTruthy(value)) return render(elseBody, scope)
    return render(body, keyword === 'with' ? { ...scope, dot: value } : scope)
  }
}

/**
 * Compiles the `else` branch. `else if` and `else with` become a nested control structure that shares the outer `end`.
 */
function compileElse(reader: SegmentReader, keyword: ControlKeyword): Renderer[] {
  const text = reader.segments[reader.at]?.text ?? ''
  const chained = /^else\s+(if|with)\b/.exec(text)?.[1] as ControlKeyword | undefined
  if (chained !== undefined && keyword !== 'range') return [compileControl(reader, chained)]
  if (text !== 'else') return []
  reader.at++
  return compileSegments(reader)
}

function renderRange(
  value: TemplateValue,
  head: Assignment,
  body: readonly Renderer[],
  elseBody: readonly Renderer[],
  scope: TemplateScope,
): string {
  const entries = rangeEntriesOf(value)
  if (entries.length === 0) return render(elseBody, scope)
  return entries
    .map(([key, item]) => {
      const itemScope: TemplateScope = { dot: item, variables: new Map(scope.variables) }
      // One variable receives the element. Two receive the key and the element.
      assign(head, head.variableNames.length === 2 ? [key, item] : [item], itemScope)
      return render(body, itemScope)
    })
    .join('')
}

/** Returns the keys and elements for `range`. As in Go, a number n yields 0 to n-1, and a map is sorted by key. */
function rangeEntriesOf(value: TemplateValue): [TemplateValue, TemplateValue][] {
  if (Array.isArray(value)) return value.map((item: TemplateValue, i) => [i, item])
  if (typeof value === 'number') return Array.from({ length: Math.max(0, value) }, (_, i) => [i, i])
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value as TemplateObject).sort(([a], [b]) => (a < b ? -1 : 1))
    return entries.map(([key, item]) => [key, typeof item === 'function' ? item() : item])
  }
  if (value === undefined) return []
  throw new Error(`range can't iterate over ${printTemplateValue(value)}`)
}
