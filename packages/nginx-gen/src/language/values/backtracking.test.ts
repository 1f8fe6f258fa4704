import { expect, it } from 'vitest'
import { isValidPcre } from './compiles.ts'
import { compileNativePattern } from './native-pattern.ts'
import { compilePattern, mayHitMatchLimit } from './pattern.ts'

it.each([
  '^(?<sub>.+)\\.example\\.com$',
  '^([a-z0-9-]+\\.)*example\\.com$',
  '^(www\\.)?(\\w+)-(\\w+)\\.(\\w+)\\.(\\w+)(\\.\\w+)*$',
  '^/api(/|$)(.*)',
  '^/(?!admin|api)(.*)',
  '^(dev|stage|prod)\\.(.+)\\.(.+)\\.test$',
])('%s has a small bound on its backtracking steps', (pattern) => {
  expect(compileNativePattern(pattern, true).worstCaseSteps(64)).toBeLessThan(1e8)
})

it.each([
  '^(.|.)*x$',
  '(a+)+b',
  '(a*)*b',
  '^(a|aa)+b',
  '(a?|b?){40}x',
  '.*.*.*.*.*.*.*.*x',
  '^(\\w+\\d*)*x',
  '(?=(a+)+b)',
  '^(A|a)*x',
])('%s is not evaluated on a long subject, and is reported as possibly hitting the match limit', (pattern) => {
  expect(isValidPcre(pattern)).toBe(true)
  expect(compilePattern(pattern, true)?.test('a'.repeat(60))).toBe(false)
  expect(mayHitMatchLimit(pattern, 'a'.repeat(60))).toBe(true)
})

it('a pattern with a large polynomial bound is matched in linear time, with its groups', () => {
  const match = compilePattern('^/(?<first>.*)/(.*)/(.*)/(.*)/x$', false)?.exec(`/a/b/c/${'d'.repeat(100)}/x`)
  expect([match?.groups?.['first'], match?.[3]]).toEqual(['a', 'c'])
})
