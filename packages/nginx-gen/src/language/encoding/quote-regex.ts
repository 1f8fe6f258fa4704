// Escapes text for use inside a regular expression, such as a host name or a CORS origin.

/** Escapes all regex metacharacters, so that the result matches `text` literally. */
export function quoteRegex(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')
}
