import { expect, test } from 'vitest'
import { evaluate } from './evaluate.ts'
import { parseExpression } from './parse-expression.ts'

test.each([
  ['2 ** 3 ** 2', 512],
  ['2 ^ 3 ^ 2 * 2', 1024],
  ['8 - 3 - 2', 3],
  ['round(-2.5)', -3],
  ['round(2.5)', 3],
  ['split("a.b", ".", 0)', []],
  ['split("a.b", ".", -1)', ['a', 'b']],
])('%s evaluates to %j', (text, expected) => {
  const parsed = parseExpression(text)
  if ('error' in parsed) throw new Error(parsed.error)
  expect(evaluate(parsed.expression, { values: {}, functions: {} })).toEqual(expected)
})
