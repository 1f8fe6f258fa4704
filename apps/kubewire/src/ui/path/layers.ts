// Assigns the cards (boxes) of the web UI's packet diagram to columns, so that each card comes after the cards that
// lead to it. A column is called a layer, as in layered graph drawing.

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
 * Returns each card's column, counted from 0: the largest sum of spans on any path to the card. Each round moves cards
 * to the right where a wire requires it. One round per card is enough for a graph without cycles, and that limit keeps
 * an unexpected cycle from causing an endless loop.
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
