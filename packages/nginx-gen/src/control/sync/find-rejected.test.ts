import { expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { acceptPipelineOutput } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import {
  backendTlsPolicy,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  withBaseObjects,
} from '../../fixtures/sync-objects.ts'
import { fakeNginxTest } from '../../fixtures/sync-simulation.ts'
import { nginxRejectedMarker } from '../../read/config-map/setting-problems.ts'
import { findEntriesToQuarantine } from './find-rejected.ts'

const slow = (name) => simpleIngress(name, { 'proxy-next-upstream-timeout': '13' })
const twice = (name, kind, path) =>
  simpleIngress(name, { [`${kind}-snippet`]: 'location /twice {}' }, { host: 'a.example.org', path })
const ca = (text) => ({ 'ca.crt': text + pem.certificate })
const verifying = simpleIngress('a', { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/ca' })

/** Creates a cluster whose `objects` nginx has accepted, and then applies `changes`. */
function changed(objects, changes) {
  const cluster = new SimulatedCluster(withBaseObjects(objects))
  if (objects.length > 0) acceptPipelineOutput(cluster)
  return cluster.put(...changes)
}

/** Runs the search, quarantines its findings, and returns their kinds and keys. */
async function search(cluster, test = fakeNginxTest) {
  const found = await findEntriesToQuarantine(cluster.updatePipeline(), async (candidate) => test(candidate), 1)
  for (const entry of found) cluster.pipeline.quarantine.add(entry)
  return found.map(({ kind, key }) => `${kind} ${key}`)
}

it.each([
  ['nothing in a valid cluster', [], [simpleIngress('a')], []],
  ['a new invalid Ingress', [], [slow('a')], ['ingress shop/a']],
  [
    'an accepted Ingress whose Secret has become invalid',
    [verifying, secret('shop/ca', ca(''))],
    [secret('shop/ca', ca('REJECTED\n'))],
    ['ingress shop/a'],
  ],
  [
    'the newer of two conflicting Ingresses',
    [settingsConfigMap(snippetSettings), twice('z', 'server', '/z')],
    [twice('a', 'configuration', '/')],
    ['ingress shop/a'],
  ],
  [
    'an invalid setting before an invalid Ingress',
    [],
    [slow('a'), settingsConfigMap({ 'client-body-timeout': '666', hsts: 'false' })],
    ['setting client-body-timeout'],
  ],
  [
    'an invalid CA of a BackendTLSPolicy',
    [httpRoute('r')],
    [backendTlsPolicy(), configMap('shop/ca', ca('REJECTED\n'))],
    ['content shop/ca@'],
  ],
  [
    'an invalid setting, and not a valid CA that was added with it',
    [httpRoute('r')],
    [backendTlsPolicy(), configMap('shop/ca', ca('')), settingsConfigMap({ 'client-body-timeout': '666' })],
    ['setting client-body-timeout'],
  ],
])('finds %s', async (_, objects, changes, wanted) => {
  expect(await search(changed(objects, changes))).toEqual(wanted)
})

it('finds the setting, and not a new CA, if the setting fails only together with an Ingress', async () => {
  const cluster = changed(
    [httpRoute('r'), simpleIngress('a')],
    [backendTlsPolicy(), configMap('shop/ca', ca('')), settingsConfigMap({ 'ssl-reject-handshake': 'true' })],
  )
  const withoutServerBlocks = ({ text }) =>
    text.includes('server_name settings.invalid') ? { message: 'no' } : undefined
  expect(await search(cluster, withoutServerBlocks)).toEqual(['setting ssl-reject-handshake'])
})

it('finds a setting and then a CA if both are invalid', async () => {
  const cluster = changed(
    [httpRoute('r')],
    [backendTlsPolicy(), configMap('shop/ca', ca('REJECTED\n')), settingsConfigMap({ 'client-body-timeout': '666' })],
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
      [httpRoute('r'), backendTlsPolicy(), configMap('shop/ca', ca(''))],
      [settingsConfigMap({ 'keep-alive': '71' })],
    )
    const undo = () => cluster.put(settingsConfigMap({})).updatePipeline()
    const conflict = ({ text }) => {
      if (when === 'during') undo()
      return text.includes('keepalive_timeout 71') && text.includes('proxy_ssl_verify on')
        ? { message: 'no' }
        : undefined
    }
    expect(await search(cluster, conflict)).toEqual(['content shop/ca@'])
    expect(cluster.updatePipeline().quarantine.list('content').length).toBe(when === 'after' ? 1 : 0)
    const { quarantine, baseConfig, outputs } = undo()
    expect(quarantine.list('content')).toEqual([])
    expect(baseConfig.printWithClasses(outputs.settingsClasses.values())).toContain('proxy_ssl_verify on')
  },
)

it('finds one new invalid Ingress with three tests that omit the accepted Ingresses', async () => {
  const texts = []
  const cluster = changed(
    ['b', 'c', 'd'].map((name) => simpleIngress(name, { 'upstream-vhost': name, 'ssl-ciphers': 'HIGH' })),
    [slow('a')],
  )
  await search(cluster, (candidate) => texts.push(candidate.text) && fakeNginxTest(candidate))
  expect(texts.map((text) => text.includes('b.example.org'))).toEqual(Array(3).fill(false))
})

it('finds nothing if every test fails from the first one that includes a new Ingress', async () => {
  let count = 0
  const test = () => (++count > 1 ? { message: 'no disk' } : undefined)
  expect(await search(changed([simpleIngress('b')], [simpleIngress('a')]), test)).toEqual([])
})

it.each([
  ['once if the error quotes its annotation', 'invalid value "13"', 1],
  ['twice if the error could come from the machine', 'out of memory', 2],
])('tests each of several new Ingresses alone %s', async (_, message, times) => {
  let rejections = 0
  const test = (candidate) => fakeNginxTest(candidate) && ++rejections && { message }
  expect(await search(changed([], [slow('a'), slow('b')]), test)).toHaveLength(2)
  expect(rejections).toBe(1 + 2 * times)
})

it('throws if nginx rejects even a configuration without settings', async () => {
  await expect(
    search(changed([], [settingsConfigMap({ hsts: 'false' })]), () => ({ message: 'no disk' })),
  ).rejects.toThrow('no disk')
})

it('falls back to the last good global-auth-url, and denies requests once nginx rejects that too', async () => {
  const auth = (path) => ({ 'global-auth-url': `http://auth.example.org/${path}` })
  const cluster = changed(
    [simpleIngress('a'), settingsConfigMap({ ...auth('$tier'), hsts: 'false' })],
    [settingsConfigMap(auth('new/$tier'))],
  )
  const used = () => cluster.updatePipeline().settings.configMapData['global-auth-url']
  expect([await search(cluster), used()]).toEqual([['setting global-auth-url'], 'http://auth.example.org/$tier'])
  expect([await search(cluster), used()]).toEqual([['setting global-auth-url'], nginxRejectedMarker])
  expect(cluster.pipeline.quarantine.lastGood.settings.hsts).toBe('false')
})

it('finds two invalid settings in two searches', async () => {
  const cluster = changed(
    [],
    [simpleIngress('a'), settingsConfigMap({ 'client-body-timeout': '666', 'proxy-next-upstream-timeout': '13' })],
  )
  expect([await search(cluster), await search(cluster)]).toEqual([
    ['setting client-body-timeout'],
    ['setting proxy-next-upstream-timeout'],
  ])
})

it('throws if a quarantined setting without a last good value is found again', async () => {
  const cluster = changed([], [settingsConfigMap({ 'global-auth-url': 'http://auth.example.org/' })])
  const answers = () => {
    let count = 0
    // Only the tests without settings pass: two in the search, and the two control tests.
    return () => ([2, 3, 4, 6].includes(++count) ? undefined : { message: 'no' })
  }
  expect(await search(cluster, answers())).toEqual(['setting global-auth-url'])
  await expect(search(cluster, answers())).rejects.toThrow('no')
})
