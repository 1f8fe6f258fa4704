// Makes untrusted text safe to print as one line in a terminal or log. Used when printing problems and explanations.

/**
 * Escapes control, bidirectional and line-breaking characters, and anything that GitHub Actions would interpret as a
 * workflow command.
 */
export function escapeLine(text: string): string {
  return text
    .replaceAll(/[\u0000-\u0008\u000a-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufffe\uffff]/g, (letter) =>
      letter === '\n' ? '\\n' : `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`,
    )
    .replace(/^(\s*)::(?=.*::)/, '$1\\::')
    .replaceAll('##[', '##\\[')
}
