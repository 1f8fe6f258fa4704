// Converts offsets in a manifest's text to lines and columns.

import type { Position } from '../problem.ts'

/**
 * Returns a function that converts an offset to a line and column. Lines are indexed lazily, up to the requested
 * offset.
 */
export function createPositionFinder(text: string, file: string): (offset: number) => Position {
  // The offsets at which lines start. Infinity marks the end of the text.
  const lineStarts = [0]
  return (offset) => {
    let lastStart = lineStarts.at(-1) ?? 0
    while (lastStart <= offset) {
      const newline = text.indexOf('\n', lastStart)
      lastStart = newline < 0 ? Number.POSITIVE_INFINITY : newline + 1
      lineStarts.push(lastStart)
    }
    // Binary search for the last line that starts at or before the offset.
    let [low, high] = [0, lineStarts.length - 1]
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if ((lineStarts[middle] ?? 0) <= offset) low = middle
      else high = middle
    }
    return { file, line: low + 1, column: offset - (lineStarts[low] ?? 0) + 1 }
  }
}
