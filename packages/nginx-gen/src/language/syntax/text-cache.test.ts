import { expect, it } from 'vitest'
import { compileNativePattern } from '../values/native-pattern.ts'
import { snippetDirectives } from './snippet.ts'
import { withTemporaryCaches } from './text-cache.ts'

it.each([
  ['snippet', (name) => snippetDirectives(`set $a ${name};`)],
  ['regex', (name) => compileNativePattern(`^${name}$`, false)],
])('a check keeps a cached %s, and forgets a new one', (_, parse) => {
  const served = parse('served')
  const [inside, first, second] = withTemporaryCaches(() => [parse('served'), parse('new'), parse('new')])
  expect([inside, parse('served')].map((value) => value === served)).toEqual([true, true])
  expect([second, parse('new')].map((value) => value === first)).toEqual([true, false])
})
