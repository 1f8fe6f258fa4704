// Assigns the cards (boxes) of the web UI's packet diagram to columns, so that each card comes after the cards that
// lead to it.

/**
 * A connection between two cards. `to` is placed at least `minColumnGap` columns to the right of `from`: 1 by default,
 * or 0 to allow the same column.
 */
export interface ColumnConstraint {
  readonly from: string
  readonly to: string
  readonly minColumnGap?: 0 | 1
}

/**
 * Returns each card's column, counted from 0: the largest sum of gaps on any path to the card. Each round moves cards
 * to the right where a constraint requires it. One round per card is enough for a graph without cycles, and that limit
 * keeps an unexpected cycle from causing an endless loop.
 */
export function computeColumns(
  ids: readonly string[],
  constraints: readonly ColumnConstraint[],
): ReadonlyMap<string, number> {
  const columnsById = new Map(ids.map((id) => [id, 0]))
  for (let round = 0; round < ids.length; round++) {
    let isStable = true
    for (const { from, to, minColumnGap = 1 } of constraints) {
      const minColumn = (columnsById.get(from) ?? 0) + minColumnGap
      if ((columnsById.get(to) ?? 0) >= minColumn) continue
      columnsById.set(to, minColumn)
      isStable = false
    }
    if (isStable) break
  }
  return columnsById
}
