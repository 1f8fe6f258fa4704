// No annotation value may keep the controller busy: every parser must take time roughly linear in the length of its
// input.

import { describe, expect, it } from 'vitest'
import { annotations } from './registry.ts'

const units = [
  'a',
  'A',
  '$a',
  '${a',
  'GET,',
  '400 ',
  '400',
  '-',
  '/',
  '.',
  ' ',
  'a.',
  '(',
  'error ',
  '~',
  '[',
  '5m',
  'x y ',
]
const joints = ['', 'a', '$a', ' ', '0', ',']
const ends = ['!', '"', '', '/', '$']

describe('the parser', () => {
  it.each(annotations.map((annotation) => [annotation.names[0], annotation.value] as const))(
    'of %s finishes quickly on repetitive input',
    (_, { parse }) => {
      const start = process.cpuUsage()
      for (const unit of units) {
        for (const joint of joints) for (const end of ends) parse((unit + joint).repeat(40) + end)
      }
      // A regex that can match one repetition in two ways would take 2^40 steps.
      expect(process.cpuUsage(start).user / 1000).toBeLessThan(2000)
    },
  )
})
