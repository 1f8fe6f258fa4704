// Keeps the web UI's diagram of a request's path readable. The diagram has columns of cards (boxes), connected by wires
// (lines). In a column with many cards, such as fifty endpoints, the surplus is replaced by one card that lists them.

import type { Card, TraceDiagram, Wire } from './path.ts'

/**
 * Limits each column to `maxCards` cards, preferring those that the request passes (`isHighlighted`). The card
 * for the surplus counts toward the limit. A column is left unchanged if a card in it has a fixed `row`, as in a DNS
 * trace, which has one row per name of the search list.
 */
export function collapseLongColumns(diagram: TraceDiagram, maxCards = 8): TraceDiagram {
  const columns = new Map<number, Card[]>()
  for (const card of diagram.cards) columns.set(card.column, [...(columns.get(card.column) ?? []), card])
  const replacements = new Map<string, string>()
  const cards: Card[] = []
  for (const [column, members] of columns) {
    if (members.length <= maxCards || members.some(({ row }) => row !== undefined)) {
      cards.push(...members)
      continue
    }
    const ordered = [...members].sort((a, b) => Number(b.isHighlighted) - Number(a.isHighlighted))
    const kept = new Set(ordered.slice(0, maxCards - 1))
    const surplus = members.filter((card) => !kept.has(card))
    const overflowCard = buildOverflowCard(column, surplus)
    for (const { id } of surplus) replacements.set(id, overflowCard.id)
    cards.push(...members.filter((card) => kept.has(card)), overflowCard)
  }
  return replacements.size === 0 ? diagram : { cards, wires: rewire(diagram.wires, replacements) }
}

/** Returns the "N more" card. It keeps the label and the `tone` (colour) only if all surplus cards share them. */
function buildOverflowCard(column: number, surplus: readonly Card[]): Card {
  const [first] = surplus
  const labels = new Set(surplus.map(({ label }) => label))
  return {
    id: `more ${column}`,
    kind: first?.kind ?? 'endpoint',
    label: labels.size === 1 ? (first?.label ?? '') : '',
    title: `${surplus.length} more`,
    isHighlighted: surplus.some(({ isHighlighted }) => isHighlighted),
    tone: surplus.every(({ tone }) => tone === first?.tone) ? (first?.tone ?? 'plain') : 'plain',
    column,
    detailLines: surplus.map(({ title, note, isHighlighted }) => ({
      text: title,
      isHighlighted,
      ...(note === undefined ? {} : { note }),
    })),
    objects: [],
  }
}

/**
 * Redirects the wires of collapsed cards to the card that replaces them. Merges duplicates, and drops a wire that would
 * connect a card to itself.
 *
 * @param replacements - maps the ID of each collapsed card to the ID of the card that replaces it
 */
function rewire(wires: readonly Wire[], replacements: ReadonlyMap<string, string>): readonly Wire[] {
  const byEnds = new Map<string, Wire>()
  for (const wire of wires) {
    const from = replacements.get(wire.from) ?? wire.from
    const to = replacements.get(wire.to) ?? wire.to
    if (from === to) continue
    const key = `${from}\0${to}`
    const existingWire = byEnds.get(key)
    const isRedirected = from !== wire.from || to !== wire.to
    // A redirected wire loses its label, such as a traffic share of 25%, because it may now represent several wires.
    if (isRedirected)
      byEnds.set(key, { from, to, isHighlighted: wire.isHighlighted || existingWire?.isHighlighted === true })
    else byEnds.set(key, wire)
  }
  return [...byEnds.values()]
}
