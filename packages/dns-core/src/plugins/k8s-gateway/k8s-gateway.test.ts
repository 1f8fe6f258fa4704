// The expected answers follow the README and the source of k8s_gateway 1.8. See also recorded-answers.test.ts.

import { endpointSlice, namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { problemsOf, queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { definePlugin, pluginKit, queryDns } from '../../index.ts'
import { dnsOf } from '../../testing/dns-of.ts'

const object = (apiVersion, kind, name, spec, status, metadata) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop', ...metadata },
  spec,
  status,
})
const balancer = (...all) => ({
  loadBalancer: { ingress: all.map((one) => (/^[\d.]+$|:/.test(one) ? { ip: one } : { hostname: one })) },
})
const ingress = (host, addresses, metadata) =>
  object(
    'networking.k8s.io/v1',
    'Ingress',
    host,
    { ingressClassName: 'nginx', rules: [{ host }] },
    balancer(...addresses),
    metadata,
  )
const exposed = (name, address, metadata, spec) =>
  object('v1', 'Service', name, { type: 'LoadBalancer', ...spec }, balancer(address), metadata)
const route = (kind, host, parentRefs = [{ name: 'edge', namespace: 'infra' }]) =>
  object('gateway.networking.k8s.io/v1', kind, host, { hostnames: [host], parentRefs })
const ipAndHostname = { loadBalancer: { ingress: [{ ip: '192.0.2.16', hostname: 'lb.cloud.test' }] } }
const annotated = (annotations) => ({ annotations })

// biome-ignore format: a table
const objects = [
  namespace('shop'),
  ingress('web.example.org', ['192.0.2.1', '192.0.2.1']),
  ingress('both.example.org', ['192.0.2.2', '2001:db8::2']),
  ingress('*.apps.example.org', ['192.0.2.3']),
  ingress('own.apps.example.org', ['192.0.2.4']),
  ingress('pending.example.org', []),
  ingress('hidden.example.org', ['192.0.2.5'], { labels: { 'k8s-gateway.dns/ignore': 'true' } }),
  ingress('bank.example.net', ['192.0.2.6']),
  ingress('elb.example.org', ['lb.cloud.test']),
  ingress('circle.example.org', ['circle.example.org']),
  ingress('tea.shop.svc.cluster.local', ['192.0.2.7']),
  service('shop/tea', { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }),
  exposed('lb', '192.0.2.10', { labels: { tier: 'edge' } }),
  exposed('named', '192.0.2.11', annotated({ 'coredns.io/hostname': 'A.example.org, short', 'external-dns.alpha.kubernetes.io/hostname': 'lost.example.org' })),
  exposed('external', '192.0.2.12', annotated({ 'external-dns.alpha.kubernetes.io/hostname': 'web.example.org' })),
  exposed('current', '192.0.2.15', annotated({ 'external-dns.kubernetes.io/hostname': 'current.example.org', 'external-dns.alpha.kubernetes.io/hostname': 'alpha.example.org' })),
  exposed('stable', '192.0.2.17', annotated({ 'external-dns.kubernetes.io/hostname': 'stable.example.org' })),
  exposed('cloud', 'lb.cloud.test'),
  ingress('*.wild.example.org', ['lb.wild.example.org']),
  ingress('via.example.org', ['public.example.org']),
  ingress('alias.example.org', ['web.example.org']),
  ingress('ping.example.org', ['pong.example.org']),
  ingress('pong.example.org', ['ping.example.org']),
  ingress('desktop.example.org', ['localhost']),
  object('v1', 'Service', 'dual', { type: 'LoadBalancer' }, ipAndHostname),
  { ...ingress('dual.example.org', []), status: ipAndHostname },
  exposed('fixed', '192.0.2.13', {}, { externalIPs: ['192.0.2.14'] }),
  exposed('dns1', '192.0.2.53', { namespace: 'kube-system' }),
  object('v1', 'Service', 'db', { clusterIP: 'None' }, {}, annotated({ 'k8s-gateway.dns/resolve-endpoints': 'true' })),
  endpointSlice('shop/db', ['10.20.0.1', { addresses: ['10.20.0.2'], conditions: { ready: false } }]),
  object('gateway.networking.k8s.io/v1', 'Gateway', 'edge', { gatewayClassName: 'public' }, { addresses: [{ value: '192.0.2.20' }] }, { namespace: 'infra' }),
  route('HTTPRoute', 'http.example.org'),
  route('GRPCRoute', 'grpc.example.org'),
  route('TLSRoute', 'tls.example.org'),
  route('HTTPRoute', 'orphan.example.org', [{ name: 'edge' }, { kind: 'Service', name: 'edge', namespace: 'infra' }]),
  object('externaldns.k8s.io/v1alpha1', 'DNSEndpoint', 'records', { endpoints: [{ dnsName: 'nas.example.org', recordType: 'A', targets: ['192.0.2.30'] }, { dnsName: 'spf.example.org', recordType: 'TXT', targets: ['v=spf1'] }] }),
  object('v1', 'Node', 'n1', {}, { addresses: [{ type: 'Hostname', address: 'n1' }, { type: 'InternalIP', address: '10.0.0.1' }, { type: 'ExternalIP', address: '192.0.2.40' }] }, { namespace: undefined }),
]
const routes = 'resources HTTPRoute GRPCRoute TLSRoute'
const soa =
  'example.org. 60 SOA dns1.kube-system.example.org. hostmaster.dns1.kube-system.example.org. 12345 7200 1800 86400 60'
const corefile = (lines, others = '') => `. {\nk8s_gateway example.org {\n${lines}\n}\n${others}\n}`
const ask = (text, query) => queryServer(testServer(text, { objects }), query)
const brief = (text) =>
  text
    .replace(`NOERROR aa | authority: ${soa}`, 'NODATA')
    .replace(`NXDOMAIN aa | authority: ${soa}`, 'NXDOMAIN')
    .replace('NOERROR aa | ', '')
    .replaceAll(/\S+ 60 /g, '')

// biome-ignore format: a table
it.each([
  ['', 'WEB.Example.org. A', 'A 192.0.2.1'],
  ['', 'web.example.org. AAAA', 'NODATA'],
  ['', 'web.example.org. TXT', 'NODATA'],
  ['', 'both.example.org. AAAA', 'AAAA 2001:db8::2'],
  ['', 'any.apps.example.org. A', 'A 192.0.2.3'],
  ['', 'own.apps.example.org. A', 'A 192.0.2.4'],
  ['', 'too.deep.apps.example.org. A', 'NXDOMAIN'],
  ['', 'pending.example.org. A', 'NXDOMAIN'],
  ['', 'hidden.example.org. A', 'NXDOMAIN'],
  ['', 'absent.example.org. MX', 'NODATA'],
  ['', 'bank.example.net. A', 'SERVFAIL'],
  ['', 'elb.example.org. A', 'CNAME lb.cloud.test.'],
  ['', 'circle.example.org. A', 'NODATA'],
  ['', 'lb.shop.example.org. A', 'A 192.0.2.10'],
  ['', 'tea.shop.example.org. A', 'NXDOMAIN'],
  ['', 'a.example.org. A', 'A 192.0.2.11'],
  ['', 'short.example.org. A', 'A 192.0.2.11'],
  ['', 'named.shop.example.org. A', 'NXDOMAIN'],
  ['', 'lost.example.org. A', 'NXDOMAIN'],
  ['', 'fixed.shop.example.org. A', 'A 192.0.2.14'],
  ['', 'db.shop.example.org. A', 'A 10.20.0.1'],
  ['', 'http.example.org. A', 'NXDOMAIN'],
  ['', 'example.org. A', 'NODATA'],
  ['', 'example.org. SOA', soa.replace('example.org. 60 ', '')],
  ['', 'dns1.kube-system.example.org. A', 'A 192.0.2.53'],
  ['', 'x.dns1.kube-system.example.org. MX', 'NXDOMAIN'],
  ['apex lb.shop\nsecondary dns1.kube-system', 'example.org. NS', 'NS lb.shop.example.org. | NS dns1.kube-system.example.org. | additional: A 192.0.2.10 | additional: A 192.0.2.53'],
  ['', 'current.example.org. A', 'A 192.0.2.15'],
  ['', 'alpha.example.org. A', 'A 192.0.2.15'],
  ['', 'stable.shop.example.org. A', 'A 192.0.2.17'],
  ['', 'dual.example.org. A', 'A 192.0.2.16'],
  ['', 'ping.example.org. A', 'NODATA'],
  ['loadBalancerAddressPreference ip', 'dual.example.org. A', 'A 192.0.2.16'],
  ['loadBalancerAddressPreference ip', 'dual.shop.example.org. A', 'A 192.0.2.16'],
  ['loadBalancerAddressPreference ip', 'elb.example.org. A', 'CNAME lb.cloud.test.'],
  ['ttl 5', 'web.example.org. A', 'web.example.org. 5 A 192.0.2.1'],
  ['resources Service Ingress Unknown', 'web.example.org. A', 'A 192.0.2.12'],
  ['ingressClasses nginx', 'both.example.org. A', 'A 192.0.2.2'],
  ['ingressClasses other', 'both.example.org. A', 'NXDOMAIN'],
  ['serviceLabelSelectors a=b tier=edge', 'lb.shop.example.org. A', 'A 192.0.2.10'],
  ['serviceLabelSelectors a=b', 'lb.shop.example.org. A', 'NXDOMAIN'],
  [routes, 'http.example.org. A', 'A 192.0.2.20'],
  [routes, 'grpc.example.org. A', 'A 192.0.2.20'],
  [routes, 'tls.example.org. A', 'A 192.0.2.20'],
  [routes, 'orphan.example.org. A', 'NXDOMAIN'],
  [`${routes}\ngatewayClasses private`, 'http.example.org. A', 'NXDOMAIN'],
  ['resources DNSEndpoint', 'nas.example.org. A', 'A 192.0.2.30'],
  ['resources DNSEndpoint', 'spf.example.org. TXT', 'TXT "v=spf1"'],
  ['resources DNSEndpoint', 'spf.example.org. A', 'NODATA'],
  ['resources Node', 'n1.example.org. A', 'A 10.0.0.1'],
  ['resources Node\nnodeAddressType ExternalIP', 'n1.example.org. A', 'A 192.0.2.40'],
  ['resources Ingress\ncontrollerService shop/tea', 'pending.example.org. A', 'A 10.96.4.4'],
  ['controllerService shop/tea', 'absent.example.org. A', 'NXDOMAIN'],
  ['controllerService shop/db', 'web.example.org. A', 'A 192.0.2.1'],
  [`${routes}\ncontrollerService shop/tea`, 'http.example.org. A', 'A 192.0.2.20'],
  [`${routes}\ncontrollerService shop/tea HTTPRoute`, 'http.example.org. A', 'A 10.96.4.4'],
])('with %j, %s is %s', async (lines, query, expected) => {
  expect(brief(await ask(corefile(lines), query))).toBe(expected)
})

it.each([
  ['fallthrough', 'absent.example.org. A', 'A 198.51.100.1'],
  ['fallthrough other.example.org', 'absent.example.org. A', 'NXDOMAIN'],
  ['fallthrough', 'web.example.org. AAAA', 'NODATA'],
  ['', 'elb.example.org. A', 'A 198.51.100.1'],
])('with %j and an upstream, %s is %s', async (lines, query, expected) => {
  const exchange = async (_upstream, question) => ({
    ...pluginKit.reply({ answer: [pluginKit.addressRecord(question.name, 60, '198.51.100.1')] }),
    question,
  })
  const server = testServer(corefile(lines, 'forward . 192.0.2.99'), { objects, ports: { exchange } })
  expect(brief(await queryServer(server, query))).toBe(expected)
})

// Version 1.8.2 was observed to return an address from the system's resolver in each of these cases.
describe.each(['forward', "the system's resolver"])('a hostname that is resolved through %s', (way) => {
  const exchange = async (_upstream, question) => ({
    ...pluginKit.reply({ answer: [pluginKit.addressRecord(question.name, 60, '198.51.100.1')] }),
    question,
  })
  const [others, ports] =
    way === 'forward'
      ? ['forward . 192.0.2.99\ncache', { exchange }]
      : ['', { resolveHost: async () => ['198.51.100.1'] }]

  it.each([
    ['apex cloud.shop', 'cloud.shop.example.org. A', 'A 198.51.100.1'],
    ['apex cloud.shop', 'example.org. NS', 'NS cloud.shop.example.org. | additional: A 198.51.100.1'],
    ['fallthrough', 'circle.example.org. A', 'A 198.51.100.1'],
    ['', 'a.wild.example.org. A', 'A 198.51.100.1'],
    ['', 'via.example.org. A', 'A 198.51.100.1'],
    ['', 'dual.example.org. A', 'A 198.51.100.1'],
    ['', 'desktop.example.org. A', 'A 127.0.0.1'],
  ])('with %j, %s is %s', async (lines, query, expected) => {
    expect(brief(await queryServer(testServer(corefile(lines, others), { objects, ports }), query))).toBe(expected)
  })

  it('does not change NXDOMAIN, NODATA or the addresses of other names', async () => {
    const server = testServer(corefile('', others), { objects, ports })
    const answers = []
    for (const query of ['via A', 'via A', 'public A', 'elb AAAA', 'alias A'])
      answers.push(brief(await queryServer(server, query.replace(' ', '.example.org. '))))
    expect(answers).toEqual(['A 198.51.100.1', 'A 198.51.100.1', 'NXDOMAIN', 'NODATA', 'A 192.0.2.1'])
  })
})

it.each([
  ['k8s_gateway example.net', 'web.example.org. A', 'A 10.96.4.4'],
  ['k8s_gateway example.net', 'bank.example.net. A', 'A 192.0.2.6'],
  ['k8s_gateway apps.example.org', 'own.apps.example.org. A', 'A 192.0.2.4'],
  ['k8s_gateway example.org {\nttl 5\n}', 'web.example.org. A', 'web.example.org. 5 A 10.96.4.4'],
])('with a second directive %j, %s is %s', async (second, query, expected) => {
  expect(brief(await ask(corefile('controllerService shop/tea', second), query))).toBe(expected)
})

it('rejects two clusters in one server block', () => {
  const problems = (file) => problemsOf(corefile('kubeconfig a', `k8s_gateway example.net {\nkubeconfig ${file}\n}`))
  expect([problems('a'), problems('b')]).toEqual([[], [expect.stringContaining('one cluster')]])
})

describe('the watches of k8s_gateway', () => {
  const named = (name) => structuredClone(objects.find(({ metadata }) => metadata.name === name))
  function start(lines = '') {
    const open = {}
    const watchObjects = ({ kind, trim }, sink) => {
      open[kind] = { ...sink, trim: trim.apply }
      return { close: () => delete open[kind] }
    }
    const server = testServer(corefile(lines, 'ready'), { ports: { watchObjects } })
    const sync = () => [open.Ingress, open.Service].map((sink) => sink.markSynced())
    const { isReady } = server.blocks[0].plugins.find(({ name }) => name === 'k8s_gateway').plugin
    return { open, sync, isReady, db: async () => brief(await queryServer(server, 'db.shop.example.org. A')) }
  }

  it('include EndpointSlices only while a Service has the resolve-endpoints annotation', async () => {
    const { open, sync, isReady, db } = start()
    open.Service.apply('shop/lb', named('lb'))
    sync()
    for (const address of ['10.20.0.1', '10.20.0.2']) {
      expect(Object.keys(open)).toEqual(['Ingress', 'Service'])
      open.Service.apply('shop/db', named('db'))
      expect([isReady(), await db()]).toEqual([true, 'SERVFAIL'])
      open.EndpointSlice.apply(address, endpointSlice('shop/db', [address]))
      open.EndpointSlice.markSynced()
      expect(await db()).toBe(`A ${address}`)
      open.Service.apply('shop/db', undefined)
    }
  })

  it.each(['markSynced', 'markFailed'])(
    'keep the plugin unready until %s is called on the EndpointSlices that a Service needs at startup',
    (end) => {
      const { open, sync, isReady } = start()
      open.Service.apply('shop/db', named('db'))
      sync()
      expect(isReady()).toBe(false)
      open.EndpointSlice[end]()
      expect(isReady()).toBe(true)
    },
  )

  it('keep the plugin unready while listing Services fails', () => {
    const { open, isReady } = start()
    open.Ingress.markSynced()
    open.Service.markFailed()
    expect(isReady()).toBe(false)
  })

  it('drop all ClusterIP Services except controllerService, and all unused fields', () => {
    const { trim } = start('resources Ingress\ncontrollerService shop/tea').open.Service
    expect(trim(service('shop/other'))).toBeUndefined()
    const kept = JSON.stringify(
      trim({ ...named('tea'), metadata: { name: 'tea', namespace: 'shop', annotations: { large: 'x' } } }),
    )
    expect(kept).toContain('10.96.4.4')
    expect(kept).not.toMatch(/large|ports/)
  })
})

it('cannot shadow a cluster name, even with the root as its zone', async () => {
  const text = '. {\nk8s_gateway\nkubernetes cluster.local\n}'
  expect(await ask(text, 'tea.shop.svc.cluster.local. A')).toContain('10.96.4.4')
  expect(await ask(text, 'bank.example.net. A')).toContain('192.0.2.6')
})

it.each([
  ['ttl 3601', 'ttl must be in range'],
  ['ttl x', 'invalid syntax'],
  ['resources', 'Wrong argument count'],
  ['nodeAddressType Hostname', 'nodeAddressType must be'],
  ['serviceLabelSelectors "a b c"', 'invalid serviceLabelSelectors'],
  ['loadBalancerAddressPreference both', 'loadBalancerAddressPreference must be'],
  ['apex a..b', 'expected NAME.NAMESPACE'],
  ['controllerService nginx', 'expected NAMESPACE/NAME'],
  ['controllerService a/b Node', 'expected Ingress or'],
])('rejects %j', (lines, message) => {
  expect(problemsOf(corefile(lines))).toEqual([expect.stringContaining(message)])
})

it('answers an Ingress hostname through dnsOf', async () => {
  const reply = await dnsOf([objects[1]], { corefile: corefile('') }).ask('web.example.org. A')
  expect(reply.answer.map(({ data }) => data)).toMatchObject([{ address: '192.0.2.1' }])
})

it('is replaced by a custom plugin named k8s_gateway', async () => {
  const plugins = [definePlugin({ name: 'k8s_gateway', create: () => ({ handle: () => pluginKit.drop }) })]
  expect((await queryDns({ corefile: corefile('own'), name: 'example.org', plugins })).rcode).toBe('DROPPED')
})
