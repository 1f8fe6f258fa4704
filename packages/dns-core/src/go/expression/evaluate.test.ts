import { expect, test } from 'vitest'
import { evaluate } from './evaluate.ts'
import { parseExpression } from './parse-expression.ts'

test.each([
  ['2 ** 3 ** 2', 512],
  ['2 ^ 3 ^ 2 * 2', 1024],
  ['-2 ** 2', -4],
  ['-2 ^ 2', -4],
  ['(-2) ** 2', 4],
  ['2 ** -1 * 4', 2],
  ['-2 + 3', 1],
  ['-nil ?? 2', -2],
  ['!nil ?? false', true],
  ['!false && false', false],
  ['8 - 3 - 2', 3],
  ['round(-2.5)', -3],
  ['round(2.5)', 3],
  ['split("a.b", ".", 0)', []],
  ['split("a.b", ".", -1)', ['a', 'b']],
  ['{a: 1, b: 2} == {b: 2, a: 1}', true],
  ['{x: [{a: 1, b: 2}]} in [{x: [{b: 2, a: 1}]}]', true],
  ['{a: 1, b: 2} == {b: 1, a: 2}', false],
  ['{a: 1} == {a: 1, b: 2}', false],
  ['{a: nil} == {b: nil}', false],
  ['[1, 2] == [2, 1]', false],
  ['[0] == [-0]', true],
])('%s evaluates to %j', (text, expected) => {
  const parsed = parseExpression(text)
  if ('error' in parsed) throw new Error(parsed.error)
  expect(evaluate(parsed.expression, { values: {}, functions: {} })).toEqual(expected)
})
