import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { createLookup } from './lookup.ts'

const keys = fc.array(fc.constantFrom('a', 'b', 'c', '', '__proto__'), { maxLength: 4 })

it('finds what a scan finds, in the same order, for several lists', async () => {
  const lookUp = createLookup((item: string[]) => item)
  await fc.assert(
    fc.property(fc.array(keys), fc.array(keys), (items, queries) => {
      for (const query of queries)
        expect(lookUp(items, query)).toEqual(items.filter((item) => item.some((key) => query.includes(key))))
    }),
  )
})
