// Checks that the hostname of an invalid listener never falls through to a less specific listener.

import { describe, expect, it } from 'vitest'
import { allDynamicData } from '../../control/sync/pending.ts'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gateway,
  gatewayBaseObjects,
  gatewayObject,
  httpRoute,
  simpleIngress,
} from '../../fixtures/sync-objects.ts'
import { matchGateway } from './gateway-entries/gateway-match.ts'

const host = 'pay.own.example'
const pair = (key, tlsKey = pem.key) => secret(key, { 'tls.crt': pem.certificate, 'tls.key': tlsKey })
const common = [
  gatewayBaseObjects[0],
  ...backend('shop/tea', '10.20.3.4'),
  ...backend('blog/tea', '10.20.3.5'),
  pair('shop/good'),
  pair('blog/good'),
]
const https = (...names) => ({
  protocol: 'HTTPS',
  port: 443,
  tls: { certificateRefs: names.map((name) => ({ name })) },
})
const tls = { protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } }
const withRefs = (...certificateRefs) => ({ ...https(), tls: { certificateRefs } })
const ownAddress = { gateway: { controllerName: 'kubewire/ingress-ts', assumedClasses: [] } }
const withSpec = (one, spec) => ({ ...one, spec: { ...one.spec, ...spec } })

/**
 * Builds an HTTPRoute and a TLSRoute each for the namespace `shop` on the listener `l1`, and for `blog` on the less
 * specific `l0`.
 */
function routesOf(broader = 'shop/edge') {
  const [namespace, name] = broader.split('/')
  const onOwn = { parentRefs: [{ name: 'edge', sectionName: 'l1' }], hostnames: [host] }
  const onBroader = { parentRefs: [{ namespace, name, sectionName: 'l0' }], hostnames: ['*.own.example'] }
  return ['HTTPRoute', 'TLSRoute'].flatMap((kind) => [
    { ...httpRoute('pay', onOwn), kind },
    { ...httpRoute('blog/all', onBroader, 5), kind },
  ])
}

/** Returns the namespace whose route gets a connection for a host on port 443. */
function receiverOf(objects, flags, name = host) {
  const pipeline = new SimulatedCluster([...common, ...objects], flags).updatePipeline()
  const { ports, streams = [], passthrough = [] } = pipeline.model().gateway
  const passed = [...streams, ...passthrough].flatMap(({ hosts }) => hosts)
  const exact = passed.find(({ hostname }) => hostname === name)
  const terminates = passthrough[0]?.own?.httpsHostnames.includes(name)
  const stream = exact ?? (terminates ? undefined : passed.find(({ hostname }) => hostname === '*.own.example'))
  if (stream !== undefined) return stream.route?.namespace
  const socket = String(ports.find(({ scheme }) => scheme === 'https')?.localPort ?? 'https')
  const request = { host: name, uri: '/', args: '', method: 'GET', headers: new Map() }
  return matchGateway(allDynamicData(pipeline.outputs).routes, socket, request)?.matches[0]?.source[1]
}

const faults = [
  ['a missing Secret', https('absent')],
  ['a wrong key', https('wrong'), [pair('shop/wrong', pem.otherKey)]],
  ['a malformed Secret', https('junk'), [secret('shop/junk', { 'tls.crt': 'junk', 'tls.key': 'junk' })]],
  ['a Secret in another namespace without a ReferenceGrant', withRefs({ name: 'good', namespace: 'blog' })],
  ['a reference to another kind', withRefs({ name: 'good', kind: 'ConfigMap' })],
  ['no certificateRefs', withRefs()],
  ['HTTPS in the mode Passthrough', { ...https('good'), tls: tls.tls }],
  ['TLS in the mode Terminate and a missing Secret', { ...https('absent'), protocol: 'TLS' }],
  ['an unknown protocol', { ...https('good'), protocol: 'example.org/QUIC' }],
  ['filters', { ...https('good'), filters: {} }],
  ['TLS with filters', { ...tls, filters: {} }],
  ['no usable route kind', { ...https('good'), allowedRoutes: { kinds: [{ kind: 'TCPRoute' }] } }],
  ['TLS with no usable route kind', { ...tls, allowedRoutes: { kinds: [{ kind: 'TCPRoute' }] } }],
]

describe.each([
  ['HTTPS on its own address', https('good'), ownAddress],
  ['TLS on its own address', tls, ownAddress],
  ['HTTPS on the shared address', https('good'), {}],
])('alongside a wildcard listener for %s', (_, broader, flags) => {
  const edgeWith = (...own) =>
    gateway('shop/edge', [{ ...broader, hostname: '*.own.example' }, ...own.map((one) => ({ ...one, hostname: host }))])
  const receivers = (objects) =>
    [host, 'x.own.example'].map((name) => receiverOf([...objects, ...routesOf()], flags, name))

  it.each([
    ['HTTPS', https('good')],
    ['TLS', tls],
  ])('a valid %s listener gets the connections for its host', (_, own) => {
    expect(receivers([edgeWith(own)])).toEqual(['shop', 'blog'])
  })

  it.each(faults)('the host of a listener with %s does not fall through to the wildcard', (_, own, more = []) => {
    expect(receivers([edgeWith(own), ...more])).toEqual([undefined, 'blog'])
  })

  it.each([
    ['HTTPS', https('good')],
    ['TLS', tls],
  ])('the host of two conflicting %s listeners does not fall through to the wildcard', (_, own) => {
    expect(receivers([edgeWith(own, own)])).toEqual([undefined, 'blog'])
  })

  it('a listener with one missing and one valid certificate serves its host', () => {
    expect(receivers([edgeWith(https('absent', 'good'))])).toEqual(['shop', 'blog'])
  })
})

const validation = { caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'absent' }] }
const withoutCa = { tls: { frontend: { default: { validation } } } }
const parameters = { infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'rules' } } }

it('the host of a listener with a missing CA does not fall through to a wildcard TLS listener', () => {
  const edge = gateway('shop/edge', [
    { ...tls, hostname: '*.own.example' },
    { ...https('good'), hostname: host },
  ])
  expect(receiverOf([withSpec(edge, withoutCa), ...routesOf()], ownAddress)).toBeUndefined()
})

it('the host of a TLS listener on a Gateway with auth-url does not fall through to a wildcard HTTPS listener', () => {
  const edge = gateway('shop/edge', [
    { ...https('good'), hostname: '*.own.example' },
    { ...tls, hostname: host },
  ])
  const rules = configMap('shop/rules', { 'auth-url': 'http://sso.example/check' })
  expect(receiverOf([withSpec(edge, parameters), rules, ...routesOf()], ownAddress)).toBeUndefined()
})

describe("alongside another namespace's Gateway on the shared address", () => {
  const theirs = (hostname, minute = 5) => gateway('blog/edge', [{ ...https('good'), hostname }], minute)
  const edge = (own = https('good'), minute = 0) => gateway('shop/edge', [{}, { ...own, hostname: host }], minute)
  const set = gatewayObject('ListenerSet', 'set', {
    parentRef: { name: 'edge' },
    listeners: [{ name: 'pay', ...https('good'), hostname: host }],
  })
  const admitsSets = { allowedListeners: { namespaces: { from: 'Same' } } }
  const broken = [
    ['a missing Secret', [edge(https('absent'))]],
    ['missing parameters', [withSpec(edge(), parameters)]],
    ['an address that is not supported', [withSpec(edge(), { addresses: [{ type: 'NamedAddress', value: 'a' }] })]],
    ['client validation', [withSpec(edge(), withoutCa)]],
    ['a rejected parent', [withSpec(gateway('shop/edge'), { ...parameters, ...admitsSets }), set]],
    ['TLS without --enable-ssl-passthrough', [edge(tls)], { sslPassthrough: false }],
  ]

  it.each(broken)('the host of a listener with %s does not go to the other Gateway', (_, objects, flags = {}) => {
    for (const hostname of ['*.own.example', host])
      expect(receiverOf([...objects, theirs(hostname), ...routesOf('blog/edge')], flags)).toBeUndefined()
  })

  it.each(broken)('a newer listener with %s does not take the host from an older route', (_, objects, flags = {}) => {
    const newer = objects.map((one) => ({
      ...one,
      metadata: { ...one.metadata, creationTimestamp: '2026-02-01T00:00:00Z' },
    }))
    for (const hostname of ['*.own.example', host])
      expect(receiverOf([...newer, theirs(hostname), ...routesOf('blog/edge')], flags)).toBe('blog')
  })

  it('an invalid wildcard listener does not lose the hosts of its routes to a newer listener', () => {
    const broader = gateway('shop/edge', [{}, { ...https('absent'), hostname: '*.own.example' }])
    expect(receiverOf([broader, theirs(host), ...routesOf('blog/edge')], {})).toBeUndefined()
  })

  it('the host of an invalid listener does not fall through to a catch-all Ingress with a server block', () => {
    const catchAll = simpleIngress('blog/all', { 'ssl-ciphers': 'HIGH' }, { host: '' })
    const pipeline = new SimulatedCluster([...common, edge(https('absent')), catchAll, routesOf()[0]]).updatePipeline()
    expect(pipeline.baseConfig.printWithClasses([])).toContain(`server_name ${host};`)
    expect(allDynamicData(pipeline.outputs).routes).toHaveProperty([`Xhttps ${host}`])
  })
})

describe('the status of a listener', () => {
  const statusOf = (cluster) => {
    const [{ listeners }] = cluster.updatePipeline().model().gateway.resolution.gateways
    const { status, reason } = listeners[0].conditions.find(({ type }) => type === 'ResolvedRefs')
    return [status, reason, listeners[0].fault === undefined]
  }

  it('reports InvalidCertificateRef for one of two certificates, while the listener still serves', () => {
    const cluster = new SimulatedCluster([...common, gateway('shop/edge', [https('good', 'absent')])])
    expect(statusOf(cluster)).toEqual(['False', 'InvalidCertificateRef', true])
  })

  it('reports InvalidCertificateRef for an invalid renewal, while the last valid certificate is served', () => {
    const cluster = new SimulatedCluster([...common, gateway('shop/edge', [https('good')])])
    const sound = ['True', 'ResolvedRefs', true]
    expect(statusOf(cluster)).toEqual(sound)
    expect(statusOf(cluster.put(pair('shop/good', pem.otherKey)))).toEqual(['False', 'InvalidCertificateRef', true])
    expect(statusOf(cluster.put(pair('shop/good')))).toEqual(sound)
  })
})

describe('a TLS listener in the mode Terminate', () => {
  const terminating = { ...https('good'), protocol: 'TLS', hostname: host }
  const wildcard = { ...https('good'), hostname: '*.own.example' }
  const edge = (...listeners) => gateway('shop/edge', listeners)
  const withSet = (own, later) => [
    withSpec(edge(own), { allowedListeners: { namespaces: { from: 'Same' } } }),
    {
      ...edge(),
      kind: 'ListenerSet',
      spec: { parentRef: { name: 'edge' }, listeners: [{ name: 'later', ...later }] },
    },
  ]
  const exempt = { tls: { frontend: { default: { validation }, perPort: [{ port: 443, tls: {} }] } } }
  const outcomes = (objects, flags) => {
    const { resolution } = new SimulatedCluster([...common, ...objects], flags).updatePipeline().model().gateway
    return resolution.gateways[0].listeners.map(({ fault, supportedKinds }) => fault?.message ?? supportedKinds.join())
  }
  const http = 'HTTPRoute,GRPCRoute'
  const conflict = expect.stringContaining('cannot share port 443')

  it.each([
    ['serves only TLSRoutes', [edge(terminating)], ['TLSRoute']],
    ['is rejected beside HTTPS', [edge(terminating, wildcard)], [conflict, http]],
    ['is accepted with HTTPS on another port', [edge(terminating, { ...wildcard, port: 8443 })], ['TLSRoute', http]],
    ["is rejected in a ListenerSet on the Gateway's HTTPS port", withSet(wildcard, terminating), [http, conflict]],
    ['keeps its port against HTTPS in a ListenerSet', withSet(terminating, wildcard), ['TLSRoute', conflict]],
    [
      'is rejected if the Gateway validates clients',
      [withSpec(edge(terminating), withoutCa)],
      [expect.stringContaining('client certificates')],
    ],
    [
      'is accepted on a port that is exempt from client validation',
      [withSpec(edge(terminating), exempt)],
      ['TLSRoute'],
    ],
  ])('%s', (_, objects, expected) => {
    expect(outcomes(objects, ownAddress)).toEqual(expected)
  })

  it('is rejected on the shared address', () => {
    expect(outcomes([edge(terminating)], {})).toEqual([expect.stringContaining('needs --gateway-service-type')])
  })
})
