import { expect, it } from 'vitest'
import { configMap, secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { SimulatedCluster } from '../../testing/sync-cluster.ts'
import { httpRoute, settings, site, tlsPolicy, withBasics } from '../../testing/sync-objects.ts'
import { SubsetRenderer } from './subset-renderer.ts'

const block = (name, options = {}) => site(name, { 'ssl-ciphers': 'HIGH' }, options)
const hostsOf = ({ text }) => text.match(/(?<=server_name )\w+(?=\.example\.org)/g) ?? []

it('renders only the Ingresses of each part, whatever the cluster does meanwhile', () => {
  const [a, b] = [block('a'), block('b', { tls: 'cert' })]
  const cluster = new SimulatedCluster(withBasics([a, b]))
  const trial = new SubsetRenderer(cluster.updated())
  cluster.remove(a).put(block('c'))
  expect([[a], [a, b], [b]].map((ingresses) => hostsOf(trial.render({ ingresses })))).toEqual([
    ['a'],
    ['a', 'b'],
    ['b'],
  ])
})

it('has the settings of a part or else those in use, and the other ConfigMaps as they are', () => {
  const objects = [
    settings({ 'keep-alive': '70', 'add-headers': 'shop/more' }),
    configMap('shop/more', { 'X-Tea': 'green' }),
  ]
  const trial = new SubsetRenderer(new SimulatedCluster(objects).updated())
  const found = (part) => trial.render({ ingresses: [], ...part }).text.match(/keepalive_timeout 7\ds|X-Tea/gi)
  expect(found({ settings: { 'keep-alive': '71' } })).toEqual(['keepalive_timeout 71s'])
  expect(found({})).toEqual(expect.arrayContaining(['keepalive_timeout 70s', expect.stringMatching(/X-Tea/i)]))
})

it('does not decide the owners of hosts again', () => {
  // The edited Ingress is older, but the other one had the host first.
  const route = httpRoute('bar/r', { hostnames: ['other.example'] })
  const a = block('a', { minute: 1 })
  const cluster = new SimulatedCluster(withBasics([route, a]), { hostOwnership: true })
  cluster.updated()
  cluster.put(httpRoute('bar/r', { hostnames: ['a.example.org'] }))
  expect(hostsOf(new SubsetRenderer(cluster.updated()).render({ ingresses: [a] }))).toEqual(['a'])
})

it('leaves out the contents that a part names, and those that are quarantined', () => {
  const pipeline = new SimulatedCluster(
    withBasics([httpRoute('r'), tlsPolicy(), configMap('shop/ca', { 'ca.crt': pem.certificate })]),
  ).updated()
  const verifies = (trial, excludedContents) =>
    trial.render({ ingresses: [], excludedContents }).text.includes('proxy_ssl_trusted_certificate /files/')
  const trial = new SubsetRenderer(pipeline)
  expect([verifies(trial, ['shop/ca@']), verifies(trial), trial.contents()]).toEqual([false, true, ['shop/ca@']])
  pipeline.quarantine.add({ kind: 'content', key: 'shop/ca@', reason: 'no' })
  expect(verifies(new SubsetRenderer(pipeline))).toBe(false)
})

it('has the last good pair of a half-rotated Secret', () => {
  const pair = (key) => secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': key })
  const cluster = new SimulatedCluster([pair(pem.key)], { defaultCertificate: 'shop/cert' })
  cluster.updated()
  const { files } = new SubsetRenderer(cluster.put(pair(pem.otherKey)).updated()).render({ ingresses: [] })
  expect(files.map(({ content }) => content)).toEqual([expect.stringContaining(pem.key.trim())])
})
