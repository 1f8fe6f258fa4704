// Splits an expression of expr-lang (github.com/expr-lang/expr), such as `type() in ['A', 'AAAA']`, into tokens for
// parse-expression.ts. The `view` and `template` plugins use that language. Error messages are modeled on expr-lang's.

/** A syntax error. `parseExpression` catches it. */
export class ExpressionSyntaxError extends Error {}

export interface ExpressionToken {
  /** A keyword such as `and` is an `identifier`. Other operators and brackets are `punctuation`. */
  readonly kind: 'string' | 'number' | 'identifier' | 'punctuation' | 'end'
  readonly text: string
  /** The offset in the source. Errors print it as `(LINE:COLUMN)`, treating the whole source as line 1. */
  readonly offset: number
}

/** Matches one token. White space and `//` comments match too, but have no named group and are skipped. */
const tokenPattern = new RegExp(
  [
    /\s+|\/\/.*/,
    /(?<string>"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)/,
    /(?<number>0x[0-9a-fA-F_]+|[0-9][0-9_]*(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?)/,
    /(?<identifier>[A-Za-z_$][A-Za-z0-9_]*)/,
    /(?<punctuation>\?\?|\?\.|==|!=|<=|>=|&&|\|\||\*\*|\.\.|[-+*/%^!<>?:.,|#(){}[\]])/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
)

/** Returns the tokens of the text, followed by an `end` token. Throws at a character that starts no token. */
export function lexExpression(text: string): ExpressionToken[] {
  const tokens: ExpressionToken[] = []
  tokenPattern.lastIndex = 0
  while (tokenPattern.lastIndex < text.length) {
    const offset = tokenPattern.lastIndex
    const groups = tokenPattern.exec(text)?.groups
    if (groups === undefined)
      throw new ExpressionSyntaxError(`unrecognized character: ${JSON.stringify(text[offset])} (1:${offset + 1})`)
    for (const kind of ['string', 'number', 'identifier', 'punctuation'] as const) {
      const tokenText = groups[kind]
      if (tokenText !== undefined) tokens.push({ kind, text: tokenText, offset })
    }
  }
  return [...tokens, { kind: 'end', text: '', offset: text.length }]
}

/** A cursor over tokens. After the last token, it keeps returning the `end` token. */
export class TokenReader {
  private index = 0
  private readonly tokens: readonly ExpressionToken[]

  constructor(tokens: readonly ExpressionToken[]) {
    this.tokens = tokens
  }

  peek(): ExpressionToken {
    return this.tokens[Math.min(this.index, this.tokens.length - 1)] ?? { kind: 'end', text: '', offset: 0 }
  }

  take(): ExpressionToken {
    const token = this.peek()
    this.index++
    return token
  }

  /** Consumes and returns the next token if it is one of these keywords or operators. */
  takeIf(...texts: readonly string[]): string | undefined {
    const token = this.peek()
    const isMatch = (token.kind === 'identifier' || token.kind === 'punctuation') && texts.includes(token.text)
    if (!isMatch) return undefined
    this.index++
    return token.text
  }

  expect(text: string): void {
    if (this.takeIf(text) === undefined) throw unexpectedTokenError(this.peek())
  }
}

/** The names that expr-lang gives to the token kinds in its error messages. */
const kindNames = {
  string: 'String',
  number: 'Number',
  identifier: 'Identifier',
  punctuation: 'Operator',
  end: 'EOF',
} as const

export function unexpectedTokenError({ kind, text, offset }: ExpressionToken): ExpressionSyntaxError {
  if (kind === 'end') return new ExpressionSyntaxError('unexpected token EOF')
  const name = /^[(){}[\]]$/.test(text) ? 'Bracket' : kindNames[kind]
  return new ExpressionSyntaxError(`unexpected token ${name}(${JSON.stringify(text)}) (1:${offset + 1})`)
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
export function unquote(text: string): string {
  const inner = text.slice(1, -1)
  if (text.startsWith('`')) return inner
  return inner.replaceAll(/\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|(.))/gs, (_, hex, unicode, letter: string) =>
    letter === undefined ? String.fromCharCode(Number.parseInt(hex ?? unicode, 16)) : (escapes[letter] ?? letter),
  )
}
