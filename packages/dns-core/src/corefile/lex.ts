// Splits Corefile text into tokens for parse.ts, as the caddyfile lexer of CoreDNS does. Whitespace separates tokens,
// double quotes enclose a token that may contain whitespace, and `#` starts a comment. The parser then expands the
// environment variables in each token with `expandEnvironment`.

import type { DirectiveToken } from './directive.ts'

/** A token, and whether it is the first on its line. */
export interface Token extends DirectiveToken {
  readonly startsLine: boolean
}

/** Splits a text into tokens. It never fails: an unclosed quote extends to the end of the text. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a lexer, with one branch for each kind of input
export function lexCorefile(text: string, file: string): Token[] {
  const tokens: Token[] = []
  let value = ''
  let state: 'space' | 'word' | 'quoted' | 'comment' = 'space'
  let line = 1
  let tokenLine = 1
  // A token starts a line unless the previous token ended on that line. A quoted token can end below its first line.
  let previousTokenEndLine = 0
  const endToken = (): void => {
    tokens.push({ text: value, file, line: tokenLine, startsLine: tokenLine !== previousTokenEndLine })
    previousTokenEndLine = line
    value = ''
    state = 'space'
  }
  const byteOrderMark = /^\ufeff/
  const characters = text.replaceAll('\r', '').replace(byteOrderMark, '')
  for (let i = 0; i < characters.length; i++) {
    const c = characters[i] ?? ''
    if (state === 'quoted') {
      if (c === '\\' && characters[i + 1] === '"') value += characters[++i]
      else if (c === '"') endToken()
      else value += c
      if (c === '\n') line++
      continue
    }
    if (/\s/.test(c)) {
      // Whitespace ends the current token. Without a token, a newline ends the comment, if there is one.
      // COMPAT: a # inside a token drops the rest of that token, not the rest of the line, so `a#b c` gives `a` and `c`
      // (caddyfile lexer).
      if (value !== '') endToken()
      else if (c === '\n') state = 'space'
      if (c === '\n') line++
      continue
    }
    if (c === '#') state = 'comment'
    if (state === 'comment') continue
    if (value === '' && state === 'space') {
      tokenLine = line
      state = c === '"' ? 'quoted' : 'word'
      if (c === '"') continue
    }
    value += c
  }
  if (value !== '' || state === 'quoted') endToken()
  return tokens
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
