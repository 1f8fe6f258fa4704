import { expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backendTlsPolicy,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  withBaseObjects,
} from '../../fixtures/sync-objects.ts'
import { SubsetRenderer } from './subset-renderer.ts'

const block = (name, options = {}) => simpleIngress(name, { 'ssl-ciphers': 'HIGH' }, options)
const hostsOf = ({ text }) => text.match(/(?<=server_name )\w+(?=\.example\.org)/g) ?? []

it('renders only the Ingresses of each part, whatever the cluster does meanwhile', () => {
  const [a, b] = [block('a'), block('b', { tlsSecretName: 'cert' })]
  const cluster = new SimulatedCluster(withBaseObjects([a, b]))
  const trial = new SubsetRenderer(cluster.updatePipeline())
  cluster.remove(a).put(block('c'))
  expect([[a], [a, b], [b]].map((ingresses) => hostsOf(trial.render({ ingresses })))).toEqual([
    ['a'],
    ['a', 'b'],
    ['b'],
  ])
})

it('has the settings of a part or else those in use, and the other ConfigMaps as they are', () => {
  const objects = [
    settingsConfigMap({ 'keep-alive': '70', 'add-headers': 'shop/more' }),
    configMap('shop/more', { 'X-Tea': 'green' }),
  ]
  const trial = new SubsetRenderer(new SimulatedCluster(objects).updatePipeline())
  const found = (part) => trial.render({ ingresses: [], ...part }).text.match(/keepalive_timeout 7\ds|X-Tea/gi)
  expect(found({ settings: { 'keep-alive': '71' } })).toEqual(['keepalive_timeout 71s'])
  expect(found({})).toEqual(expect.arrayContaining(['keepalive_timeout 70s', expect.stringMatching(/X-Tea/i)]))
})

it('does not decide the owners of hosts again', () => {
  // The edited Ingress is older, but the other one had the host first.
  const route = httpRoute('bar/r', { hostnames: ['other.example'] })
  const a = block('a', { creationMinute: 1 })
  const cluster = new SimulatedCluster(withBaseObjects([route, a]), { hostOwnership: true })
  cluster.updatePipeline()
  cluster.put(httpRoute('bar/r', { hostnames: ['a.example.org'] }))
  expect(hostsOf(new SubsetRenderer(cluster.updatePipeline()).render({ ingresses: [a] }))).toEqual(['a'])
})

it('leaves out the contents that a part names, and those that are quarantined', () => {
  const pipeline = new SimulatedCluster(
    withBaseObjects([httpRoute('r'), backendTlsPolicy(), configMap('shop/ca', { 'ca.crt': pem.certificate })]),
  ).updatePipeline()
  const verifies = (trial, excludedContents) =>
    trial
      .render({ ingresses: [], excludedContentKeys: excludedContents })
      .text.includes('proxy_ssl_trusted_certificate /files/')
  const trial = new SubsetRenderer(pipeline)
  expect([verifies(trial, ['shop/ca@']), verifies(trial), trial.gatewayContentKeys()]).toEqual([
    false,
    true,
    ['shop/ca@'],
  ])
  pipeline.quarantine.add({ kind: 'content', key: 'shop/ca@', reason: 'no' })
  expect(verifies(new SubsetRenderer(pipeline))).toBe(false)
})

it('has the last good pair of a half-rotated Secret', () => {
  const pair = (key) => secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': key })
  const cluster = new SimulatedCluster([pair(pem.key)], { defaultCertificate: 'shop/cert' })
  cluster.updatePipeline()
  const { files } = new SubsetRenderer(cluster.put(pair(pem.otherKey)).updatePipeline()).render({ ingresses: [] })
  expect(files.map(({ content }) => content)).toEqual([expect.stringContaining(pem.key.trim())])
})
