import { expect, it } from 'vitest'
import { RecentChanges } from './recent-changes.ts'

it('reports only the eviction keys that changed after the given count', () => {
  const changes = new RecentChanges()
  changes.recordChange('early')
  const since = changes.changeCount
  changes.recordChange('late')
  expect(['early', 'late', 'never'].map((evictionKey) => changes.hasChangedSince(evictionKey, since))).toEqual([
    false,
    true,
    false,
  ])
})

it('reports every changed eviction key after its capacity is exceeded', () => {
  const changes = new RecentChanges()
  const evictionKeys = Array.from({ length: 10_000 }, (_, index) => `shop/${index}`)
  for (const evictionKey of evictionKeys) changes.recordChange(evictionKey)
  expect(evictionKeys.filter((evictionKey) => !changes.hasChangedSince(evictionKey, 0))).toEqual([])
  expect(changes.hasChangedSince('shop/0', changes.changeCount)).toBe(false)
})
