import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { WaitingList } from './waiting-list.ts'

it('keeps the same items in the same order as a Set', async () => {
  const steps = fc.array(fc.option(fc.nat(), { freq: 2 }), { maxLength: 40, size: 'max' })
  const property = fc.property(steps, (removals) => {
    const list = new WaitingList()
    const set = new Set()
    const places = [list.add(0)]
    set.add(0)
    for (const removal of removals) {
      if (removal === null) {
        set.add(places.length)
        places.push(list.add(places.length))
      } else {
        const item = removal % places.length
        expect(list.remove(places[item])).toBe(set.delete(item))
      }
      expect([...list]).toEqual([...set])
      expect(list.oldest).toBe([...set][0])
    }
  })
  await fc.assert(property, { numRuns: 50 })
})
