import { describe, expect, it } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  gateway,
  gatewayClass,
  ingress,
  object,
  route,
  routeRuleTo,
  streamRoute,
  withLoadBalancerStatus,
} from '../../fixtures/objects.ts'
import { parseConnectionTarget } from '../read-question.ts'

const byHeader = { to: 'https://203.0.113.7/', headers: ['Host: shop.test'], isComplete: true }
const noted = { notes: /server name is taken to be shop.test.*client sends none.*--resolve/ }
const byName = { to: 'https://shop.test/', headers: [], resolve: 'shop.test:443:203.0.113.7' }

describe('an Ingress', () => {
  const tls = [{ hosts: ['shop.test'], secretName: 'tls' }]
  const site = (annotations = {}) =>
    withLoadBalancerStatus(ingress('x', ['/ Prefix a'], annotations, { tls }), '203.0.113.7')
  const passthrough = site({ 'ssl-passthrough': 'true' })

  itAnswers([...app('a'), site()], { ...byHeader, ingress: { sslPassthrough: true } }, [
    ['routes by the Host header', [], {}, 'reaches a', noted],
    ['passes TLS through by it', [passthrough], {}, 'reaches a', noted],
    ['or by the URL with --resolve', [passthrough], byName, 'reaches a'],
    [
      'takes no Secret of another namespace',
      [object('v1 Secret', 'b/tls')],
      byName,
      'reaches a',
      { notes: /namespace b/ },
    ],
  ])
})

describe('a Gateway', () => {
  const edge = (listener) =>
    gateway('edge', { listeners: [{ name: 'a', port: 443, ...listener }], addresses: [{ value: '203.0.113.7' }] })
  const https = { protocol: 'HTTPS', tls: { options: { 'x.test/certificate': 'a' } } }
  const named = [edge({ ...https, hostname: 'shop.test' }), route('x', [routeRuleTo('a')])]
  const tls = [
    edge({ protocol: 'TLS', tls: { mode: 'Passthrough' } }),
    streamRoute('TLSRoute', 'a', { hostnames: ['shop.test'] }),
  ]

  itAnswers([...app('a'), gatewayClass('other')], byHeader, [
    ['chooses an HTTPS listener by the Host header', named, {}, 'reaches a', noted],
    ['or by the URL with --resolve', named, byName, 'reaches a'],
    ['needs none for a listener without a hostname', [edge(https), route('x', [routeRuleTo('a')])], {}, 'reaches a'],
    ['chooses a TLSRoute by the Host header', tls, {}, 'reaches a', noted],
    ['also with --resolve', tls, byName, 'reaches a'],
  ])
})

it.each([
  ['https://shop.test/', 'other.test:443:192.0.2.1'],
  ['https://shop.test/', 'shop.test:80:192.0.2.1'],
  ['https://shop.test/', 'shop.test:443:name.test'],
  ['shop.test:443', 'shop.test:443:192.0.2.1'],
])('rejects %s with --resolve %s', (to, resolve) => {
  expect(() => parseConnectionTarget({ to, resolve })).toThrow('--resolve')
})
