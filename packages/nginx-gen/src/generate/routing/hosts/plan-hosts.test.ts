import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { ingress } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { configMap, secret } from '../../../fixtures/objects.ts'
import { pem } from '../../../fixtures/pem.ts'
import { translateCluster } from '../../translate-cluster.ts'
import { renderRouted } from '../render-routed.ts'

const prefix = 'nginx.ingress.kubernetes.io/'

function host(name: string, annotations: { readonly [name: string]: string } = {}, path = '/'): KubeObject {
  const named = Object.fromEntries(Object.entries(annotations).map(([key, value]) => [prefix + key, value]))
  const backend = { service: { name: 'tea', port: { number: 80 } } }
  const paths = [{ path, pathType: 'ImplementationSpecific', backend }]
  return ingress(`shop/${name.replaceAll(/[^a-z0-9]/g, '-')}`, { rules: [{ host: name, http: { paths } }] }, named)
}

const settings = {
  'allow-snippet-annotations': 'true',
  'annotations-risk-level': 'Critical',
}

/** Maps each host to the reason for its server block, or to `undefined` if it is served from the routing table. */
function plan(
  objects: readonly KubeObject[],
  data: { readonly [key: string]: string } = settings,
): { readonly [host: string]: string | undefined } {
  const all = [...objects, configMap('shop/settings', data), secret('shop/authority', { 'ca.crt': pem.certificate })]
  const { value } = translateCluster(snapshotOf(all), { watchWithoutClass: true, configMap: 'shop/settings' })
  return Object.fromEntries(
    renderRouted(value).hosts.map((one) => [one.host, one.kind === 'static' ? one.reason : undefined]),
  )
}

describe('choosing between a server block and the routing table', () => {
  it.each([
    ['client certificates', { 'auth-tls-secret': 'shop/authority' }, /client certificates/],
    ['ciphers', { 'ssl-ciphers': 'HIGH' }, /ciphers/],
    ['a server snippet', { 'server-snippet': 'more_set_headers "X-A: b";' }, /server-snippet/],
    ['a regex alias', { 'server-alias': '~^t[a-z]+\\.example\\.org$' }, /pattern/],
  ])('a host with %s gets a server block', (_, annotations, reason) => {
    expect(plan([host('a.example.org', annotations)])['a.example.org']).toMatch(reason)
  })

  it('a host gets a server block if its snippet reads capture groups of the path', () => {
    const annotations = { 'use-regex': 'true', 'configuration-snippet': 'more_set_headers "X-Id: $1";' }
    expect(plan([host('a.example.org', annotations, '/x/(.*)')])['a.example.org']).toMatch(/groups/)
    const harmless = { ...annotations, 'configuration-snippet': 'more_set_headers "X-Id: $host";' }
    expect(plan([host('a.example.org', harmless, '/x/(.*)')])['a.example.org']).toBeUndefined()
  })

  it('a host with auth-url and limit-rps is served from the routing table', () => {
    const found = plan([host('a.example.org', { 'auth-url': 'http://auth.example.org/', 'limit-rps': '5' })])
    expect(found).toEqual({ _: undefined, 'a.example.org': undefined })
  })
})

it.each([
  ['a pattern alias', host('a.example.org', { 'server-alias': '~^b\\..*$' })],
  ['a wildcard host', host('*.example.org', { 'ssl-ciphers': 'HIGH' })],
  ['an Ingress without a host', host('', { 'ssl-ciphers': 'HIGH' })],
])('the server block of %s does not force other hosts into server blocks', (_, other) => {
  const found = plan([other, host('b.example.org'), host('*.shop.example.org')])
  expect([found['b.example.org'], found['*.shop.example.org']]).toEqual([undefined, undefined])
})

it('every host gets a server block with ssl-reject-handshake', () => {
  const found = plan([host('a.example.org')], { 'ssl-reject-handshake': 'true' })
  expect(Object.values(found).every((reason) => reason !== undefined)).toBe(true)
})
