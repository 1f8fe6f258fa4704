// Answers of k8s_gateway 1.8.2, recorded with dig from its plugin in CoreDNS 1.15.0. It read these objects from
// mini-apiserver, which denied EndpointSlices, and it was ready. A mock that served `publicNames` was its upstream and
// system resolver.
//
// Each row has the query, the recorded answer, and Kubewire's answer where docs/dns-ingress-hostnames.md lists a
// difference.

import { describe, expect, it } from 'vitest'
import { pluginKit as dns } from '../../extension/plugin-kit.ts'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { rcode } from '../../message/record-types.ts'

const object = (name, spec, ingress) => ({
  metadata: { name, namespace: 'shop' },
  spec,
  status: { loadBalancer: { ingress } },
})
const ingress = (host, ...status) => object(host.replace('*', 'any'), { rules: [{ host }] }, status)
const service = (name, ...status) => object(name, { type: 'LoadBalancer' }, status)
const allowed = {
  Ingress: [
    ingress('web.one.test', { ip: '192.0.2.1' }),
    ingress('web.two.test', { ip: '192.0.2.2' }),
    ingress('cloud.one.test', { hostname: 'lb.cloud.test' }),
    ingress('pair.one.test', { hostname: 'lb.cloud.test' }, { hostname: 'second.cloud.test' }),
    ingress('self.one.test', { hostname: 'self.one.test' }),
    ingress('*.wild.one.test', { hostname: 'lb.wild.one.test' }),
    ingress('via.one.test', { hostname: 'public.one.test' }),
    ingress('both.one.test', { ip: '192.0.2.3', hostname: 'lb.cloud.test' }),
    ingress('desktop.one.test', { hostname: 'localhost' }),
    ingress('gone.one.test', { hostname: 'gone.cloud.test' }),
    ingress('stale.one.test', { ip: '192.0.2.4', hostname: 'gone.cloud.test' }),
  ],
  Service: [service('dns', { hostname: 'lb.cloud.test' }), service('db', { ip: '192.0.2.5' })],
}
const publicNames = {
  'lb.cloud.test.': ['198.51.100.1'],
  'second.cloud.test.': ['198.51.100.2', '2001:db8::2'],
  'self.one.test.': ['198.51.100.3'],
  'lb.wild.one.test.': ['198.51.100.4'],
  'public.one.test.': ['198.51.100.5'],
}

const ports = {
  watchObjects({ kind, trim }, sink) {
    for (const one of allowed[kind] ?? []) sink.apply(`shop/${one.metadata.name}`, trim.apply({ kind, ...one }))
    if (kind in allowed) sink.markSynced()
    return { close() {} }
  },
  resolveHost: async (name) => publicNames[name] ?? [],
  async exchange(_upstream, question) {
    const records = publicNames[question.name]?.map((address) => dns.addressRecord(question.name, 300, address))
    const { reply } = dns.reply(
      records ? { answer: records.filter(({ type }) => type === question.type) } : { rcode: rcode.NXDOMAIN },
    )
    return { kind: 'reply', question, reply: { ...reply, authoritative: false, recursionAvailable: true } }
  },
}

const gateway = (zones, line = '') => `k8s_gateway ${zones} {\napex dns.shop\n${line}\n}\n`
const forward = 'forward . 127.0.0.2'
const soa = 'one.test. 60 SOA dns.shop.one.test. hostmaster.dns.shop.one.test. 12345 7200 1800 86400 60'

// biome-ignore format: a table
const found = [
  ['web.one.test. A', 'NOERROR aa | web.one.test. 60 A 192.0.2.1'],
  ['db.shop.one.test. A', 'NOERROR aa | db.shop.one.test. 60 A 192.0.2.5'],
  ['cloud.one.test. A', 'NOERROR aa | cloud.one.test. 60 A 198.51.100.1'],
  ['cloud.one.test. AAAA', `NOERROR aa | authority: ${soa}`],
  ['pair.one.test. A', 'NOERROR aa | pair.one.test. 60 A 198.51.100.1 | pair.one.test. 60 A 198.51.100.2'],
  ['pair.one.test. AAAA', 'NOERROR aa | pair.one.test. 60 AAAA 2001:db8::2'],
  ['self.one.test. A', 'NOERROR aa | self.one.test. 60 A 198.51.100.3'],
  ['a.wild.one.test. A', 'NOERROR aa | a.wild.one.test. 60 A 198.51.100.4'],
  ['via.one.test. A', 'NOERROR aa | via.one.test. 60 A 198.51.100.5'],
  ['both.one.test. A', 'NOERROR aa | both.one.test. 60 A 198.51.100.1'],
  ['desktop.one.test. A', 'NOERROR aa | desktop.one.test. 60 A 127.0.0.1'],
  ['desktop.one.test. AAAA', 'NOERROR aa | desktop.one.test. 60 AAAA ::1'],
  ['dns.shop.one.test. A', 'NOERROR aa | dns.shop.one.test. 60 A 198.51.100.1'],
  ['dns.shop.one.test. AAAA', `NOERROR aa | authority: ${soa}`],
]
// biome-ignore format: a table
const withoutFallthrough = [
  ...found,
  ['gone.one.test. A', `NXDOMAIN aa | authority: ${soa}`, 'NOERROR aa | gone.one.test. 60 CNAME gone.cloud.test.'],
  ['stale.one.test. A', `NXDOMAIN aa | authority: ${soa}`, 'NOERROR aa | stale.one.test. 60 A 192.0.2.4'],
  ['public.one.test. A', `NXDOMAIN aa | authority: ${soa}`],
  ['one.test. NS', 'NOERROR aa | one.test. 60 NS dns.shop.one.test. | additional: dns.shop.one.test. 60 A 198.51.100.1'],
  ['one.test. SOA', `NOERROR aa | ${soa}`],
]

// biome-ignore format: a table
describe.each([
  ['no upstream', gateway('one.test'), withoutFallthrough],
  ['forward', gateway('one.test') + forward, withoutFallthrough],
  ['fallthrough', gateway('one.test', 'fallthrough') + forward, [
    ...found,
    ['gone.one.test. A', 'NXDOMAIN ra', 'NOERROR aa | gone.one.test. 60 CNAME gone.cloud.test.'],
    ['stale.one.test. A', 'NXDOMAIN ra', 'NOERROR aa | stale.one.test. 60 A 192.0.2.4'],
    ['public.one.test. A', 'NOERROR ra | public.one.test. 300 A 198.51.100.5'],
    ['one.test. NS', 'NXDOMAIN ra'],
    ['one.test. SOA', 'NXDOMAIN ra'],
  ]],
  ['two zones', gateway('one.test two.test'), [
    ['web.one.test. A', 'NOERROR aa | web.one.test. 60 A 192.0.2.1'],
    ['web.two.test. A', 'NOERROR aa | web.two.test. 60 A 192.0.2.2'],
  ]],
  ['two directives', gateway('one.test') + gateway('two.test'), [
    ['web.one.test. A', 'SERVFAIL', 'NOERROR aa | web.one.test. 60 A 192.0.2.1'],
    ['web.two.test. A', 'NOERROR aa | web.two.test. 60 A 192.0.2.2'],
  ]],
  ['a property in the first of two directives', gateway('one.test', 'ttl 5') + gateway('two.test'), [
    ['web.one.test. A', 'SERVFAIL', 'NOERROR aa | web.one.test. 5 A 192.0.2.1'],
    ['web.two.test. A', 'NOERROR aa | web.two.test. 5 A 192.0.2.2', 'NOERROR aa | web.two.test. 60 A 192.0.2.2'],
  ]],
])('with %s', (_name, lines, rows) => {
  const start = () => testServer(`. {\nready\n${lines}\n}`, { ports })

  it('is ready with Ingresses and Services alone', () => expect(start().notReady()).toEqual([]))

  it.each(rows)('answers %s', async (query, recorded, ours = recorded) => {
    expect(await queryServer(start(), query)).toBe(ours)
  })
})
