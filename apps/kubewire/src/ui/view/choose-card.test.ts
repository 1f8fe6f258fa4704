import { describe, expect, test } from 'vitest'
import { type Card, cardDefaults, type TraceDiagram } from '../path/path.ts'
import { type ArrowKey, defaultSelectedCard, nearestCardInDirection } from './choose-card.ts'
import { layoutDiagram } from './layout-path.ts'

const detailLines = [{ text: 'a rule', isHighlighted: true }]

function card(id: string, column: number, extra: Partial<Card> = {}): Card {
  return { ...cardDefaults, id, kind: 'chain', label: 'nat', title: id, column, ...extra }
}

describe('the card that is looked at when nobody has chosen one', () => {
  const service = { kind: 'Service', namespace: 'shop', name: 'tea' }
  test.each<readonly [string, readonly Card[], string | undefined]>([
    [
      'is the plugin that answers',
      [
        card('errors', 1, { kind: 'plugin', note: 'asks on', detailLines }),
        card('kubernetes', 2, { kind: 'plugin', note: 'answers', detailLines }),
      ],
      'kubernetes',
    ],
    [
      'is the location taken',
      [
        card('dim', 1, { kind: 'location', isHighlighted: false, detailLines }),
        card('lit', 1, { kind: 'location', detailLines }),
      ],
      'lit',
    ],
    [
      'is the first chain that was made for an object',
      [card('base', 1, { detailLines }), card('svc', 2, { detailLines, objects: [service] })],
      'svc',
    ],
    ['is a chain at all where none was', [card('base', 1, { detailLines })], 'base'],
    ['is none where no card holds anything', [card('base', 1)], undefined],
  ])('%s', (_, cards, id) => {
    expect(defaultSelectedCard({ cards, wires: [] })?.id).toBe(id)
  })
})

describe('where an arrow key leads', () => {
  const path: TraceDiagram = { cards: [card('a', 0), card('b', 1), card('c', 1), card('d', 2)], wires: [] }
  test.each<readonly [string, ArrowKey, string]>([
    ['a', 'ArrowRight', 'b'],
    ['b', 'ArrowDown', 'c'],
    ['c', 'ArrowUp', 'b'],
    ['c', 'ArrowRight', 'd'],
    ['d', 'ArrowLeft', 'b'],
    ['d', 'ArrowRight', 'd'],
    ['gone', 'ArrowLeft', 'a'],
  ])('from %s %s is %s', (from, arrow, to) => {
    expect(nearestCardInDirection(layoutDiagram(path, 1000), from, arrow)).toBe(to)
  })
})
