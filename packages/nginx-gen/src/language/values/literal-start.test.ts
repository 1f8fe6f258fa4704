import { expect, it } from 'vitest'
import { regexLiteralPrefix, regexLiteralSuffix } from './literal-start.ts'

const rows: readonly (readonly [fact: string, pattern: string, start: string])[] = [
  ['the prefix of a plain path is the whole path in lower case', '/Tea/Cup', '/tea/cup'],
  ['the prefix ends before a group', '/tea(/|$)(.*)', '/tea'],
  ['the prefix excludes a character followed by ?', '/teas?', '/tea'],
  ['the prefix excludes a character followed by *', '/tea*/x', '/te'],
  ['the prefix ends before a dot', '/tea.cup', '/tea'],
  ['a top-level alternation has no prefix', '/tea|/milk', ''],
  ['a | inside a group or class does not remove the prefix', '/a[|](x|y)', '/a'],
  ['a pattern with inline options has no prefix', '(?x) / tea', ''],
  ['a pattern with a quoted run has no prefix', '/tea\\Q(\\E|/milk', ''],
]
it.each(rows)('%s', (_, pattern, start) => {
  expect(regexLiteralPrefix(pattern)).toBe(start)
})

it.each([
  ['^(a|b)-Shop\\.example$', '-shop.example'],
  ['^(?<name>.+)\\.example$', '.example'],
  ['\\x41b\\.example$', '.example'],
  ['\\.example', ''],
  ['\\.example\\$', ''],
  ['\\.examples?$', ''],
  ['a|\\.example$', ''],
  ['[](]|\\.example$', ''],
  ['(?x)a#\\.example$', ''],
  ['a(*ACCEPT)\\.example$', ''],
])('every match of %s ends with "%s"', (pattern, end) => {
  expect(regexLiteralSuffix(pattern)).toBe(end)
})
