// Detects artifacts of copying YAML from a web page, which the parser's own error message does not explain.

/**
 * Returns a hint to append to a syntax error if the text has a Markdown fence or a no-break space, and otherwise an
 * empty string.
 */
export function pasteArtifactHint(text: string): string {
  if (/^```/m.test(text)) return '; the file has a Markdown code fence'
  return /^[ -]*(?:[\w./-]+:)?\u00a0/m.test(text)
    ? '; the file has a no-break space (U+00A0) where YAML needs a space'
    : ''
}
