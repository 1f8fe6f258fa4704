// Formats tables as kubectl does: an upper-case header, columns three spaces apart, and no trailing spaces. The
// `ingress` listing commands use it.

import { escapeLine } from '@kubewire/kube-model'

/** Formats the rows under a header. Returns `''` if there are no rows. */
export function printTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  const lines = [head.map((word) => word.toUpperCase()), ...rows.map((row) => row.map(escapeLine))]
  const widths = head.map((_, column) =>
    lines.reduce((widest, line) => Math.max(widest, (line[column] ?? '').length), 0),
  )
  return lines
    .map(
      (line) =>
        `${line
          .map((cell, at) => cell.padEnd((widths[at] ?? 0) + 3))
          .join('')
          .trimEnd()}\n`,
    )
    .join('')
}
