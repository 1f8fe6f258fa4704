// Every way to query the library treats a client's address as the daemon does, in whatever form a socket reports it.

import { decode, encode } from 'dns-packet'
import { describe, expect, it } from 'vitest'
import { createDnsServer, createResolver, explainQuery, plainPorts, queryDns, queryOf, rrType } from '../index.ts'
import { serverPlans } from '../plan/index.ts'
import { dnsOf } from '../testing/dns-of.ts'

const name = 'nas.example.org'
const question = (type) => ({ questions: [{ type, name }] })
const corefile = `. {
  acl {
    block net 10.244.0.0/24 fe80::/10
  }
  hosts {
    192.0.2.7 ${name}
  }
}`

const rcodeBy = {
  answer: async (address) => (await createResolver([], { corefile }).answer(question('A'), { address })).rcode,
  answerBytes: async (address) =>
    decode((await createResolver([], { corefile }).answerBytes(encode(question('A')), { address }))[0]).rcode,
  queryDns: async (client) => (await queryDns({ corefile, name, client })).rcode,
  dnsOf: async (client) => (await dnsOf([], { corefile }).ask(`${name}. A`, { client })).rcode,
  explainQuery: async (address) => {
    const plans = serverPlans(corefile, { fileName: 'Corefile', root: '', defaultPort: 53 })
    const [listener] = createDnsServer(plans.value, plainPorts()).listeners
    const { steps } = await explainQuery(listener, { ...queryOf(name, rrType.A), client: { address, port: 1 } })
    return steps.at(-1).result
  },
}

describe.each(Object.keys(rcodeBy))('acl through %s', (call) => {
  it.each([
    ['10.244.0.5', 'REFUSED'],
    ['::ffff:10.244.0.5', 'REFUSED'],
    ['::FFFF:10.244.0.5', 'REFUSED'],
    ['fe80::1%eth0', 'REFUSED'],
    ['10.244.0.5:53000', 'REFUSED'],
    ['::ffff:10.244.1.5', 'NOERROR'],
    ['2001:db8::ffff:1', 'NOERROR'],
    ['2001:db8::1%eth0', 'NOERROR'],
  ])('answers the client %s with %s', async (address, rcode) => {
    expect(await rcodeBy[call](address)).toBe(rcode)
  })
})

it('chooses the view of a mapped client', async () => {
  const inside = `. {\n view inside {\n expr incidr(client_ip(), '10.244.0.0/24')\n }\n hosts {\n 10.0.0.7 ${name}\n }\n}`
  const resolver = createResolver([], { corefile: `${inside}\n. {\n hosts {\n 192.0.2.7 ${name}\n }\n}` })
  const addressFor = async (address) => (await resolver.answer(question('A'), { address })).answers[0].data
  expect([await addressFor('::ffff:10.244.0.5'), await addressFor('::ffff:10.9.0.5')]).toEqual([
    '10.0.0.7',
    '192.0.2.7',
  ])
})

it('transfers a zone to a mapped secondary, and to no other client', async () => {
  const resolver = createResolver([], {
    corefile: `${name} {\n file zone\n transfer {\n to 10.244.0.5\n }\n}`,
    files: { zone: '@ 60 SOA ns admin 1 60 60 60 60\n@ 60 A 192.0.2.7\n' },
  })
  const rcodeFor = async (address) => (await resolver.answer(question('AXFR'), { address })).rcode
  expect([await rcodeFor('::ffff:10.244.0.5'), await rcodeFor('::ffff:10.244.0.6')]).toEqual(['NOERROR', 'REFUSED'])
})
