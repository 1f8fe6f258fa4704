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

it('reports a problem for each object that gets no records', async () => {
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

it('createDnsServer accepts a name without its final dot, and a port without a protocol', async () => {
  const ports = plainPorts({ snapshot: snapshotOf([tea, namespace('shop')]) })
  const [reply] = await startOfflineServer('. {\nkubernetes cluster.local\n}', ports).answer(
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

  it('may pass reply() an unknown key that contains no records', async () => {
    const { answer } = await queryDns({ name, ...own(() => dns.reply({ answer: [address], ttl: 5 })) })
    expect(answer).toEqual(['a.test. 30 IN A 192.0.2.7'])
  })

  it.each([
    ['a bare list', [address]],
    ['a bare record', address],
    ['a bare code', 3],
    ['a misspelled section', { rcode: 0, records: [address] }],
    ['a misspelled code', { code: 3 }],
    ['a section that is not a list', { answers: address }],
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

  it('gets a warning for an unknown key in watch', () => {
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

const block = (line) => `. {\nkubernetes cluster.local\n${line}\n}`
const ask = async (resolver, asked = name) => {
  const { rcode, answers } = await resolver.answer(query('A', asked))
  return [rcode, ...answers.map(({ data }) => data)].join(' ')
}
const named = ({ problems }) => problems.map(({ code, severity, object }) => `${severity} ${code} ${object.name}`)

describe('the files of a Corefile', () => {
  const acl = 'acl {\nblock\n}'
  const zone = '@ 60 SOA ns me 1 2 3 4 5\nwww 60 A 192.0.2.3\n'

  it.each([
    [
      '/etc/custom/*.override',
      { '/etc/custom/a.override': acl, '/etc/custom/deep/b.override': '}', '/etc/custom/axoverride': '}' },
    ],
    [
      '/etc/custom/a.override',
      { '/etc/custom/a.override': acl, '/etc/custom/a.override2': '}', '/x/etc/custom/a.override': '}' },
    ],
    ['./custom/?.conf', { 'custom//a.conf': acl, 'custom/ab.conf': '}' }],
    ['a/first', { 'a/first': 'import ../b/second', 'b/second': 'import /third', '/third': acl }],
    ['../../up', { '../../up': acl, up: '}' }],
    ['d/*', { 'd/2': '}', 'd/1': 'acl {\nblock' }],
  ])('imports %s', async (pattern, files) => {
    const options = { corefile: block(`import ${pattern}`), files }
    const resolver = createResolver(tea, options)
    expect([await ask(resolver), resolver.problems]).toEqual(['REFUSED', []])
    expect((await queryDns({ ...options, name })).rcode).toBe('REFUSED')
  })

  it.each([
    ['file db example.org', { db: zone }],
    ['auto example.org {\ndirectory /zones\n}', { '/zones/db.example.org': zone }],
    ['auto example.org {\ndirectory .\n}', { 'db.example.org': zone, '/db.example.org': 'x' }],
    ['hosts my/hosts', { './my/hosts': '192.0.2.3 www.example.org' }],
  ])('serves %j', async (line, files) => {
    const resolver = createResolver([], { corefile: block(line), files })
    expect([await ask(resolver, 'www.example.org'), resolver.problems]).toEqual(['NOERROR 192.0.2.3', []])
  })

  it.each([
    [block('file db example.org'), 'plugin/file'],
    [block('nope'), 'nope'],
    ['. {\nk8s_external example.org\n}', 'plugin/k8s_external'],
    ['https://. {\ntls a b\nwhoami\n}', 'plain DNS'],
  ])('throws for %j', (corefile, text) => {
    expect(() => createResolver([], { corefile, files: { db: `${zone}bad A 1.2.3\n` } })).toThrow(text)
  })

  it.each([
    ['import custom/*.overide', ['DNS_NEEDS_OPTION custom/*.overide']],
    ['file db example.org', ['DNS_NEEDS_OPTION db']],
    ['file db example.org {\nreload 0\n}', ['DNS_NEEDS_OPTION db', 'DNS_NEEDS_OPTION file']],
    ['log {$ZONE}', ['DNS_NEEDS_OPTION ZONE']],
    ['hosts {\nfallthrough\n}', []],
    ['autopath /etc/resolv.conf', ['DNS_NEEDS_OPTION autopath']],
    ['loadbalance weighted weights {\nreload 0s\n}', ['DNS_NEEDS_OPTION weights']],
    ['forward . 192.0.2.7', ['DNS_NEEDS_NETWORK forward']],
    ['forward . /etc/resolv.conf', ['DNS_NEEDS_OPTION forward', 'DNS_NEEDS_NETWORK forward']],
  ])('warns about what %j is missing, and still serves cluster names', async (line, problems) => {
    const resolver = createResolver(tea, { corefile: block(line) })
    expect([await ask(resolver), named(resolver)]).toEqual([
      'NOERROR 10.96.4.4',
      problems.map((one) => `warning ${one}`),
    ])
  })

  it('expands Corefile variables from the option env', async () => {
    const resolver = createResolver(tea, { corefile: '. {\nkubernetes {$ZONE}\n}', env: { ZONE: 'cluster.local' } })
    expect([await ask(resolver), resolver.problems]).toEqual(['NOERROR 10.96.4.4', []])
  })
})

it('queries the listener on port 53, and warns about the others', async () => {
  const resolver = createResolver(tea, { corefile: `example.org:5353 {\nwhoami\n}\n${block('')}` })
  expect([await ask(resolver), named(resolver)]).toEqual([
    'NOERROR 10.96.4.4',
    ['warning DNS_NEEDS_NETWORK dns://:5353'],
  ])
  expect(await ask(createResolver(tea, { corefile: block('').replace('.', '.:1053') }))).toBe('NOERROR 10.96.4.4')
})

it('loadbalance shuffles only with the option random', async () => {
  const objects = [headless, endpointSlice('shop/tea', ['10.244.0.1', '10.244.0.2'])]
  const orders = async (options) => {
    const resolver = createResolver(objects, { corefile: block('loadbalance'), ...options })
    return new Set(await Promise.all(Array.from({ length: 8 }, () => ask(resolver)))).size
  }
  let turn = 0
  expect([await orders({}), await orders({ random: () => (turn++ * 0.37) % 1 })]).toEqual([1, 2])
})

it.each([
  ['a redacted cluster IP', [{ ...tea, spec: { clusterIP: '***HIDDEN***' } }], 'spec.clusterIP'],
  ['no cluster IP', [{ ...tea, spec: {} }], 'spec.clusterIP'],
  ['a redacted endpoint', [headless, endpointSlice('shop/tea', ['***HIDDEN***'])], 'endpoints'],
])('answers NXDOMAIN and reports a problem for %s', async (_, objects, path) => {
  const resolver = createResolver(objects)
  expect([await ask(resolver), resolver.problems]).toMatchObject([
    'NXDOMAIN',
    [{ code: 'DNS_SERVICE_NO_RECORDS', path }],
  ])
})

it('warns about an assumed Namespace if other Namespaces were passed', () => {
  expect(named(createResolver([tea, namespace('blog')]))).toEqual(['warning MODEL_ASSUMED shop'])
})

it('answers ns.dns.cluster.local with localAddresses', async () => {
  expect(await ask(createResolver([], { localAddresses: ['192.0.2.9'] }), 'ns.dns.cluster.local')).toBe(
    'NOERROR 192.0.2.9',
  )
})

it('answerBytes echoes a question with a dot inside a label', async () => {
  const bytes = encode({ ...query('A', 'a_b.shop.svc.cluster.local') })
  bytes[bytes.indexOf('_')] = '.'.charCodeAt(0)
  const [response, ...more] = await createResolver(tea).answerBytes(bytes)
  expect([Buffer.from(response.subarray(12, bytes.length)), more]).toEqual([bytes.subarray(12), []])
})

it('sets TC and keeps the OPT record when it truncates', async () => {
  const addresses = Array.from({ length: 20 }, (_, at) => `10.244.0.${at}`)
  const { answer } = createResolver([headless, endpointSlice('shop/tea', addresses)])
  const withLimit = (udpPayloadSize) =>
    answer({ ...query('A', name), additionals: [{ type: 'OPT', name: '.', udpPayloadSize }] }, { transport: 'udp' })
  expect(await withLimit(600)).toMatchObject({ flag_tc: true, flag_aa: true, additionals: [{ type: 'OPT' }] })
  expect(decode(encode(await withLimit(600))).flag_aa).toBe(true)
  expect(await withLimit(1232)).toMatchObject({ flag_tc: false, answers: { length: 20 } })
})

it('uses 192.0.2.1 over TCP as the default client, and returns nothing for a dropped query', async () => {
  const resolver = createResolver(tea, { corefile: block('acl {\ndrop net 192.0.2.1\n}') })
  expect([await resolver.answer(query('A', name)), await resolver.answerBytes(new Uint8Array(3))]).toEqual([
    undefined,
    [],
  ])
  const { additionals } = await createResolver([], { corefile: '. {\nwhoami\n}' }).answer(query('A', name))
  expect(additionals.map((record) => record.name)).toContain(`_tcp.${name}`)
})

it('throws for an invalid zone file, even if another one is missing', () => {
  const corefile = `a.test {\nfile broken {\nreload 0\n}\n}\nb.test {\nfile missing\n}`
  expect(() => createResolver([], { corefile, files: { broken: 'bad A 1.2.3' } })).toThrow('plugin/file')
})

it('joins the messages of a zone transfer', async () => {
  const { answer } = createResolver(tea, { corefile: 'cluster.local {\nkubernetes\ntransfer {\nto *\n}\n}' })
  expect((await answer(query('AXFR', 'cluster.local'))).answers.map(({ type }) => type)).toContain('SRV')
})

it('suggests the option files when forward lacks /etc/resolv.conf', () => {
  const { problems } = createResolver([], { corefile: '. {\nforward . /etc/resolv.conf\n}' })
  expect(problems[0].message).toContain('pass /etc/resolv.conf in the option files')
})

it.each([
  ['behind cache', 'forward', '. {\n cache\n lookup\n}', ['DNS_NEEDS_CLOCK']],
  ['before cache', 'cache', '. {\n cache\n lookup\n kubernetes cluster.local\n}', []],
  ['in a block without cache', 'forward', '. {\n lookup\n}\ncluster.local {\n cache\n kubernetes\n}', []],
])('reports whether the answers of a custom plugin %s go stale', (_place, before, corefile, codes) => {
  const lookup = definePlugin({ name: 'lookup', before, create: () => ({ handle: () => undefined }) })
  expect(createResolver([], { corefile, plugins: [lookup] }).problems.map(({ code }) => code)).toEqual(codes)
})

describe('k8s_gateway', () => {
  const corefile = 'example.org {\nk8s_gateway example.org {\nresources HTTPRoute GRPCRoute TLSRoute\n}\n}'
  const apiVersion = 'gateway.networking.k8s.io/v1'
  const gateway = (value, more = {}) => ({
    apiVersion,
    kind: 'Gateway',
    metadata: { namespace: 'shop', name: 'edge' },
    spec: { gatewayClassName: 'any', listeners: [{ name: 'web', port: 80, protocol: 'HTTP' }] },
    status: { addresses: [{ type: 'IPAddress', value }] },
    ...more,
  })
  const route = (kind = 'HTTPRoute') => ({
    apiVersion,
    kind,
    metadata: { namespace: 'shop', name: 'tea' },
    spec: { parentRefs: [{ name: 'edge' }], hostnames: ['tea.example.org'] },
  })
  const istioGateway = gateway('192.0.2.99', { apiVersion: 'networking.istio.io/v1' })
  const addressesOf = async ({ answer }) =>
    (await answer(query('A', 'tea.example.org'))).answers.map(({ data }) => data)

  it.each([
    ['an HTTPRoute', [gateway('192.0.2.7'), route()], ['192.0.2.7']],
    ['a GRPCRoute', [gateway('192.0.2.7'), route('GRPCRoute')], ['192.0.2.7']],
    ['a TLSRoute', [gateway('192.0.2.7'), route('TLSRoute')], ['192.0.2.7']],
    ['text', [gateway('192.0.2.7'), route()].map((one) => JSON.stringify(one)).join('\n---\n'), ['192.0.2.7']],
    ["both Istio's Gateway and the Gateway API's", [gateway('192.0.2.7'), istioGateway, route()], ['192.0.2.7']],
    ["only Istio's Gateway", [istioGateway, route()], []],
  ])('answers the hostname of a route from %s', async (_, objects, addresses) => {
    expect(await addressesOf(createResolver(objects, { corefile }))).toEqual(addresses)
  })

  it('follows a changed Gateway with the option previous', async () => {
    const tea = route()
    const previous = createResolver([gateway('192.0.2.7'), tea], { corefile })
    const next = createResolver([gateway('192.0.2.8'), tea], { corefile, previous })
    expect([await addressesOf(previous), await addressesOf(next)]).toEqual([['192.0.2.7'], ['192.0.2.8']])
  })
})

it("rejects a plugin's watch of two namespaces in one name", () => {
  const start = (namespace) => {
    const pages = definePlugin({
      name: 'pages',
      watch: [{ kind: 'ConfigMap', namespace }],
      create: () => ({ handle() {} }),
    })
    return createResolver([], { corefile: '. {\n pages\n}', plugins: [pages] })
  }
  expect(() => start('shop,blog')).toThrow('expected the name of one namespace')
  expect([start('shop').problems, start(null).problems]).toEqual([[], []])
})
