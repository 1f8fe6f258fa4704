import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, namespace, service } from '@kubewire/kube-model/testing'
import { decode, encode } from 'dns-packet'
import { describe, expect, it } from 'vitest'
import { createResolver, definePlugin, pluginKit as dns, plainPorts, queryDns, queryOf, rrType } from '../index.ts'
import { startOfflineServer } from './offline-server.ts'

const tea = service('shop/tea', {
  clusterIP: '10.96.4.4',
  clusterIPs: ['10.96.4.4'],
  ports: [{ name: 'http', port: 80 }],
})
const headless = service('shop/tea', { clusterIP: 'None', clusterIPs: ['None'] })
const name = 'tea.shop.svc.cluster.local'
const query = (type, name) => Object.freeze({ id: 7, questions: [{ type, name }] })

it.each([
  ['A', name, 'NOERROR', ['10.96.4.4']],
  ['SRV', `_http._tcp.${name}.`, 'NOERROR', [{ priority: 0, weight: 100, port: 80, target: name }]],
  ['PTR', '4.4.96.10.in-addr.arpa', 'NOERROR', [name]],
  ['A', `no-${name}`, 'NXDOMAIN', []],
  ['A', 'example.org', 'REFUSED', []],
])('answers %s %s with a packet that dns-packet encodes', async (type, asked, rcode, data) => {
  const response = decode(encode(await createResolver(tea).answer(query(type, asked))))
  expect(response).toMatchObject({ id: 7, type: 'response', rcode, answers: data.map((data) => ({ data })) })
})

it('ignores a response, and rejects a query without a question and raw bytes', async () => {
  const { answer } = createResolver([])
  expect(await answer({ ...query('A', name), type: 'response' })).toBeUndefined()
  expect(await answer({})).toMatchObject({ rcode: 'FORMERR' })
  await expect(answer(encode({}))).rejects.toThrow('decode()')
})

it('truncates for UDP to what dns-packet can encode in 512 bytes', async () => {
  const { answer } = createResolver([
    headless,
    endpointSlice(
      'shop/tea',
      Array.from({ length: 20 }, (_, at) => `10.244.0.${at}`),
    ),
  ])
  expect((await answer(query('A', name))).answers).toHaveLength(20)
  const bytes = encode(await answer(query('A', name), { transport: 'udp' }))
  expect([bytes.length, decode(bytes).flag_tc, decode(bytes).answers.length]).toEqual([506, true, 11])
})

it('names what gets no records', async () => {
  const kindless = { metadata: tea.metadata }
  expect(createResolver(tea).problems).toEqual([])
  expect(createResolver(headless).problems).toMatchObject([{ code: 'DNS_SERVICE_NO_RECORDS' }])
  expect(createResolver({ ...tea, spec: {} }).problems).toMatchObject([{ path: 'spec.clusterIP' }])
  expect(plainPorts({ snapshot: snapshotOf([tea, kindless]) }).problems).toMatchObject([
    { path: 'kind' },
    { path: 'metadata.namespace' },
  ])
  expect((await queryDns({ corefile: '. {\nwhoami\n}', name, manifests: [kindless] })).problems).toMatchObject([
    { path: 'kind' },
  ])
})

it('createDnsServer takes a name without its final dot, and a port without a protocol', async () => {
  const ports = plainPorts({ snapshot: snapshotOf([tea, namespace('shop')]) })
  const [reply] = await startOfflineServer('. {\nkubernetes cluster.local\n}', ports).ask(
    queryOf(`_http._tcp.${name}`, rrType.SRV),
  )
  expect(reply.answer).toHaveLength(1)
})

describe('a plugin', () => {
  const own = (handle, more) => ({
    corefile: '. {\nown\n}',
    plugins: [definePlugin({ name: 'own', create: () => ({ handle }), ...more })],
  })
  const record = (type, data) => ({ name: 'a.test', type, ttl: 30, data })
  const address = record('A', '192.0.2.7')

  it.each([
    address,
    record('AAAA', '2001:DB8:0::1'),
    record('CNAME', 'b.test.'),
    record('TXT', 'grüße'),
    record('TXT', ['a', Buffer.from('b')]),
    record('MX', { preference: 10, exchange: 'mail.test' }),
    record('SRV', { port: 80, target: 'b.test' }),
    record('SOA', { mname: 'ns.test', rname: 'admin.test', serial: 1 }),
    record('CAA', { tag: 'issue', value: 'ca.test' }),
    record('SSHFP', { algorithm: 1, hash: 1, fingerprint: 'ab'.repeat(20) }),
    record('NSEC', { nextDomain: 'b.test', rrtypes: ['MX', 'A'] }),
    record('UNKNOWN_65', Buffer.from([0, 1, 0])),
  ])('may return the $type record of dns-packet', async (given) => {
    const response = await createResolver(
      [],
      own(() => dns.reply({ answers: [given], additionals: [given] })),
    ).answer(query(given.type, 'a.test'))
    const { answers } = decode(encode({ answers: [given] }))
    expect([response.answers, response.additionals]).toEqual([answers, answers])
  })

  it('keeps working with a stray key that holds no records', async () => {
    const { answer } = await queryDns({ name, ...own(() => dns.reply({ answer: [address], ttl: 5 })) })
    expect(answer).toEqual(['a.test. 30 IN A 192.0.2.7'])
  })

  it.each([
    ['a bare list', [address]],
    ['a bare record', address],
    ['a bare code', 3],
    ['a misspelled section', { rcode: 0, records: [address] }],
    ['a misspelled code', { code: 3 }],
    ['a section that is no list', { answers: address }],
    ['a name as MX data', { answer: [dns.nameRecord('a.test', rrType.MX, 30, 'mail.test')] }],
    ['a name as SRV data', { answer: [dns.nameRecord('a.test', rrType.SRV, 30, 'mail.test')] }],
    ...[
      record('A', 'a.test'),
      record('AAAA', '192.0.2.7'),
      record('MX', { priority: 10, exchange: 'mail.test' }),
      record('SRV', { port: 70_000, target: 'b.test' }),
      record('TXT', 'x'.repeat(300)),
      record('NOPE', Buffer.from([1])),
      { ...address, ttlSeconds: 5 },
    ].map((bad) => [`an invalid ${bad.type} record`, { answers: [bad] }]),
  ])('gets an error for %s', async (_, parts) => {
    const options = own(() => dns.reply(parts))
    expect(await createResolver([], options).answer(query('A', name))).toMatchObject({ rcode: 'SERVFAIL' })
    await expect(queryDns({ name, ...options })).rejects.toThrow('plugin/own: expected')
  })

  it('is warned of an unknown key in watch', () => {
    const lines = []
    createResolver([], {
      ...own(() => dns.next, { watch: [{ kind: 'Pod', namespaces: ['a'] }] }),
      log: (...line) => lines.push(line),
    })
    expect(lines).toEqual([['warning', expect.stringContaining('namespaces')]])
  })

  it('must be made with definePlugin', () => {
    expect(() => createResolver([], { plugins: [{ name: 'own', summary: '' }] })).toThrow('definePlugin')
  })
})
