// Defines `ValueParser`, the parser for one kind of annotation or ConfigMap value, and applies one to a text. The code
// in read/ calls `parseValue` for each annotation and ConfigMap key. values.ts has the common parsers.

/**
 * Parses and validates one kind of value. Unless `multiline` is set, `parse` receives trimmed text without control
 * characters.
 */
export interface ValueParser<T> {
  /** A description of valid values, which completes "expected …" in a problem's message. */
  readonly expected: string
  readonly multiline?: boolean
  /** Returns the parsed value, or `undefined` if the text is invalid. */
  readonly parse: (text: string) => T | undefined
  /**
   * A more lenient parser that replaces this one for ConfigMap keys, and with `--enable-annotation-validation=false`.
   */
  readonly unvalidated?: ValueParser<T>
  /** Whether line breaks and tabs count as spaces, as between list items. Without validation, they always do. */
  readonly foldsLines?: boolean
}

/**
 * Parses the text of an annotation or a ConfigMap key. Returns `undefined` if it is invalid. If `validates` is false, a
 * single-line parser's `unvalidated` variant is used, if it has one.
 */
export function parseValue<T>(parser: ValueParser<T>, text: string, validates: boolean): T | undefined {
  if (parser.multiline) return parser.parse(text)
  const activeParser = validates ? parser : (parser.unvalidated ?? parser)
  const foldsLines = activeParser.foldsLines || !validates
  const line = (foldsLines ? joinLines(text) : text).trim()
  return controlCharacters.test(line) ? undefined : activeParser.parse(line)
}

function joinLines(text: string): string {
  return text
    .split(/[\t\r\n]+/)
    .map((part) => part.trim())
    .join(' ')
}

/**
 * The characters that no single-line value may contain: C0 and C1 controls, DEL, and the Unicode line and paragraph
 * separators.
 */
export const controlCharacters: RegExp = /[\u0000-\u001f\u007f-\u009f\u2028\u2029]/
