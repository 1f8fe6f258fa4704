import { describe, expect, test } from 'vitest'
import { collapseLongColumns } from './collapse-path.ts'
import { type Card, cardDefaults, type TraceDiagram } from './path.ts'

function endpoints(count: number): TraceDiagram {
  const card: Card = { ...cardDefaults, id: 'svc', kind: 'chain', label: 'nat', title: 'svc', column: 0 }
  const ends = Array.from({ length: count }, (_, at): Card => {
    const title = `10.244.0.${at}:80`
    return {
      ...cardDefaults,
      id: title,
      kind: 'endpoint',
      label: 'endpoint',
      title,
      column: 1,
      tone: 'good',
      isHighlighted: at !== 0,
    }
  })
  return {
    cards: [card, ...ends],
    wires: ends.map(({ id, isHighlighted }) => ({ from: 'svc', to: id, isHighlighted, probabilityLabel: '5%' })),
  }
}

describe('a column of many cards', () => {
  test('stays as it is up to eight', () => {
    const path = endpoints(8)
    expect(collapseLongColumns(path)).toBe(path)
  })

  test('keeps seven, lit ones first, and lists the others on one card', () => {
    const { cards, wires } = collapseLongColumns(endpoints(20))
    const more = cards.at(-1)
    expect(cards).toHaveLength(1 + 8)
    expect(more).toMatchObject({ title: '13 more', label: 'endpoint', tone: 'good', isHighlighted: true, column: 1 })
    expect(more?.detailLines).toHaveLength(13)
    expect(cards.some(({ id }) => id === '10.244.0.0:80')).toBe(false)
    expect(wires.filter(({ to }) => to === more?.id)).toEqual([{ from: 'svc', to: 'more 1', isHighlighted: true }])
  })
})
