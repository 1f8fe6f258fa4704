import { expect, it } from 'vitest'
import { regexExample } from './regex-example.ts'

it.each([
  '/tea',
  '^/tea$',
  '/v[0-9]+/cups',
  '/v\\d+\\.json',
  '/\\w+/\\S',
  '/[^/]+/[^a-z0-9]',
  '/[A-Z][a-c][-_]',
  '/[\\]q]\\(\\)',
  '/[qz]',
  '/a?b*c+',
  '/[0-9]{4}-\\d{2,}-a{2,10}',
  '/a{12}',
  '/(ab){2}',
  '/(?:tea)/(?<size>big)',
  '/(?!admin)tea(?=/)/(?<!a)(?<=/)b',
  '/((a)b)c',
  '/{name}',
])('%s matches its example', (pattern) => {
  expect(regexExample(pattern)).toMatch(new RegExp(`^(?:${pattern})$`))
})

it.each([
  ['(?i)/tea', '/tea'],
  ['(?is)/tea', '/tea'],
  ['/(?is:tea)', '/tea'],
  ['/(?P<size>big)', '/big'],
])('the PCRE syntax of %s is no part of the text', (pattern, text) => {
  expect(regexExample(pattern)).toBe(text)
})

it('puts something into each group, and no dot, which a path would lose', () => {
  expect(regexExample('/(.*)/(.?)')).toMatch(/^\/\w\/\w$/)
})

it('takes each alternative in turn, and then starts again', () => {
  expect([0, 1, 2, 3].map((choice) => regexExample('/(tea|milk|cups)/a', choice))).toEqual([
    '/tea/a',
    '/milk/a',
    '/cups/a',
    '/tea/a',
  ])
})

it.each(['a{1000000}', '((a{64}){64}){64}'])('keeps the example of %s short', (pattern) => {
  expect(regexExample(pattern)).toMatch(/^a{1,256}$/)
})

it.each([
  ['', /^$/],
  ['{2}', /^$/],
  ['/(tea', /^\/tea$/],
  ['/[z-a]', /^\/\w$/],
  ['/\\s', /^\/$/],
])('does what it can with %j', (pattern, text) => {
  expect(regexExample(pattern)).toMatch(text)
})
