import { expect, it } from 'vitest'
import { rejectedValue } from '../../read/config-map/parse.ts'
import { configMap, secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { accept } from '../../testing/sync-checks.ts'
import { SimulatedCluster } from '../../testing/sync-cluster.ts'
import { httpRoute, settings, site, tlsPolicy, withBasics, withSnippets } from '../../testing/sync-objects.ts'
import { rejectionOf } from '../../testing/sync-simulation.ts'
import { findRejected } from './find-rejected.ts'

const slow = (name) => site(name, { 'proxy-next-upstream-timeout': '13' })
const twice = (name, kind, path) =>
  site(name, { [`${kind}-snippet`]: 'location /twice {}' }, { host: 'a.example.org', path })
const ca = (text) => ({ 'ca.crt': text + pem.certificate })
const verifying = site('a', { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/ca' })

/** Creates a cluster whose `objects` nginx has accepted, and then applies `changes`. */
function changed(objects, changes) {
  const cluster = new SimulatedCluster(withBasics(objects))
  if (objects.length > 0) accept(cluster)
  return cluster.put(...changes)
}

/** Runs the search, quarantines its findings, and returns their kinds and keys. */
async function search(cluster, test = rejectionOf) {
  const found = await findRejected(cluster.updated(), async (candidate) => test(candidate), 1)
  for (const entry of found) cluster.pipeline.quarantine.add(entry)
  return found.map(({ kind, key }) => `${kind} ${key}`)
}

it.each([
  ['nothing in a valid cluster', [], [site('a')], []],
  ['a new invalid Ingress', [], [slow('a')], ['ingress shop/a']],
  [
    'an accepted Ingress whose Secret has become invalid',
    [verifying, secret('shop/ca', ca(''))],
    [secret('shop/ca', ca('REJECTED\n'))],
    ['ingress shop/a'],
  ],
  [
    'the newer of two conflicting Ingresses',
    [settings(withSnippets), twice('z', 'server', '/z')],
    [twice('a', 'configuration', '/')],
    ['ingress shop/a'],
  ],
  [
    'an invalid setting before an invalid Ingress',
    [],
    [slow('a'), settings({ 'client-body-timeout': '666', hsts: 'false' })],
    ['setting client-body-timeout'],
  ],
  [
    'an invalid CA of a BackendTLSPolicy',
    [httpRoute('r')],
    [tlsPolicy(), configMap('shop/ca', ca('REJECTED\n'))],
    ['content shop/ca@'],
  ],
  [
    'an invalid setting, and not a valid CA that was added with it',
    [httpRoute('r')],
    [tlsPolicy(), configMap('shop/ca', ca('')), settings({ 'client-body-timeout': '666' })],
    ['setting client-body-timeout'],
  ],
])('finds %s', async (_, objects, changes, wanted) => {
  expect(await search(changed(objects, changes))).toEqual(wanted)
})

it('finds the setting, and not a new CA, if the setting fails only together with an Ingress', async () => {
  const cluster = changed(
    [httpRoute('r'), site('a')],
    [tlsPolicy(), configMap('shop/ca', ca('')), settings({ 'ssl-reject-handshake': 'true' })],
  )
  const withoutServerBlocks = ({ text }) =>
    text.includes('server_name settings.invalid') ? { message: 'no' } : undefined
  expect(await search(cluster, withoutServerBlocks)).toEqual(['setting ssl-reject-handshake'])
})

it('finds a setting and then a CA if both are invalid', async () => {
  const cluster = changed(
    [httpRoute('r')],
    [tlsPolicy(), configMap('shop/ca', ca('REJECTED\n')), settings({ 'client-body-timeout': '666' })],
  )
  expect([await search(cluster), await search(cluster)]).toEqual([
    ['setting client-body-timeout'],
    ['content shop/ca@'],
  ])
})

it.each(['during', 'after'])(
  'releases a CA when the setting that it conflicts with is removed %s the search',
  async (when) => {
    const cluster = changed(
      [httpRoute('r'), tlsPolicy(), configMap('shop/ca', ca(''))],
      [settings({ 'keep-alive': '71' })],
    )
    const undo = () => cluster.put(settings({})).updated()
    const conflict = ({ text }) => {
      if (when === 'during') undo()
      return text.includes('keepalive_timeout 71') && text.includes('proxy_ssl_verify on')
        ? { message: 'no' }
        : undefined
    }
    expect(await search(cluster, conflict)).toEqual(['content shop/ca@'])
    expect(cluster.updated().quarantine.list('content').length).toBe(when === 'after' ? 1 : 0)
    const { quarantine, baseConfig, outputs } = undo()
    expect(quarantine.list('content')).toEqual([])
    expect(baseConfig.textWith(outputs.classes.values())).toContain('proxy_ssl_verify on')
  },
)

it('finds one new invalid Ingress with three tests that omit the accepted Ingresses', async () => {
  const texts = []
  const cluster = changed(
    ['b', 'c', 'd'].map((name) => site(name, { 'upstream-vhost': name, 'ssl-ciphers': 'HIGH' })),
    [slow('a')],
  )
  await search(cluster, (candidate) => texts.push(candidate.text) && rejectionOf(candidate))
  expect(texts.map((text) => text.includes('b.example.org'))).toEqual(Array(3).fill(false))
})

it('finds nothing if every test fails from the first one that includes a new Ingress', async () => {
  let count = 0
  const test = () => (++count > 1 ? { message: 'no disk' } : undefined)
  expect(await search(changed([site('b')], [site('a')]), test)).toEqual([])
})

it.each([
  ['once if the error quotes its annotation', 'invalid value "13"', 1],
  ['twice if the error could come from the machine', 'out of memory', 2],
])('tests each of several new Ingresses alone %s', async (_, message, times) => {
  let rejections = 0
  const test = (candidate) => rejectionOf(candidate) && ++rejections && { message }
  expect(await search(changed([], [slow('a'), slow('b')]), test)).toHaveLength(2)
  expect(rejections).toBe(1 + 2 * times)
})

it('throws if nginx rejects even a configuration without settings', async () => {
  await expect(search(changed([], [settings({ hsts: 'false' })]), () => ({ message: 'no disk' }))).rejects.toThrow(
    'no disk',
  )
})

it('falls back to the last good global-auth-url, and denies requests once nginx rejects that too', async () => {
  const auth = (path) => ({ 'global-auth-url': `http://auth.example.org/${path}` })
  const cluster = changed([site('a'), settings({ ...auth('$tier'), hsts: 'false' })], [settings(auth('new/$tier'))])
  const used = () => cluster.updated().settings.texts['global-auth-url']
  expect([await search(cluster), used()]).toEqual([['setting global-auth-url'], 'http://auth.example.org/$tier'])
  expect([await search(cluster), used()]).toEqual([['setting global-auth-url'], rejectedValue])
  expect(cluster.pipeline.quarantine.lastGood.settings.hsts).toBe('false')
})

it('finds two invalid settings in two searches', async () => {
  const cluster = changed(
    [],
    [site('a'), settings({ 'client-body-timeout': '666', 'proxy-next-upstream-timeout': '13' })],
  )
  expect([await search(cluster), await search(cluster)]).toEqual([
    ['setting client-body-timeout'],
    ['setting proxy-next-upstream-timeout'],
  ])
})

it('throws if a quarantined setting without a last good value is found again', async () => {
  const cluster = changed([], [settings({ 'global-auth-url': 'http://auth.example.org/' })])
  const answers = () => {
    let count = 0
    // Only the tests without settings pass: two in the search, and the two control tests.
    return () => ([2, 3, 4, 6].includes(++count) ? undefined : { message: 'no' })
  }
  expect(await search(cluster, answers())).toEqual(['setting global-auth-url'])
  await expect(search(cluster, answers())).rejects.toThrow('no')
})
