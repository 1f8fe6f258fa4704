// What copying from a web page leaves in a file. A parser's own message does not name it.

/** An addition to the message of a syntax error; empty if the text has nothing of the kind. */
export function pasteHint(text: string): string {
  if (/^```/m.test(text)) return '; the file has a Markdown code fence'
  return /^[ -]*(?:[\w./-]+:)?\u00a0/m.test(text)
    ? '; the file has a no-break space (U+00A0) where YAML needs a space'
    : ''
}
