import { expect, it } from 'vitest'
import { rewordAdvice } from './page-advice.ts'

it.each([
  ['pass --private lan if so', true, 'set private: [lan] in kubewire.yaml if so'],
  ['pass --reviewed a --reviewed B/c/d --reviewed e if so', true, 'set reviewed: [a, B/c/d, e] in kubewire.yaml if so'],
  ['pass --reviewed a --reviewed b', false, 'start kubewire ui with --reviewed a --reviewed b'],
])('rewords %j for an environment (%s)', (advice, isEnvironment, expected) => {
  expect(rewordAdvice(advice, { isEnvironment })).toBe(expected)
})
