import { describe, expect, it } from 'vitest'
import { parseConfig } from './parse.ts'
import { type PlainNode, plainTree } from './plain.ts'

const plain = (text: string): readonly PlainNode[] => plainTree(parseConfig(text).value)

describe('parsing valid nginx text', () => {
  const rows: readonly (readonly [what: string, text: string, tree: readonly PlainNode[]])[] = [
    ['removes single and double quotes', `a "b c" 'd e';`, [{ name: 'a', args: ['b c', 'd e'] }]],
    ['accepts a quoted string that spans lines', 'a "b\nc";', [{ name: 'a', args: ['b\nc'] }]],
    ['unescapes only quotes, backslash, t, r and n', String.raw`a "\"\\\t\d";`, [{ name: 'a', args: ['"\\\t\\d'] }]],
    ['keeps a quote inside an unquoted argument', 'a b"c;', [{ name: 'a', args: ['b"c'] }]],
    ['keeps a # inside an argument', 'a b#c;', [{ name: 'a', args: ['b#c'] }]],
    ['treats a # at the start of an argument as a comment', 'a b #c;\n d;', [{ name: 'a', args: ['b', 'd'] }]],
    ['keeps the braces of a variable in the argument', 'a ${b}c;', [{ name: 'a', args: ['${b}c'] }]],
    [
      'ends an unquoted argument at an opening brace',
      'a b{c;}',
      [{ name: 'a', args: ['b'], children: [{ name: 'c', args: [] }] }],
    ],
    [
      'removes the parentheses of an if condition',
      'if ($a = b) {}',
      [{ name: 'if', args: ['$a', '=', 'b'], children: [] }],
    ],
    [
      'keeps a parenthesis inside the quoted pattern of a condition',
      'if ( $a ~ "b)" ) {}',
      [{ name: 'if', args: ['$a', '~', 'b)'], children: [] }],
    ],
    [
      'ignores braces in the strings and comments of Lua code',
      'content_by_lua_block { x = "}" -- }\n y = { [[}]] } }',
      [{ name: 'content_by_lua_block', args: [], code: 'x = "}" -- }\ny = { [[}]] }' }],
    ],
  ]
  it.each(rows)('%s', (_, text, tree) => {
    expect(plain(text)).toEqual(tree)
    expect(parseConfig(text).problems).toEqual([])
  })
})

describe('parsing invalid nginx text', () => {
  const rows: readonly (readonly [what: string, text: string, message: string, line: number, column: number])[] = [
    ['a missing semicolon at the end of the file', 'a b', 'expected ";" or "}", found the end of the file', 1, 1],
    ['an unclosed block', 'a {\n b;\n', 'expected "}" that closes a, found the end of the file', 1, 1],
    ['an unclosed string', 'a;\nb "c', 'expected the closing quote, found the end of the file', 2, 3],
    ['an extra closing brace', 'a;\n}', 'unexpected "}"', 2, 1],
    ['text directly after a closing quote', 'a "b"c;', 'unexpected "c" after a quoted word', 1, 3],
    ['a semicolon without a directive', ';', 'unexpected ";"', 1, 1],
  ]
  it.each(rows)('reports %s with its line and column', (_, text, message, line, column) => {
    const { problems } = parseConfig(text, 'x.conf')
    expect(problems.map((p) => p.message)).toContain(message)
    const found = problems.find((p) => p.message === message)
    expect(found?.position).toEqual({ file: 'x.conf', line, column })
  })
})

it.each(['\f', '\v', '\u00a0', '\u2028'])(
  'treats %j as part of a token, not as whitespace, as nginx does',
  (character) => {
    const { value, problems } = parseConfig(`a${character}b ${character};`)
    expect([value, problems]).toMatchObject([[{ kind: 'directive', name: `a${character}b` }], []])
  },
)
