import { expect, it } from 'vitest'
import { isValidPcre } from './compiles.ts'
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
