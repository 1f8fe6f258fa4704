// Tests the server's own logic: exceptions, the choice of the server block, and views.

import { describe, expect, it } from 'vitest'
import type { Plugin } from '../chain/plugin.ts'
import type { AnyPluginDefinition } from '../chain/plugin-definition.ts'
import type { MetricsPort } from '../chain/ports.ts'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'
import { createDnsServer } from './dns-server.ts'
import { plainPorts } from './plain-ports.ts'

/** Starts a server with one block for `.`, which has `plugin` and empty plugins with the names in `others`. */
function serverOf(plugin: Plugin, others: readonly string[], seen: string[]) {
  const definition = (name: string, created: Plugin): AnyPluginDefinition => ({
    name,
    summary: '',
    syntax: '',
    args: { min: 0, max: 0 },
    properties: {},
    configure: () => null,
    create: () => created,
  })
  const key = { scheme: 'dns', zone: '.', port: 53 } as const
  const facts = { zones: ['.'], keys: [key], directives: [], root: '', defaultPort: 53 }
  const plugins = [...others.map((name) => definition(name, {})), definition('faulty', plugin)]
  const plan = { facts, plugins: plugins.map((one) => ({ definition: one, config: null })), bind: [], source: [] }
  const metrics: MetricsPort = {
    ...plainPorts().metrics,
    add: (name) => void seen.push(name),
  }
  return createDnsServer([plan], { ...plainPorts(), metrics, log: (level, text) => void seen.push(`${level} ${text}`) })
}

describe('an exception in a plugin', () => {
  const faulty: readonly (readonly [name: string, plugin: Plugin])[] = [
    [
      'at once',
      {
        handle: () => {
          throw new Error('boom')
        },
      },
    ],
    ['later', { handle: () => Promise.reject(new Error('boom')) }],
  ]

  it.each(faulty)(
    'thrown %s: gives SERVFAIL, is counted as a panic, and does not stop the server',
    async (_name, plugin) => {
      const seen: string[] = []
      const server = serverOf(plugin, [], seen)
      expect(await queryServer(server, 'a.example. A')).toBe('SERVFAIL')
      expect(await queryServer(server, 'b.example. A')).toBe('SERVFAIL')
      // The second failure within a second is counted but not logged.
      expect(seen).toEqual([
        'coredns_panics_total',
        'error Recovered from panic in server: "dns://:53" boom',
        'coredns_panics_total',
      ])
    },
  )

  it.each(faulty)('thrown %s: is rethrown if the block has the debug plugin', async (_name, plugin) => {
    const server = serverOf(plugin, ['debug'], [])
    await expect(async () => await queryServer(server, 'a.example. A')).rejects.toThrow('boom')
  })
})

describe('the server block for a query', () => {
  const server = testServer(`
org:53 {
  hosts /none {
    192.0.2.1 a.b.org
  }
}
b.org:53 {
  view six {
    expr incidr(client_ip(), '2001:db8::/32')
  }
  hosts /none {
    192.0.2.6 a.b.org
  }
}
b.org:53 {
  hosts /none {
    192.0.2.2 a.b.org
  }
}`)
  // The first listener has all three blocks.
  it.each([
    ['is the one with the longest matching zone', 'a.b.org. A', {}, 'NOERROR aa | a.b.org. 3600 A 192.0.2.2'],
    [
      'is the first whose view admits the query',
      'a.b.org. A',
      { client: { address: '2001:db8::1', port: 53000 } },
      'NOERROR aa | a.b.org. 3600 A 192.0.2.6',
    ],
    ['is that of the parent zone for DS', 'a.b.org. DS', {}, 'NOERROR aa'],
    ['does not exist for a name outside all zones, which gets REFUSED', 'example.net. A', {}, 'REFUSED'],
  ] as const)('%s', async (_name, question, extra, expected) => {
    expect(await queryServer(server, question, extra)).toBe(expected)
  })
})

describe('with two server blocks for the root zone', () => {
  const server = testServer(`.:53 {
  view everybody {
    expr true
  }
  template ANY ANY {
    rcode NOTAUTH
  }
}
.:53 {
  template ANY ANY {
    rcode REFUSED
  }
}`)

  it.each([
    ['a DS query for the root goes to the last block', '. DS', 'REFUSED aa'],
    ['an NS query for the root goes to the first block', '. NS', 'NOTAUTH aa'],
    ['a DS query for a name below the root goes to the first block', 'a.example. DS', 'NOTAUTH aa'],
  ])('%s', async (_name, question, expected) => {
    expect(await queryServer(server, question)).toContain(expected)
  })
})

it.each([
  [
    'is sent to a client with EDNS',
    { edns: { udpSize: 512, version: 0, dnssecOk: false, options: [] } },
    'BADCOOKIE aa',
  ],
  ['is not sent to a client without EDNS', {}, 'no reply'],
])('a response code above 15 %s', async (_name, extra, reply) => {
  const server = testServer('.:53 {\ntemplate ANY ANY {\n rcode BADCOOKIE\n}\n}')
  expect(await queryServer(server, 'a.example. A', extra)).toBe(reply)
})

it('reports each internal lookup to askedItself, with its zone and the plugin that answered', async () => {
  const told: string[] = []
  const server = testServer(
    '.:53 {\ntemplate IN A a.example {\n answer "{{ .Name }} 60 IN CNAME b.example."\n}\nhosts /dev/null {\n 192.0.2.1 b.example\n}\n}',
    { ports: { askedItself: ({ name }, { zone }, { plugin }) => void told.push(`${name} ${zone} ${plugin}`) } },
  )
  await queryServer(server, 'a.example. A')
  expect(told).toEqual(['b.example. . hosts'])
})
