// Computes the positions of the cards (boxes) and wires (lines) of the web UI's trace diagram. Cards are arranged in
// columns from left to right. If they form a single sequence (`isList`), or if there is no room, they are
// stacked instead, with the wires in a gutter on the left. Sizes are in CSS pixels. Highlighted cards and wires are
// those that the request passes through.

import type { Card, TraceDiagram } from '../path/path.ts'
import { gutter, type WirePathFunction, wirePathLeftToRight, wirePathStacked } from './wire-paths.ts'

/** A card with its position and size. */
export interface PlacedCard {
  readonly card: Card
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  /** The probability of reaching this card, such as `33.3%`, if the path branches before it. */
  readonly probabilityLabel: string | undefined
}

/** A wire with its geometry. */
export interface PlacedWire {
  readonly id: string
  readonly isHighlighted: boolean
  /** The `d` attribute of the SVG path. */
  readonly svgPath: string
  /** The column in which the wire ends. The animation highlights wires in this order. */
  readonly endColumn: number
}

/** A diagram with all positions computed. */
export interface DiagramLayout {
  /** `across` is the left-to-right layout, and `down` is the stacked one. */
  readonly flow: 'across' | 'down'
  readonly width: number
  readonly height: number
  readonly cards: readonly PlacedCard[]
  readonly wires: readonly PlacedWire[]
}

// The width of a card, and the gap between columns, in the left-to-right layout.
const minWidth = 140
const preferredWidth = 190
const maxWidth = 236
const minGap = 28
const maxGap = 64
// The height of a card whose title fits on one line.
const minHeight = 74
// Titles are monospaced and wrap at any character, so their height can be computed from their length.
const titleCharWidth = 8.3
const titleLineHeight = 18
const titleInset = 26
// In the stacked layout, a card that the request does not pass shows only its name.
const dimmedCardHeight = 36
// The vertical gap between cards in the left-to-right layout.
const rowGap = 18
// The vertical gap between cards in the stacked layout.
const stackGap = 14
// The space around the diagram.
const margin = 2

/** The height that the text of each card was measured to need, by its ID. It exceeds the estimate with a large font. */
type TextHeights = ReadonlyMap<string, number>

/** Lays out a diagram for the available width. */
export function layoutDiagram(
  diagram: TraceDiagram,
  width: number,
  textHeights: TextHeights = new Map(),
): DiagramLayout {
  const columnCount = Math.max(0, ...diagram.cards.map(({ column }) => column)) + 1
  const isWideEnough = columnCount * minWidth + (columnCount - 1) * minGap <= width - 2 * margin
  return isWideEnough && !diagram.isList
    ? layoutLeftToRight(diagram, width, columnCount, textHeights)
    : layoutStacked(diagram, width, textHeights)
}

function layoutLeftToRight(
  diagram: TraceDiagram,
  width: number,
  columnCount: number,
  textHeights: TextHeights,
): DiagramLayout {
  const room = width - 2 * margin
  // The gaps take the room that cards of the preferred width would leave, within limits. The cards share the rest.
  const gap = Math.min(maxGap, Math.max(minGap, (room - columnCount * preferredWidth) / Math.max(1, columnCount - 1)))
  const cardWidth = Math.min(maxWidth, Math.floor((room - gap * (columnCount - 1)) / columnCount))
  const estimate = minHeight + Math.max(0, ...diagram.cards.map((card) => extraTitleHeight(card, cardWidth)))
  const cardHeight = Math.max(estimate, ...textHeights.values())
  const columns = columnsOf(diagram, columnCount)
  // Cards have a fixed `row` in the diagram of a DNS search list, one row per name. Otherwise each column is centred.
  const hasRows = diagram.cards.some(({ row }) => row !== undefined)
  const rows = hasRows
    ? Math.max(...diagram.cards.map(({ row = 0 }) => row)) + 1
    : Math.max(1, ...columns.map(({ length }) => length))
  const height = rows * cardHeight + (rows - 1) * rowGap + 2 * margin
  const placedCards = new Map<string, PlacedCard>()
  for (const [columnIndex, column] of columns.entries()) {
    const columnHeight = column.length * cardHeight + (column.length - 1) * rowGap
    for (const [index, card] of column.entries()) {
      const top = hasRows
        ? margin + (card.row ?? 0) * (cardHeight + rowGap)
        : (height - columnHeight) / 2 + index * (cardHeight + rowGap)
      const x = margin + columnIndex * (cardWidth + gap)
      const probabilityLabel = probabilityLabelOf(diagram, card.id)
      placedCards.set(card.id, { card, x, y: Math.round(top), width: cardWidth, height: cardHeight, probabilityLabel })
    }
  }
  const usedWidth = margin * 2 + columnCount * cardWidth + (columnCount - 1) * gap
  return { flow: 'across', width: usedWidth, height, ...withWires(diagram, placedCards, wirePathLeftToRight) }
}

function layoutStacked(diagram: TraceDiagram, width: number, textHeights: TextHeights): DiagramLayout {
  const placedCards = new Map<string, PlacedCard>()
  // Sort by row first, so that the cards of each query of a DNS search list stay together.
  const ordered = diagram.cards.toSorted((a, b) => (a.row ?? 0) - (b.row ?? 0) || a.column - b.column)
  let y = margin
  for (const card of ordered) {
    const estimate =
      (card.isHighlighted ? minHeight : dimmedCardHeight) + extraTitleHeight(card, width - gutter - margin)
    const height = Math.max(estimate, textHeights.get(card.id) ?? 0)
    placedCards.set(card.id, {
      card,
      x: gutter,
      y,
      width: width - gutter - margin,
      height,
      probabilityLabel: probabilityLabelOf(diagram, card.id),
    })
    y += height + stackGap
  }
  return {
    flow: 'down',
    width,
    height: Math.max(0, y - stackGap + margin),
    ...withWires(diagram, placedCards, wirePathStacked),
  }
}

/** Returns the extra height that a title needs beyond its first line. */
function extraTitleHeight({ title }: Card, width: number): number {
  const perLine = Math.max(1, Math.floor((width - titleInset) / titleCharWidth))
  return titleLineHeight * Math.max(0, Math.ceil(title.length / perLine) - 1)
}

/**
 * Groups the cards by column. Each column is sorted by the mean vertical position of each card's predecessors, so that
 * few wires cross.
 */
function columnsOf(diagram: TraceDiagram, columnCount: number): readonly (readonly Card[])[] {
  const columns: Card[][] = Array.from({ length: columnCount }, () => [])
  for (const card of diagram.cards) columns[card.column]?.push(card)
  // Maps a card's ID to its distance from the middle of its column, in rows. Three cards have -1, 0 and 1, top first.
  const verticalPositions = new Map<string, number>()
  for (const column of columns) {
    const idsInColumn = new Set(column.map(({ id }) => id))
    // A column with wires between its own cards keeps its order, so that each card stays below its predecessor.
    const keepsOrder = diagram.wires.some(({ from, to }) => idsInColumn.has(from) && idsInColumn.has(to))
    if (!keepsOrder) sortByPredecessors(column, diagram, verticalPositions)
    for (const [index, card] of column.entries()) verticalPositions.set(card.id, index - (column.length - 1) / 2)
  }
  return columns
}

/** Sorts a column in place. For a card without a predecessor in `verticalPositions`, the sort key is its index. */
function sortByPredecessors(
  column: Card[],
  diagram: TraceDiagram,
  verticalPositions: ReadonlyMap<string, number>,
): void {
  const sortKeys = new Map(
    column.map((card, index) => [card.id, meanPredecessorPosition(diagram, card.id, verticalPositions) ?? index]),
  )
  column.sort((a, b) => (sortKeys.get(a.id) ?? 0) - (sortKeys.get(b.id) ?? 0))
}

function meanPredecessorPosition(
  diagram: TraceDiagram,
  id: string,
  verticalPositions: ReadonlyMap<string, number>,
): number | undefined {
  const positions = diagram.wires.filter(({ to }) => to === id).flatMap(({ from }) => verticalPositions.get(from) ?? [])
  return positions.length === 0 ? undefined : positions.reduce((sum, position) => sum + position, 0) / positions.length
}

/** Returns the probability of reaching a card, which is the label of a wire that leads to it. */
function probabilityLabelOf({ wires }: TraceDiagram, id: string): string | undefined {
  return wires.find(({ to, probabilityLabel }) => to === id && probabilityLabel !== undefined)?.probabilityLabel
}

function withWires(
  diagram: TraceDiagram,
  placedCards: ReadonlyMap<string, PlacedCard>,
  wirePathOf: WirePathFunction,
): Pick<DiagramLayout, 'cards' | 'wires'> {
  const wires = diagram.wires.flatMap((wire): PlacedWire[] => {
    const from = placedCards.get(wire.from)
    const to = placedCards.get(wire.to)
    if (from === undefined || to === undefined) return []
    return [
      {
        id: `${wire.from}→${wire.to}`,
        isHighlighted: wire.isHighlighted,
        svgPath: wirePathOf(from, to),
        endColumn: to.card.column,
      },
    ]
  })
  // Highlighted wires come last, so that they are drawn on top.
  return {
    cards: [...placedCards.values()],
    wires: wires.sort((a, b) => Number(a.isHighlighted) - Number(b.isHighlighted)),
  }
}
