import { expect, it } from 'vitest'
import { RecentChanges } from './recent-changes.ts'

it('reports only the eviction keys that changed after the given count', () => {
  const changes = new RecentChanges()
  changes.add('early')
  const since = changes.count
  changes.add('late')
  expect(['early', 'late', 'never'].map((evictionKey) => changes.hasChanged(evictionKey, since))).toEqual([
    false,
    true,
    false,
  ])
})

it('reports every changed eviction key after its capacity is exceeded', () => {
  const changes = new RecentChanges()
  const evictionKeys = Array.from({ length: 10_000 }, (_, index) => `shop/${index}`)
  for (const evictionKey of evictionKeys) changes.add(evictionKey)
  expect(evictionKeys.filter((evictionKey) => !changes.hasChanged(evictionKey, 0))).toEqual([])
  expect(changes.hasChanged('shop/0', changes.count)).toBe(false)
})
