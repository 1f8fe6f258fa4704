import { describe, expect, it } from 'vitest'
import { checkConfig } from './check.ts'
import { block, directive, interpolated, literal, lua } from './node.ts'

const withOrigin = (node, origin) => ({ ...node, origin })

const inServer = (...children: Parameters<typeof block>[2]) => [block('http', [], [block('server', [], children)])]

describe('checkConfig', () => {
  const rows: readonly (readonly [
    what: string,
    tree: Parameters<typeof checkConfig>[0],
    message: string | undefined,
  ])[] = [
    ['accepts server_name in a server', inServer(directive('server_name', 'a.example')), undefined],
    ['rejects an unknown directive', inServer(directive('http3', 'on')), 'unknown directive "http3"'],
    [
      'rejects a directive in the wrong context',
      inServer(directive('worker_processes', 1)),
      'directive worker_processes is not allowed in server',
    ],
    ['rejects too few arguments', inServer(directive('set', '$a')), 'directive set does not take 1 arguments'],
    [
      'rejects a flag value other than on or off',
      inServer(directive('etag', 'yes')),
      'directive etag takes "on" or "off"',
    ],
    [
      'rejects a block directive without a block',
      inServer(directive('location', '/')),
      'directive location needs a block',
    ],
    [
      'rejects a $ without a variable name',
      inServer(directive('add_header', 'A', interpolated('$('))),
      'invalid variable name in "$("',
    ],
    ['accepts a $ in a literal argument', inServer(directive('add_header', 'A', literal('$('))), undefined],
    [
      'rejects an argument of 4096 bytes',
      inServer(directive('set', '$a', literal('x'.repeat(4096)))),
      'argument of set is longer than nginx reads (4 KiB)',
    ],
    [
      'accepts any key in a map',
      [block('http', [], [block('map', ['$a', '$b'], [directive('any key', 1)])])],
      undefined,
    ],
    [
      'accepts a server directive in an upstream',
      [block('http', [], [block('upstream', ['u'], [directive('server', '192.0.2.1')])])],
      undefined,
    ],
    [
      'rejects a Lua block in the wrong context',
      inServer(lua('init_by_lua_block', '')),
      'directive init_by_lua_block is not allowed in server',
    ],
  ]
  it.each(rows)('%s', (_, tree, message) => {
    expect(checkConfig(tree).map((p) => p.message)).toEqual(message === undefined ? [] : [message])
  })

  it('attributes a problem to the origin of the directive or of its enclosing block', () => {
    const object = { kind: 'Ingress', namespace: 'shop', name: 'tea' }
    const tree = inServer(withOrigin(directive('nonsense'), { object, path: 'metadata.annotations' }))
    expect(checkConfig(tree)[0]).toMatchObject({ object, path: 'metadata.annotations' })
    const inside = inServer(
      withOrigin(block('location', ['/'], [directive('nonsense')]), { object, path: 'spec.rules[0]' }),
    )
    expect(checkConfig(inside)[0]).toMatchObject({ object, path: 'spec.rules[0]' })
  })
})
