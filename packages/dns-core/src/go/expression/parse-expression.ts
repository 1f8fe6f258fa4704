// A recursive-descent parser for expr-lang (github.com/expr-lang/expr), the expression language of CoreDNS's `view` and
// `template` plugins. An example of an expression is `type() in ['A', 'AAAA']`.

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
    const reader = new TokenReader(lex(text))
    const expression = readPipe(reader)
    const trailingToken = reader.peek()
    if (trailingToken.kind !== 'end') throw unexpected(trailingToken)
    return { expression }
  } catch (cause) {
    if (cause instanceof ExpressionError) return { error: cause.message }
    throw cause
  }
}

/** A syntax error. `parseExpression` catches it. */
class ExpressionError extends Error {}

interface Token {
  /** `word` is an identifier or keyword, and `sign` is an operator or bracket. */
  readonly kind: 'string' | 'number' | 'word' | 'sign' | 'end'
  readonly text: string
  /** The offset in the source. Errors print it as `(LINE:COLUMN)`, treating the whole source as line 1. */
  readonly at: number
}

/** Matches one token. White space and `//` comments match too, but have no named group and are skipped. */
const tokenPattern = new RegExp(
  [
    /\s+|\/\/.*/,
    /(?<string>"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)/,
    /(?<number>0x[0-9a-fA-F_]+|[0-9][0-9_]*(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?)/,
    /(?<word>[A-Za-z_$][A-Za-z0-9_]*)/,
    /(?<sign>\?\?|\?\.|==|!=|<=|>=|&&|\|\||\*\*|\.\.|[-+*/%^!<>?:.,|#(){}[\]])/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
)

function lex(text: string): Token[] {
  const tokens: Token[] = []
  tokenPattern.lastIndex = 0
  while (tokenPattern.lastIndex < text.length) {
    const at = tokenPattern.lastIndex
    const groups = tokenPattern.exec(text)?.groups
    if (groups === undefined)
      throw new ExpressionError(`unrecognized character: ${JSON.stringify(text[at])} (1:${at + 1})`)
    for (const kind of ['string', 'number', 'word', 'sign'] as const) {
      const found = groups[kind]
      if (found !== undefined) tokens.push({ kind, text: found, at })
    }
  }
  return [...tokens, { kind: 'end', text: '', at: text.length }]
}

class TokenReader {
  private index = 0
  private readonly tokens: readonly Token[]

  constructor(tokens: readonly Token[]) {
    this.tokens = tokens
  }

  peek(): Token {
    return this.tokens[Math.min(this.index, this.tokens.length - 1)] ?? { kind: 'end', text: '', at: 0 }
  }

  take(): Token {
    const token = this.peek()
    this.index++
    return token
  }

  /** Consumes and returns the next token if it is one of these keywords or operators. */
  takeIf(...texts: readonly string[]): string | undefined {
    const token = this.peek()
    const isMatch = (token.kind === 'word' || token.kind === 'sign') && texts.includes(token.text)
    if (!isMatch) return undefined
    this.index++
    return token.text
  }

  expect(text: string): void {
    if (this.takeIf(text) === undefined) throw unexpected(this.peek())
  }
}

/** The names that expr-lang gives to the token kinds in its error messages. */
const kindNames = { string: 'String', number: 'Number', word: 'Identifier', sign: 'Operator', end: 'EOF' } as const

function unexpected({ kind, text, at }: Token): ExpressionError {
  if (kind === 'end') return new ExpressionError('unexpected token EOF')
  const name = /^[(){}[\]]$/.test(text) ? 'Bracket' : kindNames[kind]
  return new ExpressionError(`unexpected token ${name}(${JSON.stringify(text)}) (1:${at + 1})`)
}

/** Reads a pipeline. `a | f(b)` becomes `f(a, b)`. */
function readPipe(reader: TokenReader): Expression {
  let left = readConditional(reader)
  while (reader.takeIf('|') !== undefined) {
    const token = reader.take()
    if (token.kind !== 'word') throw unexpected(token)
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
  if (operator === undefined) throw unexpected(reader.peek())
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
  if (token.kind !== 'word') throw unexpected(token)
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
    case 'word':
      return readIdentifier(reader, token)
    case 'end':
      throw unexpected(token)
    case 'sign':
      return readAfterSign(reader, token)
  }
}

/** Reads a primary expression that starts with a bracket, `#` or `.`, which is the already consumed `token`. */
function readAfterSign(reader: TokenReader, token: Token): Expression {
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
      throw unexpected(token)
  }
}

const constants: { readonly [word: string]: boolean | null } = { true: true, false: false, nil: null }

function readIdentifier(reader: TokenReader, { text }: Token): Expression {
  if (Object.hasOwn(constants, text)) return { kind: 'value', value: constants[text] ?? null }
  if (reader.takeIf('(') === undefined) return { kind: 'name', name: text }
  return { kind: 'call', name: text, args: readList(reader, ')') }
}

/**
 * Reads call arguments or list items up to the closing bracket `end`. A call argument that starts with `{` is read as a
 * closure, not a map, so `any(list, {# > 1})` gives the same tree as `any(list, # > 1)`.
 */
function readList(reader: TokenReader, end: string): Expression[] {
  const items: Expression[] = []
  while (reader.takeIf(end) === undefined) {
    const isClosureArgument = end === ')' && reader.peek().text === '{'
    items.push(isClosureArgument ? readClosure(reader) : readPipe(reader))
    if (reader.peek().text !== end) reader.expect(',')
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
    if (token.kind !== 'string' && token.kind !== 'number' && token.kind !== 'word') {
      throw new ExpressionError(
        `a map key must be a quoted string, a number, a identifier, or an expression enclosed in parentheses (${unexpected(token).message})`,
      )
    }
    const key = token.kind === 'string' ? unquote(token.text) : token.text
    reader.expect(':')
    entries.push([{ kind: 'value', value: key }, readPipe(reader)])
    if (reader.peek().text !== '}') reader.expect(',')
  }
  return { kind: 'map', entries }
}

const escapes: { readonly [letter: string]: string } = {
  n: '\n',
  t: '\t',
  r: '\r',
  a: '\x07',
  b: '\b',
  f: '\f',
  v: '\v',
}

/** Removes the quotes of a string literal and decodes its escapes. A string in backticks has no escapes. */
function unquote(text: string): string {
  const inner = text.slice(1, -1)
  if (text.startsWith('`')) return inner
  return inner.replaceAll(/\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|(.))/gs, (_, hex, unicode, letter: string) =>
    letter === undefined ? String.fromCharCode(Number.parseInt(hex ?? unicode, 16)) : (escapes[letter] ?? letter),
  )
}
