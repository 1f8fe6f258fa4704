// Selects a card (a box in the web UI's trace diagram): the default selection, and the target of an arrow key.

import type { Card, TraceDiagram } from '../path/path.ts'
import type { DiagramLayout, PlacedCard } from './layout-path.ts'

/**
 * Returns the card that best explains the result, for the initial selection.
 *
 * An end-to-end trace has one "hop" card per step. There, the choice is the first hop that fails, or else the hop that
 * shows the outcome, or else the last one.
 *
 * In other traces, the choice is among the cards that the request passes (`isHighlighted`) and that have details. In
 * order of preference, it is the DNS plugin that answers, the nginx location, an iptables chain that belongs to a
 * Kubernetes object, or any chain or outcome.
 */
export function defaultSelectedCard(diagram: TraceDiagram): Card | undefined {
  const hops = diagram.cards.filter(({ id }) => id.startsWith('hop-'))
  const highlightedCards = diagram.cards.filter(
    ({ isHighlighted, detailLines }) => isHighlighted && detailLines.length > 0,
  )
  return (
    hops.find(({ tone }) => tone === 'bad') ??
    hops.find(({ kind }) => kind === 'outcome') ??
    hops.at(-1) ??
    highlightedCards.findLast(({ kind, note }) => kind === 'plugin' && note === 'answers') ??
    highlightedCards.find(({ kind }) => kind === 'location') ??
    highlightedCards.find(({ kind, objects }) => kind === 'chain' && objects.length > 0) ??
    highlightedCards.find(({ kind }) => kind === 'chain' || kind === 'outcome')
  )
}

/** The `KeyboardEvent.key` of an arrow key. */
export type ArrowKey = 'ArrowLeft' | 'ArrowRight' | 'ArrowUp' | 'ArrowDown'

/** Returns the ID of the nearest card in the arrow's direction, else `id`. An unknown `id` gives the first card. */
export function nearestCardInDirection(layout: DiagramLayout, id: string, arrow: ArrowKey): string {
  const from = layout.cards.find(({ card }) => card.id === id)
  if (from === undefined) return layout.cards[0]?.card.id ?? id
  const isSideways = arrow === 'ArrowLeft' || arrow === 'ArrowRight'
  const sign = arrow === 'ArrowLeft' || arrow === 'ArrowUp' ? -1 : 1
  let best: PlacedCard | undefined
  let distance = Number.POSITIVE_INFINITY
  for (const to of layout.cards) {
    const along = isSideways ? middleX(to) - middleX(from) : middleY(to) - middleY(from)
    const across = Math.abs(isSideways ? middleY(to) - middleY(from) : middleX(to) - middleX(from))
    // Skip a card whose centre is not more than one pixel ahead in the arrow's direction.
    if (along * sign <= 1) continue
    // The offset across the arrow's direction counts triple, so that a card straight ahead is preferred.
    const weightedDistance = along * sign + 3 * across
    if (weightedDistance >= distance) continue
    best = to
    distance = weightedDistance
  }
  return best?.card.id ?? id
}

function middleX({ x, width }: PlacedCard): number {
  return x + width / 2
}

function middleY({ y, height }: PlacedCard): number {
  return y + height / 2
}
