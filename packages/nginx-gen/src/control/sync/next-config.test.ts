import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { SimulatedCluster } from '../../fixtures/sync-cluster.ts'
import { settingsConfigMap, simpleIngress, teaServiceObjects, withBaseObjects } from '../../fixtures/sync-objects.ts'
import { NextConfig } from './next-config.ts'

const timeout = (seconds, name = 'a') => simpleIngress(name, { 'proxy-next-upstream-timeout': String(seconds) })
const pair = secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key })

/** Returns the configuration after a change, given an nginx that runs the configuration before it. */
function nextAfter(objects, change) {
  const cluster = new SimulatedCluster(withBaseObjects(objects))
  const running = new NextConfig(cluster.updatePipeline(), undefined)
  return new NextConfig(change(cluster).updatePipeline(), running)
}

it.each([
  ['is kept after its Ingress changes', [timeout(61)], [timeout(62)], 'proxy_next_upstream_timeout 61', 1],
  [
    'is dropped when the ConfigMap changes',
    [timeout(61)],
    [timeout(62), settingsConfigMap({ hsts: 'false' })],
    'proxy_next_upstream_timeout 61',
    0,
  ],
  [
    'is dropped if it names a file',
    [pair, simpleIngress('a', { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/cert' })],
    [simpleIngress('a')],
    'proxy_ssl_certificate',
    0,
  ],
])('an unused settings class %s', (_, objects, changes, directive, count) => {
  const { text, settingsClasses, usedSettingsClasses } = nextAfter(objects, (cluster) => cluster.put(...changes))
  expect([text.includes(directive), settingsClasses.length - usedSettingsClasses.length]).toEqual([count > 0, count])
})

it('keeps at most 64 unused settings classes', () => {
  const pipeline = new SimulatedCluster(teaServiceObjects).updatePipeline()
  const { settings, baseConfig, usedSettingsClasses } = new NextConfig(pipeline, undefined)
  const unused = Array.from({ length: 65 }, (_, at) => ({ ...usedSettingsClasses[0], name: `@class-${at}` }))
  expect(new NextConfig(pipeline, { settings, baseConfig, settingsClasses: unused }).settingsClasses).toHaveLength(
    usedSettingsClasses.length + 64,
  )
})

it('amend() adds the data and files that are pushed during the reload', () => {
  const next = new NextConfig(
    new SimulatedCluster([...teaServiceObjects, simpleIngress('a')]).updatePipeline(),
    undefined,
  )
  const routes = { 'a.example.org': null, 'b.example.org': 'new' }
  next.addPushedChange({ backends: { b: 'new' }, servers: { s: 'new' }, certificates: { c: 'new' }, routes }, [
    { name: 'passwd' },
  ])
  expect(next).toMatchObject({
    data: {
      backends: { 'shop-tea-80': expect.any(String), b: 'new' },
      servers: { s: 'new' },
      certificates: { c: 'new' },
      routes: { 'b.example.org': 'new' },
    },
    files: [{ content: 'PEM' }, { name: 'passwd' }],
    routesPushedSinceRender: routes,
  })
  expect(next.data.routes).not.toHaveProperty(['a.example.org'])
})
