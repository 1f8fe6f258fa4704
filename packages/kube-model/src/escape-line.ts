// Makes untrusted text safe to print as one line in a terminal or log. Used when printing problems and explanations.

/**
 * Escapes control characters (except tab), bidirectional embeddings, overrides and isolates, and line separators.
 * Also escapes anything that GitHub Actions would interpret as a workflow command.
 */
export function escapeLine(text: string): string {
  return text
    .replaceAll(unsafeCharacters, escapeCharacter)
    .replace(/^(\s*)::(?=.*::)/, '$1\\::') // A workflow command: `::error::text`.
    .replaceAll('##[', '##\\[') // Its older form: `##[error]text`.
}

const unsafeCharacters = /[\u0000-\u0008\u000a-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069\ufffe\uffff]/g

function escapeCharacter(character: string): string {
  return character === '\n' ? '\\n' : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
