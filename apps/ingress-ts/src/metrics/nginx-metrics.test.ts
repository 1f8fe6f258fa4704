import { expect, it } from 'vitest'
import { createStubStatusAggregator, parseStubStatus } from './nginx-metrics.ts'

it('readStatus parses the stub_status page, and returns undefined for other text', () => {
  const page = `Active connections: 3 \nserver accepts handled requests\n 10 9 25 \nReading: 0 Writing: 1 Waiting: 2 \n`
  expect(parseStubStatus(page)).toEqual({
    active: 3,
    accepted: 10,
    handled: 9,
    requests: 25,
    reading: 0,
    writing: 1,
    waiting: 2,
  })
  expect(parseStubStatus('something else')).toBeUndefined()
})

it('sums both nginx instances, and no counter decreases when one exits or restarts', () => {
  const sum = createStubStatusAggregator()
  const status = (count) => ({
    active: 1,
    reading: 0,
    writing: 0,
    waiting: 0,
    accepted: count,
    handled: count,
    requests: count,
  })
  expect(sum([status(100), status(50)])).toMatchObject({ active: 2, accepted: 150 })
  expect(sum([status(101), undefined])).toMatchObject({ active: 1, accepted: 151 })
  expect(sum([status(101), status(3)])).toMatchObject({ active: 2, accepted: 154 })
})
