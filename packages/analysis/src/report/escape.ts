// Escapes text from manifests for JSON, Markdown and shell output, so that it cannot inject markup or control sequences
// into a report.

import { escapeLine } from '@kubewire/kube-model'

/**
 * Returns indented JSON with a final newline. A bigint becomes a decimal string. Terminal control characters and the
 * `##[` of CI log commands are escaped.
 */
export function printJson(value: unknown): string {
  const json = JSON.stringify(value, jsonReplacer, 2)
  // `JSON.stringify` leaves DEL, the C1 controls, the Unicode line separators and the bidirectional controls as they
  // are. `escapeLine` turns each unsafe character into `\uXXXX`. It gets only the text beyond printable ASCII, because
  // its other escapes are not valid JSON.
  const escaped = json.replaceAll(/[\u007f-\uffff]+/g, escapeLine).replaceAll('##[', '##\\u005b')
  return `${escaped}\n`
}

/** A replacer for `JSON.stringify` that converts a Map or Set to an array, and a bigint to a string. */
export function jsonReplacer(_key: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value]
  return typeof value === 'bigint' ? String(value) : value
}

/** Escapes text for use in a Markdown line or table cell. */
export function escapeMarkdown(text: string): string {
  // URLs, `@team` and `#12` are put in code spans, because code hosts would otherwise turn them into links and
  // notifications. A match ends at whitespace or a character such as `|` or `<`, and omits trailing punctuation.
  return (
    escapeLine(text)
      .split(/((?:\b[a-z]{1,10}:\/\/|\bwww\.|@|#(?=\d))[^\s`|\\<>"]*[^\s`|\\<>").,;:])/i)
      // `split` puts the captured matches at the odd indexes.
      .map((part, at) => (at % 2 === 1 ? `\`${part}\`` : escapePunctuation(part)))
      .join('')
  )
}

function escapePunctuation(text: string): string {
  return text
    .replaceAll(/[\\`*_[\]|~$]/g, '\\$&')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
}

/** Wraps text in a code span whose delimiter is longer than any run of backticks in the text. */
export function markdownCode(text: string): string {
  const runLengths = (text.match(/`+/g) ?? []).map((run) => run.length)
  const fence = '`'.repeat(1 + Math.max(0, ...runLengths))
  // Spaces keep a backtick at either end of the text from merging with the delimiter.
  return [fence, escapeLine(text), fence].join(text.includes('`') ? ' ' : '')
}

/** Returns a Markdown table row with escaped cells. */
export function markdownRow(cells: readonly string[]): string {
  return `| ${cells.map(escapeMarkdown).join(' | ')} |`
}

/** Returns a blank line, a title and a Markdown list, or an empty string if there are no items. */
export function markdownList(title: string, items: readonly string[]): string {
  return items.length === 0 ? '' : `\n${title}\n\n${items.map((item) => `- ${escapeMarkdown(item)}\n`).join('')}`
}

/** Quotes an argument for a POSIX shell, if necessary. */
export function quoteShellArg(arg: string): string {
  return /^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`
}
