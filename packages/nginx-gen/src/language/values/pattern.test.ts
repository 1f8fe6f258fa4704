import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isValidPcre } from './compiles.ts'
import { compileNativePattern } from './native-pattern.ts'
import { compilePattern } from './pattern.ts'

it.each([
  ['^/u/[[:digit:]]+$', '/u/12', '/u/d]'],
  ['^[[:^alpha:]x]+$', '1x', '1y'],
  ['^/dl/.*[.]zip$', '/dl/a.zip', '/dl/azip'],
  ['^[]a=]+$', ']a=', 'b'],
  ['^\\Qa.b\\E$', 'a.b', 'axb'],
  ['^a\\++$', 'a++', 'aa'],
  ['^/(?i)abc', '/ABC', '/AB'],
])('%s matches %s and not %s', (pattern, yes, no) => {
  expect(isValidPcre(pattern)).toBe(true)
  expect([yes, no].map((text) => compilePattern(pattern, false)?.test(text))).toEqual([true, false])
})

it.each(['a++a', '(?>a+)a', 'a(?i)b', '\\p{L}', 'a\\Kb'])(
  'accepts the regex %s as valid, but cannot compile it for the simulator',
  (pattern) => {
    expect([isValidPcre(pattern), compilePattern(pattern, false)]).toEqual([true, undefined])
  },
)

it.each(['[:digit:]', '[[.a.]]', '[[:nope:]]', '[]', '\\y', '(a'])('rejects the regex %s as invalid', (pattern) => {
  expect(isValidPcre(pattern)).toBe(false)
})

const parts = ['a', 'b*', '.*', '(a|ab)*', '(a+)+', '(a?){3}', '(a*b){2,5}', '(?=a*)', '[ab]+', '(/|$)']
const patterns = fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength: 4 }).map((some) => some.join(''))

it('has a bound that grows with the length of the subject', async () => {
  await fc.assert(
    fc.property(patterns, fc.nat(200), (pattern, length) => {
      const { worstCaseSteps } = compileNativePattern(pattern, false)
      expect(worstCaseSteps(length)).toBeLessThanOrEqual(worstCaseSteps(length + 1))
    }),
    { seed: 1, numRuns: 500 },
  )
})

it('matches like a newly compiled pattern, whatever it has matched before', async () => {
  const subjects = fc.array(fc.string({ unit: fc.constantFrom('a', 'a', 'b', '/'), maxLength: 80, size: 'max' }))
  await fc.assert(
    fc.property(patterns, subjects, (pattern, texts) => {
      const kept = compilePattern(pattern, false)
      for (const text of texts) expect(kept.exec(text)).toEqual(compilePattern(pattern, false).exec(text))
    }),
    { seed: 1, numRuns: 200 },
  )
})
