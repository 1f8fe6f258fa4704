// Compiles a subset of Go's text/template into functions, because Corefiles use that language in the `template` plugin.
// The subset has actions, pipelines, variables, `if`, `range`, `with`, comments and trim markers. Unknown functions and
// syntax errors are rejected when the Corefile is loaded, not when a query is answered.
//
// The text is first split into segments: literal text and `{{ }}` actions. Each action is then split into tokens. The
// `read…` functions consume segments or tokens, and return closures that are run for each query.

import { type TemplateFunction, templateFunctions } from './go-template-functions.ts'
import { isTrue, printValue, type TemplateObject, type TemplateValue } from './go-template-values.ts'

/** A compiled template, which renders data as text. It throws where Go would return an execution error. */
export type Template = (data: TemplateObject) => string

/** The evaluation scope of an action: the current value (`.`), and the variables, including the root data (`$`). */
interface Scope {
  readonly dot: TemplateValue
  readonly variables: Map<string, Variable>
}

/**
 * A mutable box for a variable's value. A nested scope copies the map of variables but shares the boxes, so that
 * `$x = 1` inside `if` or `range` still has effect after the `end`.
 */
interface Variable {
  value: TemplateValue
}

/** A compiled pipeline or operand. `piped` is the result of the previous command in the pipeline. */
type Expression = (currentScope: Scope, piped?: TemplateValue) => TemplateValue
/** A compiled piece of the template, which returns its output. */
type Renderer = (currentScope: Scope) => string

/** Compiles a template, or returns its syntax error. */
export function compileTemplate(text: string): Template | { readonly error: string } {
  try {
    const reader: SegmentReader = { segments: splitActions(text), at: 0, variables: new Set(['$']) }
    const renderers = readRenderers(reader)
    // Any segment that remains is an `end` or `else` outside a control structure.
    const rest = reader.segments[reader.at]
    if (rest !== undefined) return { error: `unexpected {{${rest.text}}}` }
    return (data) => render(renderers, { dot: data, variables: new Map([['$', { value: data }]]) })
  } catch (cause) {
    return { error: cause instanceof Error ? cause.message : String(cause) }
  }
}

function render(renderers: readonly Renderer[], currentScope: Scope): string {
  return renderers.map((renderer) => renderer(currentScope)).join('')
}

/** Literal text, or an action (the text between `{{` and `}}`). */
interface SourceSegment {
  readonly isAction: boolean
  readonly text: string
}

interface SegmentReader {
  readonly segments: readonly SourceSegment[]
  at: number
  /** The variables declared so far. Using any other is a compile error. */
  variables: Set<string>
}

/**
 * Splits a template into literal text and actions. It drops comments, and applies the trim markers `{{- ` and ` -}}`.
 */
function splitActions(text: string): SourceSegment[] {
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
function readRenderers(reader: SegmentReader): Renderer[] {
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
    if (keyword === 'if' || keyword === 'range' || keyword === 'with') renderers.push(readControl(reader, keyword))
    else renderers.push(readAction(segment.text, reader))
  }
  return renderers
}

/** Compiles an action that prints the value of its pipeline or, if it is an assignment, only stores it. */
function readAction(text: string, reader: SegmentReader): Renderer {
  const assignment = readAssignment(text, reader)
  return (currentScope) => {
    const value = assignment.expression(currentScope)
    if (assignment.names.length === 0) return printValue(value)
    assign(assignment, [value], currentScope)
    return ''
  }
}

/** A pipeline, and the variables that receive its value. `declares` is true for `:=` and false for `=`. */
interface Assignment {
  readonly names: readonly string[]
  readonly declares: boolean
  readonly expression: Expression
}

/** Stores each value in the variable at the same position. A declaration shadows a variable of the same name. */
function assign({ names, declares }: Assignment, values: readonly TemplateValue[], { variables }: Scope): void {
  for (const [index, name] of names.entries()) {
    const value = values[index]
    const variable = variables.get(name)
    if (declares) variables.set(name, { value })
    else if (variable === undefined) throw new Error(`undefined variable: ${name}`)
    else variable.value = value
  }
}

/** Parses `$a := pipeline`, `$i, $a := pipeline`, `$a = pipeline` or a bare pipeline. */
function readAssignment(text: string, reader: SegmentReader): Assignment {
  const match = /^(\$\w+)(?:\s*,\s*(\$\w+))?\s*(:?=)\s*/.exec(text)
  const names = match === null ? [] : [match[1], match[2]].filter((name) => name !== undefined)
  const declares = match?.[3] === ':='
  const expression = compilePipeline(match === null ? text : text.slice(match[0].length), reader)
  for (const name of names) {
    if (declares) reader.variables.add(name)
    else if (!reader.variables.has(name)) throw new Error(`undefined variable ${JSON.stringify(name)}`)
  }
  return { names, declares, expression }
}

type Keyword = 'if' | 'range' | 'with'

/** Compiles an `if`, `range` or `with` structure, and leaves the reader at its `end`. */
function readControl(reader: SegmentReader, keyword: Keyword): Renderer {
  // `readElse` also calls this function, for `else if` and `else with`.
  const text = (reader.segments[reader.at]?.text ?? '').replace(/^(?:else\s+)?(?:if|range|with)\b\s*/, '')
  if (text === '') throw new Error(`missing value for ${keyword}`)
  // Variables that are declared inside the structure go out of scope at its `end`.
  const enclosingVariables = reader.variables
  reader.variables = new Set(enclosingVariables)
  const head = readAssignment(text, reader)
  reader.at++
  const body = readRenderers(reader)
  const elseBody = readElse(reader, keyword)
  reader.variables = enclosingVariables
  if (reader.segments[reader.at]?.text !== 'end') throw new Error('unexpected EOF')
  return (currentScope) => {
    const scope: Scope = { dot: currentScope.dot, variables: new Map(currentScope.variables) }
    const value = head.expression(scope)
    if (keyword === 'range') return renderRange(value, head, body, elseBody, scope)
    assign(head, [value], scope)
    if (!isTrue(value)) return render(elseBody, scope)
    return render(body, keyword === 'with' ? { ...scope, dot: value } : scope)
  }
}

/**
 * Compiles the `else` branch. `else if` and `else with` become a nested control structure that shares the outer `end`.
 */
function readElse(reader: SegmentReader, keyword: Keyword): Renderer[] {
  const text = reader.segments[reader.at]?.text ?? ''
  const chained = /^else\s+(if|with)\b/.exec(text)?.[1] as Keyword | undefined
  if (chained !== undefined && keyword !== 'range') return [readControl(reader, chained)]
  if (text !== 'else') return []
  reader.at++
  return readRenderers(reader)
}

function renderRange(
  value: TemplateValue,
  head: Assignment,
  body: readonly Renderer[],
  elseBody: readonly Renderer[],
  scope: Scope,
): string {
  const entries = entriesOf(value)
  if (entries.length === 0) return render(elseBody, scope)
  return entries
    .map(([key, item]) => {
      const itemScope: Scope = { dot: item, variables: new Map(scope.variables) }
      // One variable receives the element. Two receive the key and the element.
      assign(head, head.names.length === 2 ? [key, item] : [item], itemScope)
      return render(body, itemScope)
    })
    .join('')
}

/** Returns the keys and elements for `range`. As in Go, a number n yields 0 to n-1, and a map is sorted by key. */
function entriesOf(value: TemplateValue): [TemplateValue, TemplateValue][] {
  if (Array.isArray(value)) return value.map((item: TemplateValue, i) => [i, item])
  if (typeof value === 'number') return Array.from({ length: Math.max(0, value) }, (_, i) => [i, i])
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value as TemplateObject).sort(([a], [b]) => (a < b ? -1 : 1))
    return entries.map(([key, item]) => [key, typeof item === 'function' ? item() : item])
  }
  if (value === undefined) return []
  throw new Error(`range can't iterate over ${printValue(value)}`)
}

interface TokenReader {
  readonly tokens: readonly string[]
  readonly variables: ReadonlySet<string>
  at: number
}

function compilePipeline(text: string, { variables }: SegmentReader): Expression {
  // A token is a quoted string, a raw string, a character constant, `(`, `)`, `|`, or a run of other characters.
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|`[^`]*`|'(?:[^'\\]|\\.)*'|[()|]|[^\s()|]+/g) ?? []
  const reader: TokenReader = { tokens, variables, at: 0 }
  const expression = readPipeline(reader)
  if (reader.at < tokens.length) throw new Error(`unexpected ${JSON.stringify(tokens[reader.at])} in action`)
  return expression
}

function readPipeline(reader: TokenReader): Expression {
  let expression = readCall(reader)
  while (reader.tokens[reader.at] === '|') {
    reader.at++
    const left = expression
    const right = readCall(reader)
    expression = (currentScope, piped) => right(currentScope, left(currentScope, piped))
  }
  return expression
}

/** Compiles one command of a pipeline: a function with its arguments, a field with arguments, or a single operand. */
function readCall(reader: TokenReader): Expression {
  const head = reader.tokens[reader.at]
  if (head === undefined) throw new Error('missing value for command')
  const builtin: TemplateFunction | undefined = Object.hasOwn(templateFunctions, head)
    ? templateFunctions[head]
    : undefined
  if (builtin !== undefined) {
    reader.at++
    const operands = readOperands(reader)
    return (currentScope, piped) => builtin(evaluateArguments(operands, currentScope, piped))
  }
  const [first, ...args] = readOperands(reader)
  if (first === undefined) throw new Error('missing value for command')
  // Without arguments, the command's value is its first operand. With arguments, it is a method call such as
  // `.Meta "kubernetes/client-namespace"`. Evaluating `first` would call the method without them, so `callField` looks
  // the method up by `head`, the operand's source text.
  return (currentScope, piped) => {
    const argValues = evaluateArguments(args, currentScope, piped)
    return argValues.length === 0 ? first(currentScope) : callField(head, currentScope, argValues)
  }
}

function readOperands(reader: TokenReader): Expression[] {
  const operands: Expression[] = []
  while (!isAtEndOfCall(reader)) operands.push(readOperand(reader))
  return operands
}

function isAtEndOfCall({ tokens, at }: TokenReader): boolean {
  return at >= tokens.length || tokens[at] === '|' || tokens[at] === ')'
}

/** Evaluates a command's arguments. A piped value becomes the last one: `x | f a` calls `f a x`. */
function evaluateArguments(args: readonly Expression[], currentScope: Scope, piped: TemplateValue): TemplateValue[] {
  const values = args.map((arg) => arg(currentScope))
  if (piped !== undefined) values.push(piped)
  return values
}

function readOperand(reader: TokenReader): Expression {
  const token = reader.tokens[reader.at++] ?? ''
  if (token === '(') return readParenthesized(reader)
  const operand = compileConstant(token) ?? compileReference(token, reader.variables)
  if (operand === undefined) throw new Error(`function ${JSON.stringify(token)} not defined`)
  return operand
}

/** Compiles what follows a `(`: a pipeline, its `)`, and an optional field path, as in `(index .List 0).Field`. */
function readParenthesized(reader: TokenReader): Expression {
  const inner = readPipeline(reader)
  if (reader.tokens[reader.at++] !== ')') throw new Error('unclosed left paren')
  const next = reader.tokens[reader.at] ?? ''
  const isFieldPath = /^\.\w/.test(next)
  if (!isFieldPath) return (currentScope) => inner(currentScope)
  reader.at++
  return (currentScope) => followPath(inner(currentScope), pathOf(next))
}

function compileConstant(token: string): Expression | undefined {
  if (token.startsWith('"')) {
    const value = JSON.parse(token) as string
    return () => value
  }
  if (token.startsWith('`')) return () => token.slice(1, -1)
  // A character constant such as `'a'` evaluates to its code point.
  if (/^'(?:[^\\]|\\.)'$/s.test(token)) return () => token.replace(/^'\\?|'$/g, '').codePointAt(0) ?? 0
  if (/^[+-]?(?:[0-9]+(?:\.[0-9]+)?|0x[0-9a-fA-F]+)$/.test(token)) return () => Number(token)
  if (token === 'true' || token === 'false') return () => token === 'true'
  return token === 'nil' ? () => undefined : undefined
}

/** Compiles a variable, a field path, or both: `$x`, `.Name`, `$x.Name`. Returns `undefined` for any other token. */
function compileReference(token: string, declared: ReadonlySet<string>): Expression | undefined {
  const reference = /^(\$\w*)?(\.[\w.]*)?$/.exec(token)
  if (token === '' || reference === null) return undefined
  const [, variable, fields = ''] = reference
  if (variable !== undefined && !declared.has(variable)) {
    throw new Error(`undefined variable ${JSON.stringify(variable)}`)
  }
  const path = pathOf(fields)
  return (currentScope) => followPath(variableOrDot(variable, currentScope), path)
}

function variableOrDot(variable: string | undefined, { dot, variables }: Scope): TemplateValue {
  return variable === undefined ? dot : variables.get(variable)?.value
}

function pathOf(text: string): string[] {
  return text.split('.').filter((part) => part !== '')
}

/** Reads each field of `path` in turn. A field that is a function is called, as Go calls a method. */
function followPath(start: TemplateValue, path: readonly string[]): TemplateValue {
  let value = start
  for (const name of path) {
    const found = memberOf(value, name)
    value = typeof found === 'function' ? found() : found
  }
  return value
}

/** Returns a field of a map or struct. A field that is a function is returned without being called. */
function memberOf(value: TemplateValue, name: string): TemplateObject[string] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new Error(`can't evaluate field ${name}`)
  }
  const object = value as TemplateObject
  // A missing key of a Go map is allowed, but a missing field of a struct is an error. The field `isStructure` marks an
  // object as a struct.
  if (!Object.hasOwn(object, name) && object['isStructure'] === true) throw new Error(`can't evaluate field ${name}`)
  return object[name]
}

/** Calls the function at a field path such as `.Meta` or `$x.Meta`. */
function callField(path: string, currentScope: Scope, args: readonly TemplateValue[]): TemplateValue {
  const names = pathOf(path)
  const methodName = names.pop()
  const variable = path.startsWith('$') ? names.shift() : undefined
  const start = variableOrDot(variable, currentScope)
  const method = methodName === undefined ? undefined : memberOf(followPath(start, names), methodName)
  if (typeof method !== 'function') throw new Error(`${path} has arguments but cannot be invoked as function`)
  return method(...args)
}
