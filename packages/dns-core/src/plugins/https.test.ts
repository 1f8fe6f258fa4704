// Directives that CoreDNS 1.15.0 accepts, and its messages for those that it rejects.

import { describe, expect, it } from 'vitest'
import { problemsOf } from '../fixtures/ask-corefile.ts'

const at = (line: number, text: string): string[] => [`plugin/https: Corefile:${line} - Error during parsing: ${text}`]

describe('https', () => {
  it.each([
    ['accepts the directive without a block', 'https', []],
    ['accepts max_connections 5', 'https {\nmax_connections 5\n}', []],
    ['accepts max_connections 0', 'https {\nmax_connections 0\n}', []],
    ['rejects an argument', 'https x', at(2, "Wrong argument count or unexpected line ending after 'x'")],
    [
      'rejects a non-numeric max_connections',
      'https {\nmax_connections x\n}',
      at(3, `invalid max_connections value 'x': strconv.Atoi: parsing "x": invalid syntax`),
    ],
    [
      'rejects a negative max_connections',
      'https {\nmax_connections -1\n}',
      at(3, 'max_connections must be a non-negative integer: -1'),
    ],
    [
      'rejects a second max_connections',
      'https {\nmax_connections 5\nmax_connections 6\n}',
      at(4, 'max_connections already defined for this server block'),
    ],
    ['rejects an unknown property', 'https {\nfoo\n}', at(3, "unknown property 'foo'")],
  ])('%s', (_name, lines, problems) => {
    expect(problemsOf(`https://.:8443 {\n${lines}\n}`)).toEqual(problems)
  })
})
