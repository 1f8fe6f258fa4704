// Runs the njs module in Node, against table files in a temporary directory.

import { hash } from 'node:crypto'
import fs from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { streamScript } from '@kubewire/nginx-gen/internal'
import { decode, encode } from 'dns-packet'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createStreamFiles } from './stream-files.ts'

function load(random) {
  const files = { ...fs, openSync: vi.fn(fs.openSync), closeSync: vi.fn(fs.closeSync) }
  const require = (name) => (name === 'fs' ? files : createRequire(import.meta.url)(name))
  const globals = { require, Buffer, Math: { floor: Math.floor, random: () => random } }
  return { files, ...runInNewContext(streamScript.replace('export default', 'exported ='), globals) }
}

const table = (...rows) =>
  rows
    .sort()
    .map((row) => `${row.padEnd(60)}\n`)
    .join('')
const route = (host, backend, upTo = 999_999_999) => `${hash('sha256', host).slice(0, 32)} ${upTo} ${backend}`

it.each([
  [443, 'DB.shop.test.', 0.1, '192.0.2.1:1'],
  [443, 'db.shop.test', 0.9, '192.0.2.3:1'],
  [443, 'a.b.shop.test', 0.1, '192.0.2.2:1'],
  [443, 'shop.test', 0.1, 'no-endpoints'],
  [443, 'empty.shop.test', 0.1, 'no-endpoints'],
  [5432, undefined, 0.1, '192.0.2.1:1'],
  [5433, undefined, 0.1, 'no-endpoints'],
])(
  'routes a session on port %i with SNI %s and random number %d to %s',
  (server_port, ssl_preread_server_name, draw, expected) => {
    const directory = fs.mkdtempSync(join(tmpdir(), 'kwtest-script-'))
    onTestFinished(() => fs.rmSync(directory, { recursive: true }))
    const tables = {
      one: table('192.0.2.1:1'),
      two: table('192.0.2.2:1', '192.0.2.3:1'),
      'tcp-443': table(
        route('db.shop.test', 'one', 499_999_999),
        route('db.shop.test', 'two'),
        route('*.shop.test', 'two'),
        route('empty.shop.test', ''),
      ),
      'tcp-5432': table(route('*', 'one')),
    }
    createStreamFiles(directory).writeTables(new Map(Object.entries(tables)))
    const { target, files } = load(draw)
    const variables = {
      stream_tables: join(directory, 'streams/tables'),
      protocol: 'TCP',
      server_port,
      ssl_preread_server_name,
    }
    expect(target({ variables, error() {} })).toBe(expected)
    expect(files.openSync).toHaveReturnedTimes(files.closeSync.mock.calls.length)
  },
)

it.each([
  ['A', ['192.0.2.1', '192.0.2.2']],
  ['AAAA', ['2001:db8::1']],
])('answers a DNS query of type %s with the addresses encoded in its name', (type, expected) => {
  const name = `c0000201.c0000202.20010db8${'1'.padStart(24, '0')}.addresses.invalid`
  const session = {
    on: (_, read) => read(encode({ id: 7, questions: [{ name, type }] })),
    rawVariables: {},
    done: vi.fn(),
  }
  load().readQuery(session)
  expect(decode(session.rawVariables.stream_dns_response)).toMatchObject({
    id: 7,
    answers: expected.map((data) => ({ data })),
  })
  expect(session.done).toHaveBeenCalledOnce()
})
