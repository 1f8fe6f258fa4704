import { expect, it, vi } from 'vitest'
import { InFlightQueries } from './in-flight.ts'

it('admits one zone transfer of any size, and further ones only within the memory budget', () => {
  const onShed = vi.fn()
  const inFlight = new InFlightQueries(2000, onShed)
  expect([50, 1].map((records) => inFlight.tryReserveTransfer(records))).toEqual([true, false])
  inFlight.releaseTransfer(50)
  expect([6, 5, 4, 1].map((records) => inFlight.tryReserveTransfer(records))).toEqual([true, false, true, false])
  expect(onShed).toHaveBeenCalledTimes(3)
})

it('stops draining at the time limit even if a query is pending', async () => {
  await expect(Object.assign(new InFlightQueries(), { queryCount: 1 }).drain(1)).resolves.toBeUndefined()
})

it('drains until no query is pending', async () => {
  const inFlight = new InFlightQueries()
  let looks = 5
  vi.spyOn(inFlight, 'queryCount', 'get').mockImplementation(() => --looks)
  await inFlight.drain(600_000)
  expect(looks).toBe(0)
})
