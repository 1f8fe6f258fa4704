// A recursive-descent parser for expr-lang (github.com/expr-lang/expr), the expression language of CoreDNS's `view` and
// `template` plugins. An example of an expression is `type() in ['A', 'AAAA']`.

import {
  ExpressionSyntaxError,
  type ExpressionToken,
  lexExpression,
  TokenReader,
  unexpectedTokenError,
  unquote,
} from './lex-expression.ts'

/** A node of the syntax tree. */
export type Expression =
  | { readonly kind: 'value'; readonly value: string | number | boolean | null }
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'list'; readonly items: readonly Expression[] }
  | { readonly kind: 'map'; readonly entries: readonly (readonly [key: Expression, value: Expression])[] }
  | { readonly kind: 'unary'; readonly operator: string; readonly operand: Expression }
  | { readonly kind: 'binary'; readonly operator: string; readonly left: Expression; readonly right: Expression }
  /** `test ? yes : no` */
  | { readonly kind: 'choice'; readonly test: Expression; readonly yes: Expression; readonly no: Expression }
  /** `object.key` or `object[key]`. `isOptional` is set for `object?.key`. */
  | { readonly kind: 'member'; readonly object: Expression; readonly key: Expression; readonly isOptional: boolean }
  | { readonly kind: 'slice'; readonly object: Expression; readonly from?: Expression; readonly to?: Expression }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Expression[] }
  /** `#`, the current element inside a closure, such as the second argument of `any(list, # > 1)`. */
  | { readonly kind: 'element' }

/** A syntax tree, or a syntax error. */
export type ParsedExpression = { readonly expression: Expression } | { readonly error: string }

/** Parses an expression. Error messages are modeled on expr-lang's, without the source excerpt that it appends. */
export function parseExpression(text: string): ParsedExpression {
  try {
    const reader = new TokenReader(lexExpression(text))
    const expression = readPipe(reader)
    const trailingToken = reader.peek()
    if (trailingToken.kind !== 'end') throw unexpectedTokenError(trailingToken)
    return { expression }
  } catch (cause) {
    if (cause instanceof ExpressionSyntaxError) return { error: cause.message }
    throw cause
  }
}

/** Reads a pipeline. `a | f(b)` becomes `f(a, b)`. */
function readPipe(reader: TokenReader): Expression {
  let left = readConditional(reader)
  while (reader.takeIf('|') !== undefined) {
    const token = reader.take()
    if (token.kind !== 'identifier') throw unexpectedTokenError(token)
    const args = reader.takeIf('(') === undefined ? [] : readList(reader, ')')
    left = { kind: 'call', name: token.text, args: [left, ...args] }
  }
  return left
}

/** Reads `test ? yes : no`, or its short form `test ?: no`. */
function readConditional(reader: TokenReader): Expression {
  const test = readBinary(reader, 0)
  if (reader.takeIf('?') === undefined) return test
  if (reader.takeIf(':') !== undefined) return { kind: 'choice', test, yes: test, no: readConditional(reader) }
  const yes = readConditional(reader)
  reader.expect(':')
  return { kind: 'choice', test, yes, no: readConditional(reader) }
}

/** The binary operators, from lowest to highest precedence. */
const precedenceLevels: readonly (readonly string[])[] = [
  ['or', '||'],
  ['and', '&&'],
  ['==', '!=', '<', '>', '<=', '>=', 'in', 'not', 'matches', 'contains', 'startsWith', 'endsWith'],
  ['..'],
  ['+', '-'],
  ['*', '/', '%'],
  ['**', '^'],
  ['??'],
]
const exponentLevel: number = precedenceLevels.findIndex((operators) => operators.includes('**'))

/** Reads operands joined by the operators of `precedenceLevels[level]` or of any higher level. */
function readBinary(reader: TokenReader, level: number): Expression {
  const operators = precedenceLevels[level]
  if (operators === undefined) return readUnary(reader)
  let left = readBinary(reader, level + 1)
  for (;;) {
    const operator = reader.takeIf(...operators)
    if (operator === undefined) return left
    if (operator === 'not') {
      left = readNegatedOperation(reader, left, level)
      continue
    }
    const isRightAssociative = operator === '**' || operator === '^'
    left = { kind: 'binary', operator, left, right: readBinary(reader, isRightAssociative ? level : level + 1) }
  }
}

/** Reads what follows `left not`. For example, `a not in b` becomes `not (a in b)`. */
function readNegatedOperation(reader: TokenReader, left: Expression, level: number): Expression {
  const operator = reader.takeIf('in', 'matches', 'contains', 'startsWith', 'endsWith')
  if (operator === undefined) throw unexpectedTokenError(reader.peek())
  const operand: Expression = { kind: 'binary', operator, left, right: readBinary(reader, level + 1) }
  return { kind: 'unary', operator: 'not', operand }
}

/** As in expr-lang, a unary operator binds less tightly than `**`, `^` and `??`: `-2 ** 2` is -4. */
function readUnary(reader: TokenReader): Expression {
  const operator = reader.takeIf('!', 'not', '-', '+')
  if (operator === undefined) return readPostfix(reader, readPrimary(reader))
  return { kind: 'unary', operator: operator === '!' ? 'not' : operator, operand: readBinary(reader, exponentLevel) }
}

/** Reads any `.field`, `?.field` and `[…]` that follow the expression `start`. */
function readPostfix(reader: TokenReader, start: Expression): Expression {
  let object = start
  for (;;) {
    const dot = reader.takeIf('.', '?.')
    if (dot !== undefined) object = { kind: 'member', object, key: readFieldName(reader), isOptional: dot === '?.' }
    else if (reader.takeIf('[') !== undefined) object = readIndex(reader, object)
    else return object
  }
}

function readFieldName(reader: TokenReader): Expression {
  const token = reader.take()
  if (token.kind !== 'identifier') throw unexpectedTokenError(token)
  return { kind: 'value', value: token.text }
}

/** Reads an index `[i]` or a slice `[from:to]`, after the opening bracket. */
function readIndex(reader: TokenReader, object: Expression): Expression {
  const from = reader.peek().text === ':' ? undefined : readPipe(reader)
  if (reader.takeIf(':') === undefined) {
    reader.expect(']')
    return { kind: 'member', object, key: from ?? { kind: 'value', value: null }, isOptional: false }
  }
  const to = reader.peek().text === ']' ? undefined : readPipe(reader)
  reader.expect(']')
  return { kind: 'slice', object, ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) }
}

function readPrimary(reader: TokenReader): Expression {
  const token = reader.take()
  switch (token.kind) {
    case 'string':
      return { kind: 'value', value: unquote(token.text) }
    case 'number':
      return { kind: 'value', value: Number(token.text.replaceAll('_', '')) }
    case 'identifier':
      return readIdentifier(reader, token)
    case 'end':
      throw unexpectedTokenError(token)
    case 'punctuation':
      return readPunctuationPrimary(reader, token)
  }
}

/** Reads a primary expression that starts with a bracket, `#` or `.`, which is the already consumed `token`. */
function readPunctuationPrimary(reader: TokenReader, token: ExpressionToken): Expression {
  switch (token.text) {
    case '(': {
      const inner = readPipe(reader)
      reader.expect(')')
      return inner
    }
    case '[':
      return { kind: 'list', items: readList(reader, ']') }
    case '{':
      return readMap(reader)
    case '#':
      return { kind: 'element' }
    case '.':
      // A leading `.field` is short for `#.field`.
      return { kind: 'member', object: { kind: 'element' }, key: readFieldName(reader), isOptional: false }
    default:
      throw unexpectedTokenError(token)
  }
}

const constants: { readonly [name: string]: boolean | null } = { true: true, false: false, nil: null }

function readIdentifier(reader: TokenReader, { text }: ExpressionToken): Expression {
  if (Object.hasOwn(constants, text)) return { kind: 'value', value: constants[text] ?? null }
  if (reader.takeIf('(') === undefined) return { kind: 'name', name: text }
  return { kind: 'call', name: text, args: readList(reader, ')') }
}

/**
 * Reads call arguments or list items up to `closingBracket`. A call argument that starts with `{` is read as a
 * closure, not a map, so `any(list, {# > 1})` gives the same tree as `any(list, # > 1)`.
 */
function readList(reader: TokenReader, closingBracket: string): Expression[] {
  const items: Expression[] = []
  while (reader.takeIf(closingBracket) === undefined) {
    const isClosureArgument = closingBracket === ')' && reader.peek().text === '{'
    items.push(isClosureArgument ? readClosure(reader) : readPipe(reader))
    if (reader.peek().text !== closingBracket) reader.expect(',')
  }
  return items
}

function readClosure(reader: TokenReader): Expression {
  reader.expect('{')
  const body = readPipe(reader)
  reader.expect('}')
  return body
}

function readMap(reader: TokenReader): Expression {
  const entries: [Expression, Expression][] = []
  while (reader.takeIf('}') === undefined) {
    const token = reader.take()
    if (token.kind !== 'string' && token.kind !== 'number' && token.kind !== 'identifier') {
      throw new ExpressionSyntaxError(
        `a map key must be a quoted string, a number, a identifier, or an expression enclosed in parentheses (${unexpectedTokenError(token).message})`,
      )
    }
    const key = token.kind === 'string' ? unquote(token.text) : token.text
    reader.expect(':')
    entries.push([{ kind: 'value', value: key }, readPipe(reader)])
    if (reader.peek().text !== '}') reader.expect(',')
  }
  return { kind: 'map', entries }
}
