import { expect, it, vi } from 'vitest'
import { InFlight } from './in-flight.ts'

it('admits one zone transfer of any size, and further ones only within the memory budget', () => {
  const onShed = vi.fn()
  const inFlight = new InFlight(2000, onShed)
  expect([50, 1].map((records) => inFlight.startTransfer(records))).toEqual([true, false])
  inFlight.endTransfer(50)
  expect([6, 5, 4, 1].map((records) => inFlight.startTransfer(records))).toEqual([true, false, true, false])
  expect(onShed).toHaveBeenCalledTimes(3)
})

it('stops draining at the time limit even if a query is pending', async () => {
  await expect(Object.assign(new InFlight(), { queries: 1 }).drain(1)).resolves.toBeUndefined()
})

it('drains until no query is pending', async () => {
  const inFlight = new InFlight()
  let looks = 5
  vi.spyOn(inFlight, 'queries', 'get').mockImplementation(() => --looks)
  await inFlight.drain(600_000)
  expect(looks).toBe(0)
})
