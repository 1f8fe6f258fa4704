import { expect, it } from 'vitest'
import { toInput } from '../../input/to-input.ts'
import { describeRangeChanges } from './range-changes.ts'

it('does not describe a new allowlist as an empty one', () => {
  const answers = ['any address', '198.51.100.0/24'].map((range) => ({
    sourceRanges: { allowed: [range], denied: [] },
  }))
  expect(describeRangeChanges([toInput([]), toInput([])], answers, [])).toEqual([
    'now allows 198.51.100.0/24',
    'previously allowed any address',
  ])
})
