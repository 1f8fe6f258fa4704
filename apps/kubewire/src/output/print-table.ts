// Formats tables as kubectl does: an upper-case header, columns three spaces apart, and no trailing spaces.

import { escapeLine } from '@kubewire/kube-model'

/** Formats the rows under a header. Returns `''` if there are no rows. */
export function printTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  const lines = [header.map((title) => title.toUpperCase()), ...rows.map((row) => row.map(escapeLine))]
  const widths = header.map((_, column) =>
    lines.reduce((widest, line) => Math.max(widest, (line[column] ?? '').length), 0),
  )
  const printLine = (cells: readonly string[]): string => {
    const padded = cells.map((cell, column) => cell.padEnd((widths[column] ?? 0) + 3))
    return `${padded.join('').trimEnd()}\n`
  }
  return lines.map(printLine).join('')
}
