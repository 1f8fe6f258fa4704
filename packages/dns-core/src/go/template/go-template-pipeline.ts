// Compiles a pipeline of Go's text/template, such as `.Name | printf "%s.example"`, into a function, for
// go-template.ts. A pipeline is a list of commands separated by `|`. A command is a function or method with its
// arguments, or a single operand: a constant, a variable, a field, or a pipeline in parentheses. The value of each
// command becomes the last argument of the next.

import { type TemplateFunction, templateFunctions } from './go-template-functions.ts'
import type { TemplateObject, TemplateValue } from './go-template-values.ts'

/** The evaluation scope of an action: the current value (`.`), and the variables, including the root data (`$`). */
export interface TemplateScope {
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
export type Evaluator = (currentScope: TemplateScope, piped?: TemplateValue) => TemplateValue

/** A cursor over the tokens of a pipeline. `at` is the index of the one to compile next. */
interface TokenReader {
  readonly tokens: readonly string[]
  readonly declaredVariables: ReadonlySet<string>
  at: number
}

/** Compiles a pipeline. Throws on a syntax error, an unknown function, or a variable that is not declared. */
export function compilePipeline(text: string, declaredVariables: ReadonlySet<string>): Evaluator {
  // A token is a quoted string, a raw string, a character constant, `(`, `)`, `|`, or a run of other characters.
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|`[^`]*`|'(?:[^'\\]|\\.)*'|[()|]|[^\s()|]+/g) ?? []
  const reader: TokenReader = { tokens, declaredVariables, at: 0 }
  const evaluator = compileCommands(reader)
  if (reader.at < tokens.length) throw new Error(`unexpected ${JSON.stringify(tokens[reader.at])} in action`)
  return evaluator
}

/** Compiles commands that are separated by `|`. */
function compileCommands(reader: TokenReader): Evaluator {
  let evaluator = compileCommand(reader)
  while (reader.tokens[reader.at] === '|') {
    reader.at++
    const left = evaluator
    const right = compileCommand(reader)
    evaluator = (currentScope, piped) => right(currentScope, left(currentScope, piped))
  }
  return evaluator
}

/** Compiles one command of a pipeline: a function with its arguments, a field with arguments, or a single operand. */
function compileCommand(reader: TokenReader): Evaluator {
  const firstToken = reader.tokens[reader.at]
  if (firstToken === undefined) throw new Error('missing value for command')
  const builtin: TemplateFunction | undefined = Object.hasOwn(templateFunctions, firstToken)
    ? templateFunctions[firstToken]
    : undefined
  if (builtin !== undefined) {
    reader.at++
    const operands = compileOperands(reader)
    return (currentScope, piped) => builtin(evaluateArguments(operands, currentScope, piped))
  }
  const [first, ...args] = compileOperands(reader)
  if (first === undefined) throw new Error('missing value for command')
  // Without arguments, the command's value is its first operand. With arguments, it is a method call such as
  // `.Meta "kubernetes/client-namespace"`. Evaluating `first` would call the method without them, so `callMethod` looks
  // the method up by the operand's source text.
  return (currentScope, piped) => {
    const argValues = evaluateArguments(args, currentScope, piped)
    return argValues.length === 0 ? first(currentScope) : callMethod(firstToken, currentScope, argValues)
  }
}

function compileOperands(reader: TokenReader): Evaluator[] {
  const operands: Evaluator[] = []
  while (!isAtEndOfCommand(reader)) operands.push(compileOperand(reader))
  return operands
}

function isAtEndOfCommand({ tokens, at }: TokenReader): boolean {
  return at >= tokens.length || tokens[at] === '|' || tokens[at] === ')'
}

/** Evaluates a command's arguments. A piped value becomes the last one: `x | f a` calls `f a x`. */
function evaluateArguments(
  args: readonly Evaluator[],
  currentScope: TemplateScope,
  piped: TemplateValue,
): TemplateValue[] {
  const values = args.map((arg) => arg(currentScope))
  if (piped !== undefined) values.push(piped)
  return values
}

function compileOperand(reader: TokenReader): Evaluator {
  const token = reader.tokens[reader.at++] ?? ''
  if (token === '(') return compileParenthesized(reader)
  const operand = compileConstant(token) ?? compileReference(token, reader.declaredVariables)
  if (operand === undefined) throw new Error(`function ${JSON.stringify(token)} not defined`)
  return operand
}

/** Compiles what follows a `(`: a pipeline, its `)`, and an optional field path, as in `(index .List 0).Field`. */
function compileParenthesized(reader: TokenReader): Evaluator {
  const inner = compileCommands(reader)
  if (reader.tokens[reader.at++] !== ')') throw new Error('unclosed left paren')
  const next = reader.tokens[reader.at] ?? ''
  const isFieldPath = /^\.\w/.test(next)
  if (!isFieldPath) return (currentScope) => inner(currentScope)
  reader.at++
  return (currentScope) => followPath(inner(currentScope), splitFieldPath(next))
}

function compileConstant(token: string): Evaluator | undefined {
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
function compileReference(token: string, declaredVariables: ReadonlySet<string>): Evaluator | undefined {
  const reference = /^(\$\w*)?(\.[\w.]*)?$/.exec(token)
  if (token === '' || reference === null) return undefined
  const [, variable, fields = ''] = reference
  if (variable !== undefined && !declaredVariables.has(variable)) {
    throw new Error(`undefined variable ${JSON.stringify(variable)}`)
  }
  const path = splitFieldPath(fields)
  return (currentScope) => followPath(variableOrDot(variable, currentScope), path)
}

function variableOrDot(variable: string | undefined, { dot, variables }: TemplateScope): TemplateValue {
  return variable === undefined ? dot : variables.get(variable)?.value
}

function splitFieldPath(text: string): string[] {
  return text.split('.').filter((part) => part !== '')
}

/** Reads each field of `path` in turn. A field that is a function is called, as Go calls a method. */
function followPath(start: TemplateValue, path: readonly string[]): TemplateValue {
  let value = start
  for (const name of path) {
    const member = memberOf(value, name)
    value = typeof member === 'function' ? member() : member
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
function callMethod(path: string, currentScope: TemplateScope, args: readonly TemplateValue[]): TemplateValue {
  const names = splitFieldPath(path)
  const methodName = names.pop()
  const variable = path.startsWith('$') ? names.shift() : undefined
  const start = variableOrDot(variable, currentScope)
  const method = methodName === undefined ? undefined : memberOf(followPath(start, names), methodName)
  if (typeof method !== 'function') throw new Error(`${path} has arguments but cannot be invoked as function`)
  return method(...args)
}
