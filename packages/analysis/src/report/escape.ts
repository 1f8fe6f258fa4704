// User text in JSON and Markdown.

import { escapeLine } from '@kubewire/kube-model'

/** Indented JSON with a final newline. A bigint becomes a decimal string; terminal controls become escapes. */
export function printJson(value: unknown): string {
  return `${JSON.stringify(value, jsonValue, 2)
    .replaceAll(/[\u007f-\u009f\u2028-\u202e]/g, escapeLine)
    .replaceAll('##[', '##\\u005b')}\n`
}

/** A replacer for `JSON.stringify` that handles what models hold beyond JSON. */
export function jsonValue(_key: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value]
  return typeof value === 'bigint' ? String(value) : value
}

/** Text as it must be written inside a Markdown line or table cell. */
export function escapeMarkdown(text: string): string {
  // Code hosts turn URLs, `@team` and `#12` into links and notifications, except in code spans.
  return escapeLine(text)
    .split(/((?:\b[a-z]{1,10}:\/\/|\bwww\.|@|#(?=\d))[^\s`|\\<>"]*[^\s`|\\<>").,;:])/i)
    .map((part, at) => (at % 2 === 1 ? `\`${part}\`` : escapePunctuation(part)))
    .join('')
}

function escapePunctuation(text: string): string {
  return text
    .replaceAll(/[\\`*_[\]|~$]/g, '\\$&')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
}

/** One code span, whatever backticks the text has. */
export function markdownCode(text: string): string {
  const fence = '`'.repeat(1 + Math.max(0, ...(text.match(/`+/g) ?? []).map(({ length }) => length)))
  return [fence, escapeLine(text), fence].join(text.includes('`') ? ' ' : '')
}

/** A row of a Markdown table. */
export function markdownRow(cells: readonly string[]): string {
  return `| ${cells.map(escapeMarkdown).join(' | ')} |`
}

/** A titled Markdown list after a blank line; nothing if it is empty. */
export function markdownList(title: string, items: readonly string[]): string {
  return items.length === 0 ? '' : `\n${title}\n\n${items.map((item) => `- ${escapeMarkdown(item)}\n`).join('')}`
}

/** One word for a POSIX shell. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}
