// Each reader refuses input beyond its limits with the cause, and reads large input within them.
// test/cli-limits.kernel.ts holds the refusals to a cap on memory and time.

import { createResolver, queryDns } from '@kubewire/dns-core'
import { checkObject } from '@kubewire/kube-model/internal/api'
import { parseConfig } from '@kubewire/nginx-gen'
import { expect, it } from 'vitest'

const lines = (count, line) => Array.from({ length: count }, (_, at) => `${line(at)}\n`).join('')
const hosts = (count) => `hosts {\n${lines(count, (at) => `192.0.2.7 h${at}.test`)}}\n`
const snippets = (count) =>
  `${lines(count, (at) => `(s${at}) {\nimport s${at + 1}\n}`)}(s${count}) {\n${hosts(1)}}\n. {\nimport s0\n}`
const zone = (text, more) => ({
  corefile: 'test {\nfile db\n}',
  files: { db: `@ 60 SOA a b 1 2 3 4 5\n${text}`, ...more },
})
const includes = Object.fromEntries(
  [0, 1, 2, 3, 4].map((at) => [`i${at}`, at < 4 ? `$INCLUDE i${at + 1}\n`.repeat(50) : '']),
)

it.each([
  [
    'an imported hosts block of 70,000 lines',
    { corefile: '. {\nimport list\n}', files: { list: hosts(70_000) } },
    'h69999.test',
  ],
  ['a chain of 9,000 snippets', { corefile: snippets(9000) }, 'h0.test'],
  ['$GENERATE from 2^53', zone('$GENERATE 9007199254740992-9007199254740993 h$ A 192.0.2.7'), 'h9007199254740993.test'],
])('reads %s', async (_, options, name) => {
  expect((await queryDns({ ...options, name })).answer).toEqual([expect.stringContaining('192.0.2.7')])
})

it.each([
  ['snippet import depth', { corefile: snippets(11_000) }],
  ['levels deep', { corefile: `. {\n${'a {\n'.repeat(20_000)}` }],
  ['5000000 records', zone(lines(100, (at) => `$GENERATE 1-65000 h${at}-$ A 192.0.2.7`))],
  ['uses of $INCLUDE', zone('$INCLUDE i0', includes)],
])('refuses a Corefile or zone with "%s"', (message, options) => {
  expect(() => createResolver([], options)).toThrow(message)
})

it.each([
  [1250, []],
  [1251, ['blocks are nested more than 1250 levels deep']],
])('an nginx.conf that is %i blocks deep', (depth, messages) => {
  expect(parseConfig('a {'.repeat(depth) + '}'.repeat(depth)).problems.map(({ message }) => message)).toEqual(messages)
})

it.each([
  [{ port: 80, endPort: 65_535 }, 0],
  [{ port: 80, endPort: 80 }, 0],
  [{ port: 80, endPort: 2_000_000_000 }, 1],
  [{ port: 80, endPort: 79 }, 1],
  [{ port: 'http', endPort: 90 }, 1],
  [{ port: 0 }, 1],
])('the ports %j of a NetworkPolicy have %i faults', (port, count) => {
  expect(checkObject({ kind: 'NetworkPolicy', spec: { egress: [{ ports: [port] }] } })).toHaveLength(count)
})
