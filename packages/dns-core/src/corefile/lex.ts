// Splits Corefile text into tokens for parse.ts, as the caddyfile lexer of CoreDNS does. Whitespace separates tokens,
// double quotes enclose a token that may contain whitespace, and `#` starts a comment. The parser then expands the
// environment variables in each token with `expandEnvironment`.

import type { DirectiveToken } from './directive.ts'

/** A token, and whether it is the first on its line. */
export interface CorefileToken extends DirectiveToken {
  readonly startsLine: boolean
}

/** Splits a text into tokens. It never fails: an unclosed quote extends to the end of the text. */
export function lexCorefile(text: string, file: string): CorefileToken[] {
  const tokens: CorefileToken[] = []
  const byteOrderMark = /^\ufeff/
  const source = text.replaceAll('\r', '').replace(byteOrderMark, '')
  let line = 1
  // A token starts a line unless the previous token ended on that line. A quoted token can end below its first line.
  let previousTokenEndLine = 0
  let position = 0
  while (position < source.length) {
    const character = source.charAt(position)
    if (isWhitespace(character)) {
      if (character === '\n') line++
      position++
    } else if (character === '#') {
      position = findLineEnd(source, position)
    } else {
      const token = character === '"' ? scanQuotedToken(source, position) : scanUnquotedToken(source, position)
      tokens.push({ text: token.text, file, line, startsLine: line !== previousTokenEndLine })
      line += countNewlines(token.text)
      previousTokenEndLine = line
      position = token.end
    }
  }
  return tokens
}

/** The text of a token, and the position of the first character after it. */
interface ScannedToken {
  readonly text: string
  readonly end: number
}

/** Scans the token whose opening quote is at `start`. The only escape sequence is `\"`. */
function scanQuotedToken(source: string, start: number): ScannedToken {
  let text = ''
  let position = start + 1
  while (position < source.length && source[position] !== '"') {
    if (source.startsWith('\\"', position)) position++
    text += source.charAt(position)
    position++
  }
  return { text, end: position + 1 }
}

/** Scans from `start` to the next whitespace. */
function scanUnquotedToken(source: string, start: number): ScannedToken {
  let end = start
  while (end < source.length && !isWhitespace(source.charAt(end))) end++
  // COMPAT: a # inside a token drops the rest of that token, not the rest of the line, so `a#b c` gives `a` and `c`
  // (caddyfile lexer).
  const [text = ''] = source.slice(start, end).split('#', 1)
  return { text, end }
}

function isWhitespace(character: string): boolean {
  return /\s/.test(character)
}

function findLineEnd(source: string, start: number): number {
  const newline = source.indexOf('\n', start)
  return newline < 0 ? source.length : newline
}

function countNewlines(text: string): number {
  return text.split('\n').length - 1
}

/**
 * Replaces `{$NAME}` and `{%NAME%}` with the value of the environment variable, or with nothing if it is not set. A
 * reference without a name is left unchanged.
 */
export function expandEnvironment(text: string, environment: (name: string) => string | undefined): string {
  if (!text.includes('{')) return text
  const expand = (whole: string, name: string): string => (name === '' ? whole : (environment(name) ?? ''))
  return text.replaceAll(/\{\$([^{}]*)\}/g, expand).replaceAll(/\{%([^{}%]*)%\}/g, expand)
}
