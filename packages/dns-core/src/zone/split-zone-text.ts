// The zone-file lexer. It splits text into logical lines of tokens for the record parsers, and handles quotes,
// comments, and parentheses that span lines (RFC 1035 §5.1). A backslash escapes the next character.

/** A token, without its quotes but with its escapes. `position` is the `LINE:COLUMN` that error messages report. */
export interface ZoneToken {
  readonly text: string
  readonly isQuoted: boolean
  /** Whether the closing quote is missing. */
  readonly isUnclosed: boolean
  readonly position: string
}

/** A logical line: one line, or several that parentheses join. */
export interface ZoneLine {
  readonly firstLineNumber: number
  /** An indented line has no owner name. */
  readonly isIndented: boolean
  readonly tokens: readonly ZoneToken[]
}

/** The logical lines of a text. If there is a `parenthesisError`, it comes after any error in `lines`. */
export interface SplitZoneText {
  readonly lines: readonly ZoneLine[]
  readonly parenthesisError?: { readonly error: string; readonly place: string }
}

/**
 * Splits a text into logical lines. An unclosed quote or parenthesis extends to the end of the text. Splitting stops
 * before a line with a stray `)`. The messages for unbalanced parentheses are those of miekg/dns (scan.go).
 */
export function splitZoneText(whole: string): SplitZoneText {
  const text = whole.replace(/^\ufeff/, '')
  const lines: ZoneLine[] = []
  let tokens: ZoneToken[] = []
  // The `LINE:COLUMN` of each `(` that is still open.
  const openParentheses: string[] = []
  let lineNumber = 1
  // The line on which the current logical line began. Inside parentheses, `lineNumber` moves past it.
  let firstLineNumber = 1
  let lineStartOffset = 0
  let isIndented = false
  const finishLine = (): void => {
    if (tokens.length > 0) lines.push({ firstLineNumber, isIndented, tokens })
    tokens = []
  }
  const fail = (message: string, place: string): SplitZoneText => ({
    lines,
    parenthesisError: { error: `${message}: "${message}"`, place },
  })
  for (let i = 0; i < text.length; ) {
    const c = text[i] ?? ''
    if (c === '\n') {
      lineNumber++
      i++
      lineStartOffset = i
      if (openParentheses.length === 0) {
        finishLine()
        firstLineNumber = lineNumber
        isIndented = /[ \t]/.test(text[i] ?? '')
      }
    } else if (c === ';') {
      // A comment extends to the end of the line.
      while (i < text.length && text[i] !== '\n') i++
    } else if (c === '(' || c === ')') {
      const position = `${lineNumber}:${i - lineStartOffset + 1}`
      if (c === '(') openParentheses.push(position)
      else if (openParentheses.pop() === undefined) return fail('extra closing brace', position)
      i++
    } else if (/\s/.test(c)) {
      // Only the first line's indentation is detected here. The newline branch above detects that of later lines.
      if (i === 0) isIndented = true
      i++
    } else {
      const { token, end } = readToken(text, i, lineNumber, lineStartOffset)
      tokens.push(token)
      // A quoted token may span lines.
      lineNumber += text.slice(i, end).split('\n').length - 1
      i = end
    }
  }
  finishLine()
  const [unclosedPosition] = openParentheses
  return unclosedPosition === undefined ? { lines } : fail('unbalanced brace', unclosedPosition)
}

/** Reads the token at `start`, on the line that begins at `lineStartOffset`. `end` is the offset after the token. */
function readToken(
  text: string,
  start: number,
  lineNumber: number,
  lineStartOffset: number,
): { token: ZoneToken; end: number } {
  const isQuoted = text[start] === '"'
  const { text: tokenText, end } = isQuoted ? readQuoted(text, start) : readUnquoted(text, start)
  // COMPAT: report the column after the token. If the token ends the line, report the column of its last character
  // instead. CoreDNS's error messages have these columns (miekg/dns scan.go).
  const endsLine = end >= text.length || text[end] === '\n'
  const lastColumn = end - lineStartOffset
  const column = endsLine ? lastColumn : lastColumn + 1
  // `readQuoted` ends past the text if the closing quote is missing.
  const isUnclosed = end > text.length
  return { token: { text: tokenText, isQuoted, isUnclosed, position: `${lineNumber}:${column}` }, end }
}

function readQuoted(text: string, start: number): { text: string; end: number } {
  let end = start + 1
  while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1
  return { text: text.slice(start + 1, end), end: end + 1 }
}

function readUnquoted(text: string, start: number): { text: string; end: number } {
  let end = start
  while (end < text.length && !/[\s;()"]/.test(text[end] ?? '')) end += text[end] === '\\' ? 2 : 1
  return { text: text.slice(start, end), end }
}
