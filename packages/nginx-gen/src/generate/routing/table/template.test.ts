import { expect, it } from 'vitest'
import { fillTemplate, parseTemplate } from './template.ts'

const values: { readonly [name: string]: string } = { scheme: 'https', host: 'tea.example.org' }

const rows: readonly (readonly [fact: string, text: string, filled: string])[] = [
  ['leaves text without variables unchanged', '/start', '/start'],
  ['expands variables', '$scheme://$host/x', 'https://tea.example.org/x'],
  ['ends a variable name at its closing brace', '${host}port', 'tea.example.orgport'],
  ['expands an unknown variable to the empty string', 'a$nothing/b', 'a/b'],
  ['reads only one digit as a group number, as nginx does', '/$1/$10', '/one/one0'],
  ['expands a capture group in braces', '/${2}x', '/twox'],
  ['keeps a $ that is not followed by a name', 'a$-b', 'a$-b'],
]
it.each(rows)('%s', (_, text, filled) => {
  const groups = ['', 'one', 'two']
  expect(
    fillTemplate(
      parseTemplate(text),
      (name) => values[name] ?? '',
      (number) => groups[number] ?? '',
    ),
  ).toBe(filled)
})
