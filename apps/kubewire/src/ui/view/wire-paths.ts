// Computes the SVG paths of the wires (lines) between the cards (boxes) of the web UI's trace diagram. Sizes are in CSS
// pixels.

/** A card's top left corner and size. It is highlighted if the traced request passes it, and otherwise dimmed. */
interface CardBounds {
  readonly card: { readonly isHighlighted: boolean }
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

/** In the stacked layout, the room for wires on the left of the cards. */
export const gutter = 30

/** Returns the `d` attribute of the SVG path between two cards. */
export type WirePathFunction = (from: CardBounds, to: CardBounds) => string

// For the left-to-right layout: an S-curve from the right edge of one card to the left edge of the other. `bend` is the
// horizontal distance of each Bézier control point from its end of the curve.
export const wirePathLeftToRight: WirePathFunction = (from, to) => {
  if (from.x === to.x) return wirePathWithinColumn(from, to)
  const x1 = from.x + from.width
  const y1 = from.y + from.height / 2
  const x2 = to.x
  const y2 = to.y + to.height / 2
  const bend = Math.max(16, Math.min(56, (x2 - x1) / 2))
  return `M${x1} ${y1}C${x1 + bend} ${y1} ${x2 - bend} ${y2} ${x2} ${y2}`
}

// A vertical line within a column. It passes behind any cards in between. A line to a dimmed card is offset, so that it
// does not coincide with one to a highlighted card.
const wirePathWithinColumn: WirePathFunction = (from, to) => {
  const x = from.x + (to.card.isHighlighted ? from.width / 2 : from.width / 2 + 14)
  return `M${x} ${from.y + from.height}L${x} ${to.y}`
}

// For the stacked layout: the wire curves from one card's left edge into the gutter, runs down, and curves back to the
// other card. It runs 13 pixels left of the cards if both are highlighted, and otherwise 23, to keep the two kinds
// apart.
export const wirePathStacked: WirePathFunction = (from, to) => {
  const y1 = from.y + from.height / 2
  const y2 = to.y + to.height / 2
  const left = gutter - (to.card.isHighlighted && from.card.isHighlighted ? 13 : 23)
  const bend = Math.min(18, (y2 - y1) / 2)
  return [
    `M${gutter} ${y1}C${left} ${y1} ${left} ${y1} ${left} ${y1 + bend}`,
    `L${left} ${y2 - bend}C${left} ${y2} ${left} ${y2} ${gutter} ${y2}`,
  ].join('')
}
