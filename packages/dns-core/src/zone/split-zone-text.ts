// The zone-file lexer. It splits text into logical lines of tokens for the record parsers, and handles quotes,
// comments, and parentheses that span lines (RFC 1035 §5.1). This file also decodes a zone file's bytes, and converts
// the escapes `\X` (the character X) and `\DDD` (the byte with that decimal value).

/** A token, without its quotes but with its escapes. `position` is the `LINE:COLUMN` that error messages report. */
export interface ZoneToken {
  readonly text: string
  readonly isQuoted: boolean
  /** Whether the closing quote is missing. */
  readonly isUnclosed: boolean
  readonly position: string
}

/** One line, or several that parentheses join. `line` is the first one's number. If indented, it has no owner name. */
export interface ZoneLine {
  readonly line: number
  readonly isIndented: boolean
  readonly tokens: readonly ZoneToken[]
}

/**
 * Decodes the bytes of a zone file. If they are not valid UTF-8, each non-ASCII byte becomes a `\DDD` escape, which
 * preserves it.
 */
export function decodeZoneText(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    const text = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
    // `text` has one character per byte, so a UTF-8 byte order mark is three characters.
    const withoutBom = text.replace(/^\xef\xbb\xbf/, '')
    // Leave an escaped backslash alone. A non-ASCII byte becomes `\DDD`, whether or not it was escaped.
    return withoutBom.replaceAll(/\\\\|\\?([\x80-\xff])/g, (whole, byte?: string) =>
      byte ? `\\${byte.charCodeAt(0)}` : whole,
    )
  }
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
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a lexer, with one branch for each kind of input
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
    if (tokens.length > 0) lines.push({ line: firstLineNumber, isIndented, tokens })
    tokens = []
  }
  const fail = (message: string, place: string): SplitZoneText => ({
    lines,
    parenthesisError: { error: `${message}: "${message}"`, place },
  })
  for (let i = 0; i < text.length;) {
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
      const isQuoted = c === '"'
      const { text: tokenText, end } = isQuoted ? readQuoted(text, i) : readPlain(text, i)
      // COMPAT: report the column after the token. If the token ends the line, report the column of its last character
      // instead. CoreDNS's error messages have these columns (miekg/dns scan.go).
      const endsLine = end >= text.length || text[end] === '\n'
      const lastColumn = end - lineStartOffset
      const column = endsLine ? lastColumn : lastColumn + 1
      // `readQuoted` ends past the text if the closing quote is missing.
      tokens.push({ text: tokenText, isQuoted, isUnclosed: end > text.length, position: `${lineNumber}:${column}` })
      // A quoted token may span lines.
      lineNumber += text.slice(i, end).split('\n').length - 1
      i = end
    }
  }
  finishLine()
  const [unclosedPosition] = openParentheses
  return unclosedPosition === undefined ? { lines } : fail('unbalanced brace', unclosedPosition)
}

function readQuoted(text: string, start: number): { text: string; end: number } {
  let end = start + 1
  while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1
  return { text: text.slice(start + 1, end), end: end + 1 }
}

function readPlain(text: string, start: number): { text: string; end: number } {
  let end = start
  while (end < text.length && !/[\s;()"]/.test(text[end] ?? '')) end += text[end] === '\\' ? 2 : 1
  return { text: text.slice(start, end), end }
}

/**
 * Resolves the escapes in a token, and encodes non-ASCII text as UTF-8. Each character of the result represents one
 * byte.
 */
export function unescapeText(text: string): string {
  const bytes = /[^\u0000-\u007f]/.test(text) ? utf8Text(text) : text
  return bytes.includes('\\') ? bytes.replaceAll(/\\([0-9]{3})|\\(.)/gs, unescapeOne) : bytes
}

function unescapeOne(_whole: string, digits: string | undefined, character: string | undefined): string {
  return digits === undefined ? (character ?? '') : String.fromCharCode(Number(digits) & 255)
}

/** Escapes quotes, backslashes and bytes outside printable ASCII. Each character of `bytes` represents one byte. */
export function escapeText(bytes: string): string {
  const escaped = bytes.replaceAll(/["\\]/g, (c) => `\\${c}`)
  return escaped.replaceAll(/[^ -~]/g, (c) => `\\${String(c.charCodeAt(0)).padStart(3, '0')}`)
}

function utf8Text(text: string): string {
  // `encodeURIComponent` writes each UTF-8 byte that is not a plain character as `%XX`.
  const decodeByte = (_whole: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16))
  return encodeURIComponent(text).replaceAll(/%([0-9A-F]{2})/g, decodeByte)
}
