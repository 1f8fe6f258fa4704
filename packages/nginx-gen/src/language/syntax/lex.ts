// Splits nginx configuration text into statements, with exactly nginx's rules for quotes, escapes and comments. It does
// not interpret directives. The body of a block such as `content_by_lua_block` is Lua and not nginx syntax, so the
// caller must skip it. Source: nginx 1.22 src/core/ngx_conf_file.c, ngx_conf_read_token.

/**
 * One statement: a directive (`simple`), the start or end of a block, a comment, the end of the text, or an error.
 * `nextOffset` is the offset at which to continue.
 */
export interface ConfigStatement {
  readonly kind: 'simple' | 'open' | 'close' | 'comment' | 'end' | 'error'
  /** The directive's name and arguments, unquoted. For a comment or an error, its text. */
  readonly tokens: readonly string[]
  readonly start: number
  readonly nextOffset: number
}

/** Reads the statement that begins at or after `offset`. A comment between the tokens of a directive is skipped. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a lexer, with one branch for each kind of input
export function lexStatement(text: string, offset: number): ConfigStatement {
  const tokens: string[] = []
  let position = offset
  let start = -1
  for (;;) {
    position = skipSpace(text, position)
    if (start === -1) start = position
    const char = text[position]
    if (char === undefined) {
      if (tokens.length === 0) return { kind: 'end', tokens: [], start, nextOffset: position }
      return errorStatement('expected ";" or "}", found the end of the file', start, position)
    }
    if (char === '#') {
      const end = endOfLine(text, position)
      if (tokens.length === 0)
        return { kind: 'comment', tokens: [text.slice(position + 1, end).trim()], start: position, nextOffset: end }
      position = end
    } else if (char === ';' || char === '{') {
      if (tokens.length === 0) return errorStatement(`unexpected "${char}"`, start, position + 1)
      return { kind: char === ';' ? 'simple' : 'open', tokens, start, nextOffset: position + 1 }
    } else if (char === '}') {
      if (tokens.length > 0) return errorStatement('unexpected "}", expected ";" before it', start, position)
      return { kind: 'close', tokens: [], start, nextOffset: position + 1 }
    } else {
      const token = char === '"' || char === "'" ? lexQuoted(text, position) : lexBare(text, position)
      if ('error' in token) return errorStatement(token.error, position, token.nextOffset)
      tokens.push(token.word)
      position = token.nextOffset
    }
  }
}

type LexResult =
  { readonly word: string; readonly nextOffset: number } | { readonly error: string; readonly nextOffset: number }

function lexQuoted(text: string, from: number): LexResult {
  const quote = text[from]
  for (let position = from + 1; position < text.length; position++) {
    if (text[position] === '\\') position++
    else if (text[position] === quote) {
      const after = text[position + 1]
      // A quoted token must be followed by white space, `;`, `{` or the `)` of a condition.
      if (after !== undefined && !/[ \t\r\n;{)]/.test(after)) {
        return { error: `unexpected ${JSON.stringify(after)} after a quoted word`, nextOffset: position + 1 }
      }
      return { word: unescapeToken(text.slice(from + 1, position)), nextOffset: position + 1 }
    }
  }
  return { error: 'expected the closing quote, found the end of the file', nextOffset: text.length }
}

function lexBare(text: string, from: number): LexResult {
  let position = from
  for (; position < text.length; position++) {
    const char = text[position] as string
    if (char === '\\') position++
    // The `{` of `${name}` does not open a block.
    else if (char === '$' && text[position + 1] === '{') position++
    else if (/[ \t\r\n;{]/.test(char)) break
  }
  return {
    word: unescapeToken(text.slice(from, Math.min(position, text.length))),
    nextOffset: Math.min(position, text.length),
  }
}

function unescapeToken(text: string): string {
  if (!text.includes('\\')) return text
  return text.replaceAll(/\\(["'\\trn])/g, (_, char: string) => escaped[char] ?? char)
}

const escaped: { readonly [character: string]: string } = { t: '\t', r: '\r', n: '\n' }

function skipSpace(text: string, from: number): number {
  let position = from
  while (position < text.length && ' \t\r\n'.includes(text[position] as string)) position++
  return position
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\n', from)
  return end === -1 ? text.length : end
}

function errorStatement(message: string, start: number, nextOffset: number): ConfigStatement {
  return { kind: 'error', tokens: [message], start, nextOffset }
}
