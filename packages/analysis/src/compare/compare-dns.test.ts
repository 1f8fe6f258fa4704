import { rcode } from '@kubewire/dns-core'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { resolveCorefile } from '../cluster/corefile.ts'
import { createClusterDns, plainDnsListener } from '../cluster/dns-server.ts'
import { toInput } from '../input/to-input.ts'
import { compareDns } from './compare-dns.ts'
import { printComparison } from './print-comparison.ts'

const corefileOf = (options = 'pods insecure\nttl 30', before = '') => ({
  text: `.:53 {\n${before}\nkubernetes cluster.local in-addr.arpa ip6.arpa {\n${options}\nfallthrough in-addr.arpa ip6.arpa\n}\nforward . 192.0.2.53\n}`,
  fileName: 'Corefile',
})
const http = { name: 'http', port: 80 }
const cluster = {
  tea: service('shop/tea', { clusterIP: '10.96.4.4', ports: [http] }),
  db: service('data/db', { clusterIP: 'None', ports: [http] }),
  members: endpointSlice('data/db', ['10.244.1.11', '10.244.1.12']),
  mail: service('shop/mail', { type: 'ExternalName', externalName: 'mail.example.org' }),
}
const inputOf = (changes = {}) => toInput(Object.values({ ...cluster, ...changes }).filter(Boolean))

function serverOf(changes = {}, corefile = corefileOf()) {
  const listener = plainDnsListener(createClusterDns(inputOf(changes).snapshot, corefile).server)
  return async (query) => (await listener.answer(query)).reply
}

function compare(sendQuery, ports = {}) {
  const readInput = async () => ({ input: inputOf(), corefile: corefileOf() })
  return compareDns({ readInput, sendQuery, sleep: async () => {}, progress() {}, ...ports })
}

const editing =
  (edit, ask = serverOf()) =>
  async (query) =>
    edit(await ask(query), query)
const isTea = ({ name, type }) => name === 'tea.shop.svc.cluster.local.' && type === 1

it('finds no difference in the order of records, in TTLs that count down or in serials', async () => {
  const aged = (record) => ({ ...record, ttlSeconds: 3, data: { ...record.data, serial: 77 } })
  const result = await compare(
    editing((reply) => ({ ...reply, answer: reply.answer.map(aged).reverse(), authority: reply.authority.map(aged) })),
  )
  expect([result.counts.same > 20, result.different, result.notCompared]).toEqual([true, [], []])
})

it.each([
  [
    'another address',
    serverOf({ tea: service('shop/tea', { clusterIP: '10.96.4.5', ports: [http] }) }),
    'other records',
    'A tea.shop.',
  ],
  ['a missing Service', serverOf({ tea: undefined }), 'only Kubewire has records', 'A tea.shop.'],
  [
    'another port',
    serverOf({ tea: service('shop/tea', { clusterIP: '10.96.4.4', ports: [{ ...http, port: 81 }] }) }),
    'other records',
    'SRV _http._tcp.tea.',
  ],
  [
    'a second family',
    serverOf({
      tea: service('shop/tea', { clusterIPs: ['10.96.4.4', 'fd00::4'], clusterIP: '10.96.4.4', ports: [http] }),
    }),
    'only the server has records',
    'AAAA tea.',
  ],
  [
    'a missing endpoint',
    serverOf({ members: endpointSlice('data/db', ['10.244.1.11']) }),
    'other records',
    'A db.data.',
  ],
  [
    'another alias',
    serverOf({ mail: service('shop/mail', { type: 'ExternalName', externalName: 'x.example.org' }) }),
    'other records',
    'CNAME mail.',
  ],
  ['no names of Pods', serverOf({}, corefileOf('ttl 30')), 'only Kubewire has records', 'A 192-0-2-1.'],
  ['a higher TTL', serverOf({}, corefileOf('pods insecure\nttl 300')), 'the TTL is higher on the server', 'A tea.'],
  [
    'no reverse names',
    serverOf({}, corefileOf(undefined, 'template IN PTR {\nrcode REFUSED\n}')),
    'the server answers REFUSED',
    'PTR 4.4.96.10.',
  ],
  ['no glue', editing((reply) => ({ ...reply, additional: [] })), 'other authority or additional records', 'SRV '],
  [
    'NODATA for NXDOMAIN',
    editing((reply) => ({ ...reply, rcode: rcode.NOERROR })),
    'the name exists on one side only',
    'A kubewire-absent.',
  ],
])('finds %s', async (_, ask, cause, question) => {
  const { different } = await compare(ask)
  const found = different.find((group) => group.cause === cause)?.witnesses.map((one) => one.question)
  expect(found ?? different).toContainEqual(expect.stringContaining(question))
})

it('waits for the cache and reads the objects again before it reports', async () => {
  const moved = { tea: service('shop/tea', { clusterIP: '10.96.4.5', ports: [http] }) }
  const waits = []
  const readInput = async () => ({ input: inputOf(waits.length === 0 ? {} : moved), corefile: corefileOf() })
  const { counts } = await compare(serverOf(moved), { readInput, sleep: async (ms) => waits.push(ms) })
  expect([counts.different, counts.notCompared, waits]).toEqual([0, 0, [31_000]])
})

let changes = 0
it.each([
  ['the answers keep changing', (reply) => ({ ...reply, answer: [{ ...reply.answer[0], name: `x${changes++}.` }] })],
  ['the server does not reply', () => 'timeout'],
  ['the answer is too large for DNS', (reply) => ({ ...reply, truncated: true })],
])('does not compare when %s', async (cause, edit) => {
  const result = await compare(editing((reply, query) => (isTea(query) ? edit(reply) : reply)))
  expect([result.different, result.notCompared]).toMatchObject([[], [{ cause, witnesses: { length: 1 } }]])
})

it('does not compare a guessed address, or a name that is forwarded', async () => {
  const corefile = corefileOf(undefined, 'rewrite name db.data.svc.cluster.local db.example.org')
  const readInput = async () => ({
    input: inputOf({ tea: service('shop/tea', { clusterIP: undefined, ports: [http] }) }),
    corefile,
  })
  const { notCompared } = await compare(serverOf(), { readInput })
  expect(notCompared.map(({ cause }) => cause).sort()).toEqual([
    'the answer depends on another server',
    'the input lacks the cluster IP or the EndpointSlices of the Service',
  ])
})

it('tells a foreign server no name of a Service', async () => {
  const names = []
  const ask = editing((reply, { name }) => names.push(name) && { ...reply, rcode: rcode.NXDOMAIN, answer: [] })
  await expect(compare(ask)).rejects.toThrow(
    'does not serve the zone cluster.local.: expected its SOA record, found NXDOMAIN',
  )
  expect(names).toEqual(['cluster.local.'])
})

it('rejects a Corefile without a cluster zone', async () => {
  const readInput = async () => ({ input: inputOf(), corefile: { text: '.:53 {\nwhoami\n}', fileName: 'Corefile' } })
  await expect(compare(serverOf(), { readInput })).rejects.toThrow(
    'Corefile: no kubernetes plugin serves a cluster zone',
  )
})

it('prints one witness for each Service', async () => {
  const result = await compare(serverOf({ tea: undefined }))
  expect(printComparison(result, 'text')).toContain(`
Different: only Kubewire has records (1 affected)
  fix: check that the server has loaded this Corefile, and sees the same objects
  A tea.shop.svc.cluster.local.
    running:  NXDOMAIN
    kubewire: NOERROR, tea.shop.svc.cluster.local. A 10.96.4.4

`)
  expect(printComparison(result, 'markdown', true)).toContain(
    '| SRV \\_http.\\_tcp.tea.shop.svc.cluster.local. | NXDOMAIN |',
  )
  expect(JSON.parse(printComparison(result, 'json'))).toEqual(result)
})

const reading = (corefile, changes = {}) => {
  const input = inputOf(changes)
  return { readInput: async () => ({ input, corefile: corefile ?? resolveCorefile(input.snapshot).corefile }) }
}
const configMap = (name, data) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'kube-system' },
  data,
})
const subjects = ({ different }) => different.flatMap(({ witnesses }) => witnesses.map(({ subject }) => subject))

it.each([
  ['hosts {\n10.1.1.1 git.corp.example\nfallthrough\n}', 'git.corp.example.'],
  ['rewrite name tea.example.org tea.shop.svc.cluster.local', 'tea.example.org.'],
  [
    'rewrite name regex (.*)\\.corp\\.example tea.shop.svc.cluster.local',
    expect.stringMatching(/\w\.corp\.example\.$/),
  ],
  ['template IN TXT corp.example {\nanswer "{{ .Name }} 5 IN TXT a"\n}', 'corp.example.'],
  ['k8s_external example.net', 'Service shop/tea'],
])('asks for the names of %j', async (line, subject) => {
  const corefile = corefileOf(undefined, line)
  expect(await compare(serverOf({}, corefile), reading(corefile))).toMatchObject({ different: [], notCompared: [] })
  expect(subjects(await compare(serverOf(), reading(corefile)))).toContainEqual(subject)
})

it('asks for a Service that our side does not list', async () => {
  const result = await compare(serverOf(), reading(corefileOf('pods insecure\nttl 30\nnamespaces data')))
  expect(subjects(result)).toEqual(expect.arrayContaining(['Service shop/tea', 'Service shop/mail']))
})

it('lists a name that would be forwarded, and does not ask it', async () => {
  const corefile = corefileOf(undefined, 'rewrite name a.corp.example b.corp.example')
  const names = []
  const ask = editing((reply, { name }) => names.push(name) && reply)
  const { read, notCompared } = await compare(ask, reading(corefile))
  expect([names.filter((name) => name.includes('corp')), notCompared]).toEqual([[], []])
  expect(read).toContain('not asked, because they would be forwarded: a.corp.example., b.corp.example.')
})

it('says which Corefile it used, and what it could not read', async () => {
  const Corefile = corefileOf(
    undefined,
    'import custom/*.override\nhosts /etc/coredns/NodeHosts {\nfallthrough\n}',
  ).text
  const run = (...maps) => compare(serverOf(), reading(undefined, maps))
  expect((await run()).read[0]).toContain('no Corefile was found')
  expect((await run(configMap('rke2-coredns-rke2-coredns', { Corefile }))).read).toEqual([
    'the Corefile is from ConfigMap kube-system/rke2-coredns-rke2-coredns',
    expect.stringContaining('--running-version'),
    'not read, and taken as empty: import custom/*.override, file /etc/coredns/NodeHosts',
  ])
  const k3s = configMap('coredns', { Corefile, NodeHosts: '192.0.2.1 worker' })
  expect(subjects(await run(k3s, configMap('coredns-custom', { 'a.server': 'etcd' })))).toContain('worker.')
  await expect(run(k3s, configMap('coredns-custom', { 'a.override': 'etcd' }))).rejects.toThrow('etcd')
})

it.each([
  ['1.11.4', true],
  ['1.12.1', false],
])('knows whether CoreDNS %s lacks the PTR records of endpoints', async (version, isKnown) => {
  const sendQuery = editing((reply, { name }) => (name.includes('.244.10.') ? { ...reply, answer: [] } : reply))
  const { different } = await compareDns(
    { ...reading(corefileOf()), sendQuery, sleep: async () => {}, progress() {} },
    version,
  )
  expect(different.map(({ known }) => known !== undefined)).toEqual([isKnown])
})
