// Assigns the cards (boxes) of the web UI's packet diagram to columns, so that each card comes after the cards that
// lead to it.

/**
 * A connection between two cards. `to` is placed at least `span` columns to the right of `from`: 1 by default, or 0 to
 * allow the same column.
 */
export interface LayerWire {
  readonly from: string
  readonly to: string
  readonly span?: 0 | 1
}

/**
 * Returns each card's column, which is the length of the longest path to it. The number of rounds is limited, so an
 * unexpected cycle cannot cause an endless loop.
 */
export function layersOf(ids: readonly string[], wires: readonly LayerWire[]): ReadonlyMap<string, number> {
  const layers = new Map(ids.map((id) => [id, 0]))
  for (let round = 0; round < ids.length; round++) {
    let isStable = true
    for (const { from, to, span = 1 } of wires) {
      const minLayer = (layers.get(from) ?? 0) + span
      if ((layers.get(to) ?? 0) >= minLayer) continue
      layers.set(to, minLayer)
      isStable = false
    }
    if (isStable) break
  }
  return layers
}
