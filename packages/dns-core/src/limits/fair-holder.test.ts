import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { createFairHolder } from './fair-holder.ts'
import { ByteBudget } from './memory-limits.ts'
import { WaitingList } from './waiting-list.ts'

const fill = (holder, count) => Array.from({ length: count }, () => holder.claim(10)).filter(Boolean).length

it.each([
  ['two healthy holders end with equal shares', false, false, 5],
  ['a healthy holder evicts all reservations of a failing one', true, false, 10],
  ['a failing holder evicts nothing from a healthy one', false, true, 0],
  ['two failing holders end with equal shares', true, true, 5],
])('%s', (_name, isFirstFailing, isSecondFailing, taken) => {
  const budget = new ByteBudget(100)
  const [first, second] = [isFirstFailing, isSecondFailing].map((isFailing) =>
    Object.assign(budget.holder(), { isFailing }),
  )
  expect([fill(first, 20), fill(second, 20)]).toEqual([10, taken])
})

it('never reserves more than the budget, and frees all of it on release', async () => {
  const step = fc.record({
    who: fc.nat(3),
    bytes: fc.integer({ min: 1, max: 60 }),
    isFailing: fc.boolean(),
    releases: fc.nat(30),
  })
  const property = fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
    const budget = new ByteBudget(100)
    const holders = [0, 1, 2, 3].map(() => budget.holder())
    const held = new Map()
    const all = []
    for (const { who, bytes, isFailing, releases } of steps) {
      const claim = Object.assign(holders[who], { isFailing }).claim(bytes)
      if (claim !== undefined) {
        claim.onEvicted = () => held.delete(claim)
        held.set(claim, bytes)
        all.push(claim)
      }
      expect([...held.values()].reduce((sum, one) => sum + one, 0)).toBeLessThanOrEqual(100)
      all[releases]?.release()
      held.delete(all[releases])
    }
    for (const claim of all) claim.release()
    expect([budget.take(101), budget.take(100)]).toEqual([false, true])
  })
  await fc.assert(property, { numRuns: 200 })
})

it('lists a holder as busy once, and only while it has a reservation', () => {
  const busy = new WaitingList()
  const holder = createFairHolder(new ByteBudget(10), busy)
  for (const count of [1, 2, 1]) {
    const claims = Array.from({ length: count }, () => holder.claim(1))
    for (const claim of claims) {
      expect([...busy]).toEqual([holder])
      claim.release()
    }
    expect([...busy]).toEqual([])
  }
})
