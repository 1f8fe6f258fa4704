import { expect, it } from 'vitest'
import { AbandonedCalls } from './abandoned-calls.ts'

it.each([
  [100, 100],
  [50_000, 4096],
])(
  'with memory for %i calls, rejects new calls after %i are abandoned in different domains, until one settles',
  (budget, expected) => {
    const abandoned = new AbandonedCalls(budget)
    const calls = []
    while (calls.length <= budget && abandoned.admits('other.')) {
      const call = { name: `domain-${calls.length}.` }
      abandoned.add(call, call.name)
      calls.push(call)
    }
    expect(calls.length).toBe(expected)
    abandoned.settle(calls[0], calls[0].name)
    expect(abandoned.admits('other.')).toBe(true)
  },
)
