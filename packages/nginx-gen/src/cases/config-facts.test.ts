import { describe, expect, it } from 'vitest'
import { checkConfigFacts } from './config-facts.ts'
import type { ConfigSpec } from './ingress-case.ts'

const text = `http {
  proxy_read_timeout 60s;
  proxy_set_header A "x y";
  server { server_name a.example; location = "/cart" { proxy_pass http://u; proxy_set_header B c; } }
  server { server_name b.example c.example; }
}
`

const complaints = (spec: ConfigSpec): readonly string[] =>
  checkConfigFacts(text, spec, false).flatMap(({ complaint }) => complaint ?? [])

describe('checkConfigFacts', () => {
  const cart = { server: 'a.example', location: '= /cart' }
  const rows: readonly (readonly [fact: string, right: ConfigSpec, wrong: ConfigSpec])[] = [
    [
      'contains matches a whole line, without its quotes',
      { contains: ['proxy_set_header A x y'] },
      { contains: ['proxy_set_header A'] },
    ],
    [
      'contains matches a line against a /regex/',
      { contains: ['/^proxy_read_timeout \\d+s$/'] },
      { contains: ['/^proxy_send/'] },
    ],
    [
      'contains matches the opening line of a block',
      { contains: ['location = /cart'] },
      { contains: ['location /cart'] },
    ],
    ['absent fails if the line exists', { absent: ['gzip on'] }, { absent: ['proxy_read_timeout 60s'] }],
    [
      'absentDirectives fails if a directive of that name exists',
      { absentDirectives: ['alias'] },
      { absentDirectives: ['proxy_pass'] },
    ],
    [
      'absentDirectives does not match a prefix of a directive name',
      { absentDirectives: ['proxy'] },
      { absentDirectives: ['proxy_pass http://u'] },
    ],
    [
      'blocks finds a line in the named location',
      { blocks: [{ ...cart, contains: ['proxy_pass http://u'] }] },
      { blocks: [{ ...cart, contains: ['proxy_pass http://v'] }] },
    ],
    [
      'blocks accepts an inherited directive, unless the location overrides it',
      { blocks: [{ ...cart, contains: ['proxy_read_timeout 60s'] }] },
      { blocks: [{ ...cart, contains: ['proxy_set_header A x y'] }] },
    ],
    [
      'blocks finds a server by its first name only',
      { blocks: [{ server: 'b.example' }] },
      { blocks: [{ server: 'c.example', contains: ['x'] }] },
    ],
    [
      'serverOrder fails if the servers are in another order',
      { serverOrder: ['a.example', 'b.example'] },
      { serverOrder: ['b.example', 'a.example'] },
    ],
    ['maxBytes fails if the text is larger', { maxBytes: 1000 }, { maxBytes: 10 }],
  ]
  it.each(rows)('%s', (_, right, wrong) => {
    expect(complaints(right)).toEqual([])
    expect(complaints(wrong)).not.toEqual([])
  })

  it('fails for a configuration that does not parse', () => {
    expect(checkConfigFacts('http {', {}, false).some(({ complaint }) => complaint !== undefined)).toBe(true)
  })
})
