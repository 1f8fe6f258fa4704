// Two servers get the same queries while the cluster, a hosts file, upstream answers and the time change. One uses all
// fast paths ("shortcuts"), such as pre-encoded responses, and the other none. Their responses and logs must be equal.

import { endpointSlice, namespace, pod, service } from '@kubewire/kube-model/testing'
import { afterEach, describe, expect, it } from 'vitest'
import { testServer } from '../fixtures/ask-corefile.ts'
import { queryOf } from '../message/query.ts'
import { addressRecord, nameRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { emptyReply } from '../message/reply.ts'
import { isKubernetes } from '../plugins/kubernetes/kubernetes.ts'
import { readResponse } from '../upstream/exchange-result.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { encodeQuery } from '../wire/encode-query.ts'
import { encodeReply } from '../wire/writer.ts'
import { parseRecord } from '../zone/parse-record.ts'
import { printRecord } from '../zone/print-record.ts'
import { HotAnswers } from './hot-answers.ts'

const kubernetes = (lines = '') =>
  `kubernetes cluster.local in-addr.arpa ip6.arpa {\npods insecure\nfallthrough in-addr.arpa ip6.arpa\n${lines}\n}`
const gateway = 'k8s_gateway example {\nresources Ingress\nfallthrough x.example\n}'
const corefiles = {
  kubeadm: `${kubernetes('ttl 30')}\ncache 30 {\ndisable success cluster.local\ndisable denial cluster.local\n}\nloadbalance`,
  eks: `${kubernetes()}\ncache 30\nloadbalance`,
  k3s: `${kubernetes()}\nhosts /hosts {\nreload 1s\nfallthrough\n}\ncache 30\nloadbalance`,
  openshift: `bufsize 1232\nlog . "{name} {>bufsize} {rcode}"\n${kubernetes()}\ncache 900 {\ndenial 9984 30\n}`,
  'hosts without a cache': `${kubernetes('ignore empty_service')}\nhosts /hosts {\nreload 1s\nfallthrough\n}`,
  k8s_gateway: `${kubernetes()}\n${gateway}\ncache 30\nloadbalance`,
  'k8s_gateway without a cache': `${kubernetes()}\n${gateway}`,
  'half a cache': `${kubernetes()}\ncache 30 {\ndisable success\nprefetch 2 1m 50%\nserve_stale\n}`,
}
const verified = (lines = '') => `kubernetes cluster.local in-addr.arpa ip6.arpa {\npods verified\n${lines}\n}`
const searching = {
  'a cache': `${verified()}\ncache 30\nloadbalance`,
  'no cache': verified('ignore empty_service'),
  hosts: `${verified()}\nhosts /hosts {\nreload 1s\nfallthrough\n}\ncache 30`,
  'a log and half a cache': `log . "{name} {remote} {rcode}"\n${verified()}\ncache 30 {\ndisable denial\nprefetch 2 1m 50%\n}`,
  'a search domain of the node': `${verified()}\ncache 30 # search`,
  rewrite: `rewrite name b.shop.svc.cluster.local a.shop.svc.cluster.local\n${verified()}\ncache 30`,
  fallthrough: verified('fallthrough'),
  template: `${verified()}\ntemplate IN A example.svc.cluster.local {\nanswer "{{ .Name }} 5 IN A 192.0.2.99"\n}`,
  acl: `${verified()}\nacl example.cluster.local {\nfilter\n}`,
  k8s_gateway: `${verified()}\n${gateway}\ncache 30`,
}
const services = ['shop/a', 'shop/b', 'data/a']
const nameOf = (key: string) => `${key.split('/').reverse().join('.')}.svc.cluster.local.`
const outside = ['x.example.', 'y.example.']
const names = [
  ...services.flatMap((key) => ['', 'x.', '10-20-0-1.', '_http._tcp.', 'v.w.x.y.z.'].map((left) => left + nameOf(key))),
  ...services.map(nameOf),
  ...outside.flatMap((name) => ['', 'svc.cluster.local.', 'cluster.local.'].map((right) => name + right)),
  'A.Shop.svc.cluster.local.',
  'shop.svc.cluster.local.',
]
const searchedNames = ['a.', 'b.', 'a.data.', 'A.Data.', nameOf('data/a'), 'absent.', ...outside].flatMap((name) =>
  ['shop', 'data'].map((own) => `${name}${own}.svc.cluster.local.`),
)
const reverseNames = [
  '1.0.96.10.in-addr.arpa.',
  '1.0.20.10.in-addr.arpa.',
  `1.0.0.0.0.6.a.0.f.f.f.f.${'0.'.repeat(20)}ip6.arpa.`,
]
const soa = parseRecord('example. 20 IN SOA ns.example. admin.example. 1 1 1 1 20')

/** Observing a query disables the shortcuts inside plugins. */
const observer = { enter() {}, leave() {} }

/** By the bytes of a response, most of which occur many times. */
const summaries = new Map()

function summarize(response: Uint8Array) {
  const bytes = String.fromCharCode.apply(undefined, response)
  if (!summaries.has(bytes)) {
    const { answer, authority, additional, ...head } = decodeMessage(response.slice())
    const records = [answer, authority, additional].map((all) =>
      all.map((one) => printRecord(one).toLowerCase()).sort(),
    )
    summaries.set(bytes, { head, records, first: answer[0] })
  }
  return summaries.get(bytes)
}

afterEach(() => summaries.clear())

function createWorld() {
  return { nowMs: 1_000_000, hosts: '', upstream: 1 }
}

function start(lines: string, world: ReturnType<typeof createWorld>, hasShortcuts: boolean) {
  const timers = new Set<{ atMs: number; callback: () => void }>()
  const log: string[] = []
  const sinks = {}
  const searches = { value: 0 }
  const counter = (name) => (name === 'coredns_autopath_success_total' ? searches : { value: 0 })
  const server = testServer(`. {\n${lines}\nforward . 192.0.2.53\n}`, {
    objects: [namespace('shop'), namespace('data')],
    ports: {
      nowMs: () => world.nowMs,
      log: (level, line) => void (level === 'info' && log.push(line)),
      watchObjects({ kind }, sink) {
        sinks[kind] = sink
        sink.markSynced()
        return { close() {} }
      },
      readFile: (path) => (path === '/etc/resolv.conf' && lines.includes('# search') ? 'search example' : world.hosts),
      metrics: { add: (name) => counter(name).value++, set() {}, observe() {}, counter },
      fileStamp: () => world.hosts,
      schedule(delayMs, callback) {
        const timer = { atMs: world.nowMs + delayMs, callback }
        timers.add(timer)
        return () => void timers.delete(timer)
      },
      async exchange(_upstream, query, { acceptsEncoded }) {
        const { upstream } = world
        const address = (i: number) =>
          query.type === rrType.A ? `192.0.2.${upstream + i}` : `2001:db8::${upstream + i}`
        const answer = [
          nameRecord(query.name, rrType.CNAME, 10, 'edge.example.'),
          ...[0, 1].map((i) => addressRecord('edge.example.', 7, address(i))),
        ]
        const isKnown = upstream % 3 > 0 && (query.type === rrType.A || query.type === rrType.AAAA)
        const denial = { rcode: upstream % 2 === 0 ? 3 : 0, authority: 'record' in soa ? [soa.record] : [] }
        const reply = { ...emptyReply, ...(isKnown ? { answer } : denial) }
        return readResponse(encodeReply(query, reply, 'compressed'), true, acceptsEncoded)
      },
    },
  })
  const plugin = server.blocks[0].plugins.map((named) => named.plugin).find(isKubernetes)
  const hot = new HotAnswers({ callsLogger: true })
  const out = new Uint8Array(4096)
  const self = {
    shortcuts: 0,
    apply: (kind, key, object) => {
      if (kind === 'Ingress') return sinks[kind]?.apply(key, object)
      const [first, second] = key.split('/')
      plugin.index.apply({ kind, namespace: second ? first : '', name: second ?? first, object }, world.nowMs)
    },
    async runTimers() {
      for (const timer of [...timers]) if (timer.atMs <= world.nowMs && timers.delete(timer)) timer.callback()
      await new Promise(setImmediate)
    },
    async ask(asked) {
      const bytes = encodeQuery(asked)
      const { query } = decodeQuery(bytes, asked)
      const sender = { client: () => asked.client }
      const length = hasShortcuts ? hot.answer(bytes, bytes.length, { isDatagram: true, family: 4 }, out, sender) : 0
      let response = out.subarray(0, length)
      if (length > 0) {
        self.shortcuts++
        hot.logger?.(query)
      } else {
        const answer = await server.listeners[0].answer(query, hasShortcuts ? undefined : observer, hasShortcuts)
        hot.learn(query, answer)
        response = encodeReply(query, answer.reply)
      }
      const { head, records, first } = summarize(response)
      const alias = lines.includes('autopath') && first?.type === rrType.CNAME ? first.name : undefined
      return { head, records, alias, searches: searches.value, log: log.splice(0) }
    },
  }
  return self
}

const client = { address: '10.20.0.9', port: 40_000 }
const stranger = { address: '10.20.0.10', port: 40_000 }
const firstSeed = Number(process.env.KUBEWIRE_SEED ?? 0)
const seeds = (process.env.KUBEWIRE_THOROUGH ? [0, 1, 2] : [0]).map((i) => 1 + ((firstSeed + i) % 200_000))
const steps = process.env.KUBEWIRE_THOROUGH ? 1500 : 150

/**
 * Sends random queries and changes to both servers and compares the results. Returns the server that uses shortcuts.
 */
async function compare(lines: string, seed: number, asked: readonly string[]) {
  let state = seed * 7919
  const below = (count: number) => {
    state = (state * 48_271) % 2_147_483_647
    return state % count
  }
  const pick = (list) => list[below(list.length)]
  const world = createWorld()
  const both = [start(lines, world, true), start(lines, world, false)]
  const apply = (kind, key, object) => {
    for (const server of both) server.apply(kind, key, object)
  }
  const changeService = (key = pick(services)) => {
    const spec = pick([
      { clusterIPs: [`10.96.0.${1 + below(2)}`] },
      { clusterIPs: ['None'] },
      { type: 'ExternalName', externalName: pick([...services.map(nameOf), ...outside]) },
      undefined,
    ])
    apply('Service', key, spec && service(key, spec))
  }
  const changeIngress = () => {
    const status = {
      loadBalancer: { ingress: [pick([{ ip: `203.0.113.${below(3)}` }, { hostname: nameOf('shop/a') }])] },
    }
    const spec = { rules: [{ host: pick([...outside, '*.example']) }] }
    apply('Ingress', pick(services), below(3) === 0 ? undefined : { spec, status })
  }
  const changeClient = () => {
    const now = pick(['shop', 'shop', 'data', 'nowhere'])
    for (const own of ['shop', 'data'])
      apply('Pod', `${own}/client`, own === now ? pod(`${own}/client`, [client.address]) : undefined)
  }
  const changes = [
    ...(lines.includes(gateway) ? [changeIngress, changeIngress] : []),
    ...(lines.includes('autopath') ? [changeClient] : []),
    changeService,
    changeService,
    (key = pick(services)) =>
      apply('EndpointSlice', key, pick([undefined, endpointSlice(key, ['10.20.0.1', '10.20.0.2'].slice(below(2)))])),
    () => below(4) === 0 && apply('Namespace', 'data', below(3) === 0 ? undefined : namespace('data')),
    () => Object.assign(world, { nowMs: world.nowMs + pick([300, 1000, 1000, 4000]) }),
    () => Object.assign(world, { upstream: 1 + below(6) }),
    () => below(3) === 0 && Object.assign(world, { hosts: `198.51.100.1 ${pick([...asked, '*.cluster.local', ''])}` }),
  ]
  // A few queries are popular at a time, so that they repeat across changes.
  const makeQuery = () => {
    const edns = pick(
      [undefined, 512, 4096].map((udpSize) => udpSize && { udpSize, version: 0, dnssecOk: false, options: [] }),
    )
    const [name, type] =
      below(8) === 0
        ? [pick(reverseNames), rrType.PTR]
        : [pick(asked), pick([rrType.A, rrType.A, rrType.A, rrType.AAAA, rrType.SRV, rrType.TXT])]
    return queryOf(name, type, { client, checkingDisabled: below(8) === 0, ...(edns && { edns }) })
  }
  const popular = Array.from({ length: 12 }, makeQuery)
  for (let step = 0; step < steps; step++) {
    if (below(6) === 0) {
      pick(changes)()
      popular[below(popular.length)] = makeQuery()
      for (const server of both) await server.runTimers()
    }
    const isStranger = lines.includes('autopath') && below(8) === 0
    const query = { ...pick(popular), ...(isStranger && { client: stranger }) }
    expect(await both[0].ask(query), `step ${step}: ${query.name} ${query.type}`).toEqual(await both[1].ask(query))
  }
  return both[0]
}

describe.each(Object.entries(searching))('autopath with %s', (_name, lines) => {
  it.each(seeds)('answers as if it walked the whole search list each time, seed %i', async (seed) => {
    await compare(`${lines}\nautopath @kubernetes`, seed, searchedNames)
  })
})

describe('a repeated autopath query', () => {
  const name = 'x.example.shop.svc.cluster.local.'
  async function repeatSearch(lines = searching.hosts, asked = name) {
    const world = createWorld()
    const server = start(`${lines}\nautopath @kubernetes`, world, true)
    server.apply('Pod', 'shop/client', pod('shop/client', [client.address]))
    server.apply('Service', 'shop/a', service('shop/a', { clusterIPs: ['10.96.0.1'] }))
    const ask = (extra = {}) => server.ask(queryOf(asked, rrType.A, { client, ...extra }))
    for (let i = 0; i < 4; i++) await ask()
    return { world, server, ask }
  }

  it('is pre-encoded, but only for Pods of the same namespace', async () => {
    const { server, ask } = await repeatSearch()
    expect(server.shortcuts).toBe(2)
    server.apply('Pod', 'data/other', pod('data/other', [stranger.address]))
    expect((await ask({ client: stranger })).records[0]).toEqual([])
    server.apply('Pod', 'data/other', undefined)
    server.apply('Pod', 'shop/other', pod('shop/other', [stranger.address]))
    expect((await ask({ client: stranger })).records[0]).toHaveLength(4)
    expect(server.shortcuts).toBe(3)
  })

  it('finds a new Service earlier in the search list at once', async () => {
    const { server, ask } = await repeatSearch()
    server.apply('Namespace', 'example', namespace('example'))
    server.apply('Service', 'example/x', service('example/x', { clusterIPs: ['10.96.0.7'] }))
    expect((await ask()).records[0].join()).toContain('10.96.0.7')
  })

  it('finds a new line of the hosts file', async () => {
    const { world, server, ask } = await repeatSearch()
    Object.assign(world, { hosts: '198.51.100.1 x.example.cluster.local', nowMs: world.nowMs + 1000 })
    await server.runTimers()
    expect((await ask()).records[0].join()).toContain('198.51.100.1')
  })

  it('stops using a line that was deleted from the hosts file', async () => {
    const { world, server, ask } = await repeatSearch()
    for (const hosts of [`198.51.100.1 ${name}`, '']) {
      Object.assign(world, { hosts, nowMs: world.nowMs + 1000 })
      await server.runTimers()
      for (let i = 0; i < 4; i++) expect((await ask()).records[0].join().includes('198.51.100.1')).toBe(hosts !== '')
    }
  })

  it('gets a CNAME in the letter case of each query', async () => {
    const upper = name.toUpperCase()
    expect((await (await repeatSearch()).ask({ name: upper })).alias).toBe(upper)
    expect((await (await repeatSearch(searching.hosts, upper)).ask({ name })).alias).toBe(name)
  })

  it('is not pre-encoded if it takes two lookups', async () => {
    // Because shop/a exists, the first name has to be looked up.
    const { server, ask } = await repeatSearch(searching.hosts, `x.${nameOf('shop/a')}`)
    server.apply('Service', 'shop/a', undefined)
    expect((await ask()).records[0]).toHaveLength(4)
    expect(server.shortcuts).toBe(0)
  })

  it('is not pre-encoded if an acl runs after autopath', async () => {
    const acl = 'acl example {\nblock net 192.0.2.0/24\n}'
    const { server } = await repeatSearch(`${searching['a cache']}\n${acl}`, nameOf('shop/a'))
    expect(server.shortcuts).toBe(0)
  })
})

it('autopath queries the cache only for the search candidate that can exist', async () => {
  const counted = []
  const server = testServer(`. {\n${searching['a cache']}\nautopath @kubernetes\n}`, {
    objects: [
      namespace('shop'),
      namespace('data'),
      pod('shop/client', [client.address]),
      service('data/a', { clusterIPs: ['10.96.0.1'] }),
    ],
    ports: { metrics: { add: (name) => counted.push(name), set() {}, observe() {}, counter: () => ({ value: 0 }) } },
  })
  const answer = await server.listeners[0].answer(queryOf('a.data.shop.svc.cluster.local.', rrType.A, { client }))
  expect([answer.plugin, answer.reply.answer.length]).toEqual(['autopath', 2])
  expect(counted.filter((name) => name === 'coredns_cache_requests_total')).toHaveLength(1)
})

describe.each(Object.entries(corefiles))('fast paths with the Corefile %s', (_name, lines) => {
  it.each(seeds)('give the same responses as the plugin chain, seed %i', async (seed) => {
    expect((await compare(lines, seed, names)).shortcuts).toBeGreaterThan(steps / 7.5)
  })

  it('answer for an ExternalName as soon as its target exists', async () => {
    const server = start(lines, createWorld(), true)
    const ask = async () => (await server.ask(queryOf(nameOf('shop/a'), rrType.A))).records[0].length
    server.apply('Service', 'shop/a', service('shop/a', { type: 'ExternalName', externalName: nameOf('data/a') }))
    expect([await ask(), await ask(), await ask()]).toEqual([0, 0, 0])
    server.apply('EndpointSlice', 'data/a', endpointSlice('data/a', ['10.20.0.1']))
    server.apply('Service', 'data/a', service('data/a', { clusterIPs: ['10.96.0.9'] }))
    expect(await ask()).toBe(2)
  })

  it('answer new search-list names with one NXDOMAIN until its TTL ends', async () => {
    const world = createWorld()
    const server = start(lines, world, true)
    const ask = (label: string) => server.ask(queryOf(`${label}.com.svc.cluster.local.`, rrType.A))
    for (const label of ['a', 'b', 'c']) await ask(label)
    expect(server.shortcuts).toBe(2)
    world.nowMs += 30_000
    await ask('d')
    expect(server.shortcuts).toBe(2)
  })
})

it.each(['k8s_gateway', 'k8s_gateway without a cache'])(
  'with %s, repeated queries follow an Ingress at once',
  async (name) => {
    const server = start(corefiles[name], createWorld(), true)
    server.apply('Service', 'shop/a', service('shop/a', { type: 'ExternalName', externalName: 'y.example' }))
    for (const ip of ['203.0.113.1', '203.0.113.2']) {
      server.apply('Ingress', 'shop/a', {
        spec: { rules: [{ host: 'y.example' }] },
        status: { loadBalancer: { ingress: [{ ip }] } },
      })
      for (const asked of Array(4)
        .fill(['y.example.', nameOf('shop/a')])
        .flat())
        expect((await server.ask(queryOf(asked, rrType.A))).records[0].join()).toContain(ip)
    }
  },
)
