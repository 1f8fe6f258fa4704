// Small behaviours of CoreDNS that span several plugins.

import { namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, vi } from 'vitest'
import { problemsOf, queryServer, testServer } from '../fixtures/ask-corefile.ts'
import { queryOf } from '../message/query.ts'
import { emptyReply, extendedError } from '../message/reply.ts'
import { parseUpstream } from './forward/forward-config.ts'

it('skips a rewrite rule whose metadata label is empty', async () => {
  const rule = 'rewrite name regex ^(\\w+)\\.test\\.$ {1}.{kubernetes/client-namespace}.svc.cluster.local. metadata'
  const server = testServer(`. {\nmetadata\n${rule}\nkubernetes cluster.local {\npods verified\n}\nwhoami\n}`)
  expect(await queryServer(server, 'web.test.')).toContain('web.test. 0 A 192.0.2.1')
})

it('provides the name of a view as the metadata label view/name', async () => {
  const block = (lines, address) => `. {\n${lines}hosts {\n${address} a.test\n}\n}\n`
  const view = "metadata\nview blue {\nexpr metadata('view/name') == 'blue'\n}\n"
  expect(await queryServer(testServer(block(view, '192.0.2.1') + block('', '192.0.2.2')), 'a.test.')).toContain(
    '192.0.2.1',
  )
})

it.each([
  ['an ExternalName', 'out.shop.svc.cluster.local. A'],
  ['dns64', 'a.test. AAAA'],
])('keeps CD and RD in the lookups of %s', async (_name, question) => {
  const exchange = vi.fn(async (_upstream, query) => ({ kind: 'reply', reply: emptyReply, question: query }))
  const server = testServer('. {\ndns64 {\nallow_ipv4\n}\nkubernetes cluster.local\nforward . 192.0.2.53\n}', {
    objects: [namespace('shop'), service('shop/out', { type: 'ExternalName', externalName: 'a.test' })],
    ports: { exchange },
  })
  await queryServer(server, question, { checkingDisabled: true, recursionDesired: false })
  expect(exchange.mock.lastCall[1]).toMatchObject({ type: 1, checkingDisabled: true, recursionDesired: false })
})

it.each([
  ['cache', undefined],
  ['', 1],
])('relays EDNS options of an upstream only without a cache: %j', async (line, count) => {
  const exchange = async (_upstream, question) => ({
    kind: 'reply',
    reply: { ...emptyReply, ...extendedError(3) },
    question,
  })
  const server = testServer(`. {\n${line}\nforward . 192.0.2.53\n}`, { ports: { exchange } })
  expect((await server.listeners[0].answer(queryOf('a.test.', 1))).reply.ednsOptions?.length).toBe(count)
})

it('autopath uses the search path of the erratic plugin', async () => {
  const nxdomain = 'template ANY ANY a.example.org {\nrcode NXDOMAIN\n}'
  const server = testServer(`. {\nautopath @erratic\n${nxdomain}\nerratic {\ndrop 0\n}\n}`)
  expect(await queryServer(server, 'web.a.example.org.')).toContain('CNAME web.b.example.org.')
})

it.each([
  ['tls://[::1%dot.test]:8853', '::1', 8853],
  ['tls://192.0.2.1%dot.test:8853', '192.0.2.1', 8853],
  ['tls://192.0.2.1:8853%dot.test', '192.0.2.1', 8853],
  ['tls://[::1%dot.test]', '::1', 853],
])('parses the address, port and TLS server name of %s', (text, address, port) => {
  expect(parseUpstream(text)).toEqual({ transport: 'tls', address, port, serverName: 'dot.test' })
})

it.each([
  ['https {\nmax_streams 50\nmax_connections 2\n}', ''],
  ['https {\nmax_streams 4294967296\n}', 'max_streams must not exceed 4294967295'],
  ['tls cert key {\nkeylog keys.txt\n}', ''],
])('validates the https or tls directive %j', (lines, problem) => {
  expect(problemsOf(`. {\n${lines}\n}`)).toEqual(problem === '' ? [] : [expect.stringContaining(problem)])
})

it.each(['0.0.0.0', '::', '::0', '::ffff:0.0.0.0'])('binds all addresses of both families for %s', (address) => {
  expect(testServer(`. {\nbind ${address}\nwhoami\n}`).listeners[0].bind).toEqual([])
})

it('encodes the identifier of nsid as UTF-8', async () => {
  const edns = { udpSize: 1232, version: 0, dnssecOk: false, options: [{ code: 3, data: new Uint8Array() }] }
  const { reply } = await testServer('. {\nnsid é東\nwhoami\n}').listeners[0].answer(queryOf('a.test.', 1, { edns }))
  expect(reply.ednsOptions).toEqual([{ code: 3, data: Uint8Array.of(0xc3, 0xa9, 0xe6, 0x9d, 0xb1) }])
})

it('encodes the version of chaos as UTF-8', async () => {
  expect(await queryServer(testServer('. {\nchaos é東\n}'), 'version.bind. TXT CH')).toContain(
    String.raw`"\195\169\230\157\177"`,
  )
})

describe('faults of CoreDNS 1.15.0 that it has fixed since', () => {
  const objects = [
    namespace('shop'),
    service('shop/out', { type: 'ExternalName', externalName: 'nas.shop.svc.cluster.local' }),
  ]

  it.each([
    ['fallthrough', 'nas', /CNAME nas.*A 192\.0\.2\.7/s],
    ['fallthrough', 'other', /SOA/],
    ['fallthrough in-addr.arpa', 'nas', /SOA/],
  ])(
    'with %j, an ExternalName to a missing Service gets the record of a later plugin for %s: %s',
    async (line, name, reply) => {
      const zone = `$ORIGIN cluster.local.\n@ 60 SOA ns admin 1 60 60 60 60\n${name}.shop.svc 60 A 192.0.2.7\n`
      const server = testServer(`. {\nkubernetes cluster.local {\n${line}\n}\nfile /zone cluster.local\n}`, {
        objects,
        files: { '/zone': zone },
      })
      expect(await queryServer(server, 'out.shop.svc.cluster.local. A')).toMatch(reply)
    },
  )

  it.each(['ClUsTeR.local. NS', 'ns.dns.ClUsTeR.local. A'])('answers %s as in lower case', async (question) => {
    const server = testServer('. {\nkubernetes cluster.local\n}', { ports: { localAddresses: () => ['192.0.2.53'] } })
    const lowerCase = await queryServer(server, question.replace('ClUsTeR', 'cluster'))
    expect(lowerCase).not.toContain('SOA')
    expect((await queryServer(server, question)).toLowerCase()).toBe(lowerCase.toLowerCase())
  })

  it.each([
    [undefined, {}],
    [
      { dnssecOk: false, udpSize: 1232, version: 0, options: [] },
      { ednsOptions: [{ code: 15 }], saysDnssecOk: false },
    ],
  ])('acl blocks a query with the EDNS %j with the OPT record %j', async (edns, expected) => {
    const server = testServer('. {\nacl {\nblock\n}\n}')
    const { ednsOptions, saysDnssecOk } = (await server.listeners[0].answer(queryOf('a.test.', 1, { edns }))).reply
    expect({ ednsOptions: ednsOptions?.map(({ code }) => ({ code })), saysDnssecOk }).toEqual(expected)
  })

  it('applies the rules of all header blocks, in order', async () => {
    const server = testServer('. {\nheader {\nresponse set aa ra\n}\nheader {\nresponse clear aa\n}\nwhoami\n}')
    const { reply } = await server.listeners[0].answer(queryOf('a.test.', 1))
    expect(reply).toMatchObject({ authoritative: false, recursionAvailable: true })
  })

  it.each([
    ['FD00:0:0:0::5', 'fd00::5', true],
    ['::ffff:192.0.2.9', '192.0.2.9', true],
    ['FD00:0:0:0::5', 'fd00::6', false],
  ])('transfer to %s admits %s: %s', async (to, address, isAdmitted) => {
    const server = testServer(`. {\nkubernetes cluster.local\ntransfer {\nto ${to}\n}\n}`, { objects })
    const reply = await queryServer(server, 'cluster.local. AXFR', { transport: 'tcp', client: { address, port: 1 } })
    expect(reply.includes('REFUSED')).toBe(!isAdmitted)
  })
})
