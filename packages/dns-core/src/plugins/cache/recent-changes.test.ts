import { expect, it } from 'vitest'
import { RecentChanges } from './recent-changes.ts'

it('reports only the subjects that changed after the given count', () => {
  const changes = new RecentChanges()
  changes.add('early')
  const since = changes.count
  changes.add('late')
  expect(['early', 'late', 'never'].map((subject) => changes.hasChanged(subject, since))).toEqual([false, true, false])
})

it('reports every changed subject after its capacity is exceeded', () => {
  const changes = new RecentChanges()
  const subjects = Array.from({ length: 10_000 }, (_, index) => `shop/${index}`)
  for (const subject of subjects) changes.add(subject)
  expect(subjects.filter((subject) => !changes.hasChanged(subject, 0))).toEqual([])
  expect(changes.hasChanged('shop/0', changes.count)).toBe(false)
})
