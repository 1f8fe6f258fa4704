import { expect, it } from 'vitest'
import { RecentChanges } from './recent-changes.ts'

it('tells a later change from an earlier one, and from that of another subject', () => {
  const changes = new RecentChanges()
  changes.add('early')
  const since = changes.count
  changes.add('late')
  expect(['early', 'late', 'never'].map((subject) => changes.hasChanged(subject, since))).toEqual([false, true, false])
})

it('misses no change when there are more than it can remember', () => {
  const changes = new RecentChanges()
  const subjects = Array.from({ length: 10_000 }, (_, index) => `shop/${index}`)
  for (const subject of subjects) changes.add(subject)
  expect(subjects.filter((subject) => !changes.hasChanged(subject, 0))).toEqual([])
  expect(changes.hasChanged('shop/0', changes.count)).toBe(false)
})
