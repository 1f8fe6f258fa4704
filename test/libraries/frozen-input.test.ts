// The main exports do not modify their arguments: deeply frozen input gives the same result as writable input.

import { readdirSync, readFileSync } from 'node:fs'
import { diff, explain, lint } from '@kubewire/analysis'
import { createResolver } from '@kubewire/dns-core'
import { createInformer } from '@kubewire/informer'
import { connectCluster } from '@kubewire/informer/connect'
import { Services } from '@kubewire/informer/resources'
import { buildRuleset, generateRules, proxyOptions } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { generateNginx, renderConfig, translateIngresses } from '@kubewire/nginx-gen'
import { assertThat, loadCluster } from '@kubewire/testing'
import { expect, it, onTestFinished } from 'vitest'

function deepFreeze(value) {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || Object.isFrozen(value)) return value
  for (const member of Object.values(Object.freeze(value))) deepFreeze(member)
  return value
}

const directory = new URL('../../examples/ci/manifests/', import.meta.url)
const texts = readdirSync(directory).map((name) => readFileSync(new URL(name, directory), 'utf8'))
const manifests = () => texts.flatMap((text) => parseManifests(text, 'a.yaml').objects)
const url = 'https://shop.example.org/api'

it.each([
  ...['iptables', 'nftables'].map((mode) => [
    `generateRules for ${mode}`,
    (given, objects) => {
      const previous = given(generateRules(objects, given({ mode, isPreview: true })))
      return [previous, generateRules(given(objects.toReversed()), given({ mode, isPreview: true, previous }))]
    },
  ]),
  [
    'generateNginx',
    (given, objects) => {
      const options = given({ isPreview: true, resolvers: ['10.96.0.10'] })
      const previous = given(generateNginx(objects, options))
      const { files, problems } = generateNginx(given(objects.toReversed()), given({ ...options, previous }))
      return [previous.files, files, problems]
    },
  ],
  [
    'createResolver',
    (given, objects) => {
      const previous = given(createResolver(objects, given({ isPreview: true })))
      const query = given({ questions: [{ type: 'A', name: 'API.shop.svc.cluster.local' }], additionals: [] })
      return createResolver(objects, given({ isPreview: true, previous })).answer(query, given({ transport: 'udp' }))
    },
  ],
  [
    'buildRuleset',
    (given, objects) =>
      buildRuleset(manifestSnapshot(objects).snapshot, given(proxyOptions(given({ family: 4, nodeName: 'a' }))))
        .problems,
  ],
  ['renderConfig', (given, objects) => renderConfig(given(translateIngresses(snapshotOf(objects)).value))],
  ['lint', (given, objects) => lint(objects, given({ skip: [], ingress: { ingressClass: 'nginx' } }))],
  ['diff', (given, objects) => diff(objects, given(objects.slice(0, -1)), given({}))],
  ['explain', (given, objects) => explain(objects, given({ from: '', to: url, headers: [] }), given({}))],
  [
    'loadCluster',
    async (given, objects) => {
      const cluster = loadCluster(objects, given({ ingress: { ingressClass: 'nginx' } }))
      await assertThat(cluster).toReach('deploy/shop/web', 'svc/shop/api:80', given({ headers: [] }))
      return [cluster.rules(), cluster.zone(), cluster.routes(), cluster.connections(), cluster.nginxConfig()]
    },
  ],
])('%s accepts frozen arguments', async (_, call) => {
  expect(await call(deepFreeze, deepFreeze(manifests()))).toEqual(await call((value) => value, manifests()))
})

it('connectCluster and createInformer accept frozen arguments', async () => {
  const server = await createMiniApiServer(deepFreeze({ isPlainHttp: true }))
  onTestFinished(() => server.close())
  const cluster = await connectCluster(deepFreeze({ server: server.url, env: {} }))
  onTestFinished(() => cluster.close())
  const body = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
  await cluster.request(deepFreeze({ method: 'POST', path: '/api/v1/namespaces/default/services', body }))
  const informer = createInformer(cluster.source(Services, deepFreeze({ namespace: 'default' })), deepFreeze({}))
  onTestFinished(() => informer.close())
  await informer.start().synced(deepFreeze({}))
  expect(informer.store.get('web', 'default')).toBeDefined()
})
