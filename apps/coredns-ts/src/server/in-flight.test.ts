import { expect, it, vi } from 'vitest'
import { InFlight } from './in-flight.ts'

it('admits one transfer of any size, and more while they fit', () => {
  const onShed = vi.fn()
  const inFlight = new InFlight(2000, onShed)
  expect([50, 1].map((records) => inFlight.startTransfer(records))).toEqual([true, false])
  inFlight.endTransfer(50)
  expect([6, 5, 4, 1].map((records) => inFlight.startTransfer(records))).toEqual([true, false, true, false])
  expect(onShed).toHaveBeenCalledTimes(3)
})

it('stops waiting for a query at the limit', async () => {
  await expect(Object.assign(new InFlight(), { queries: 1 }).drain(1)).resolves.toBeUndefined()
})

it('waits for a query until it is answered', async () => {
  const inFlight = new InFlight()
  let looks = 5
  vi.spyOn(inFlight, 'queries', 'get').mockImplementation(() => --looks)
  await inFlight.drain(600_000)
  expect(looks).toBe(0)
})
