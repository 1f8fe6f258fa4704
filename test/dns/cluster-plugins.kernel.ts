// k8s_gateway, and with it the watches of plugins, in the daemon, the command line and the chart.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gateway, httpRoute, ingress, namespace, ruleTo, service } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished } from 'vitest'
import { hasHelm, one, render, root } from '../deploy/render-chart.ts'
import { bundleDaemon } from '../harness/daemon.ts'
import { startDaemonWorld } from './daemon-world.ts'

const patiently = { timeout: 60_000, interval: 100 }
const corefile = (lines) => `.:{{port}} {
ready :{{other0}}
kubernetes cluster.local {\nkubeconfig {{kubeconfig}}\n}
k8s_gateway example.org {\n${lines}\n}
cache 300
}`
const web = (ip) => ({
  ...ingress('shop/web', { rules: [{ host: 'web.example.org' }] }),
  status: { loadBalancer: { ingress: [{ ip }] } },
})

async function start(lines) {
  const prepare = (api) => api.apply(namespace('shop'), web('192.0.2.1'))
  const world = await startDaemonWorld(corefile(lines), { prepare })
  onTestFinished(() => world.close())
  await expect.poll(async () => (await world.get(world.others[0], '/ready')).status, patiently).toBe(200)
  const addressOf = (name) => async () => {
    const reply = await world.ask(`${name}.example.org. A`)
    return reply?.answer[0]?.data.address ?? reply?.rcode
  }
  const reload = (text) => {
    world.writeCorefile(corefile(text))
    process.kill(world.daemon.pid, 'SIGUSR1')
  }
  return { ...world, addressOf, reload }
}

it('follows an Ingress through the cache, and keeps it over a reload without the API server', async () => {
  const { api, daemon, addressOf, reload } = await start('ttl 300')
  for (let i = 0; i < 4; i++) expect(await addressOf('web')()).toBe('192.0.2.1')
  api.apply(web('192.0.2.2'))
  await expect.poll(addressOf('web'), patiently).toBe('192.0.2.2')
  await api.close()
  reload('ttl 200')
  await daemon.waitUntil(() => daemon.output().includes('Reloading complete'))
  expect(await addressOf('web')()).toBe('192.0.2.2')
  reload('resources Node')
  await daemon.waitUntil(() => daemon.output().includes('Restart failed'))
  expect(await addressOf('web')()).toBe('192.0.2.2')
})

it('is ready without the CRDs of routes, and answers for routes once they are installed', async () => {
  const { api, addressOf } = await start('resources HTTPRoute Ingress\nkubeconfig {{kubeconfig}}')
  expect(await addressOf('web')()).toBe('192.0.2.1')
  for (const definition of gatewayApiDefinitions()) api.apply(definition)
  api.apply({ ...gateway('shop/edge'), status: { addresses: [{ type: 'IPAddress', value: '192.0.2.9' }] } })
  const route = httpRoute('shop/route', [ruleTo('web')])
  api.apply({ ...route, spec: { ...route.spec, parentRefs: [{ name: 'edge' }], hostnames: ['route.example.org'] } })
  await expect.poll(addressOf('route'), patiently).toBe('192.0.2.9')
})

it('is ready with the permissions of k8s_gateway 1.8, even if a Service asks for its endpoints', async () => {
  const db = service('shop/db')
  const prepare = (api) => {
    api.apply(web('192.0.2.1'), {
      ...db,
      metadata: { ...db.metadata, annotations: { 'k8s-gateway.dns/resolve-endpoints': 'true' } },
    })
    api.faults.inject({ kind: 'forbidden', resource: 'endpointslices', times: 0 })
  }
  const text = '.:{{port}} {\nready :{{other0}}\nk8s_gateway example.org {\nkubeconfig {{kubeconfig}}\n}\n}'
  const world = await startDaemonWorld(text, { prepare })
  onTestFinished(() => world.close())
  await expect.poll(async () => (await world.get(world.others[0], '/ready')).status, patiently).toBe(200)
  expect((await world.ask('web.example.org. A')).answer[0].data.address).toBe('192.0.2.1')
})

it('is known to kubewire dns explain', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-gateway-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'offline'), '. {\nk8s_gateway example.org {\ncontrollerService shop/tea\n}\n}')
  const words = ['dns', 'explain', 'shop.example.org', '--corefile', 'offline', '-f', join(root, 'examples/shop')]
  const run = spawnSync(process.execPath, [await bundleDaemon('kubewire'), ...words], { cwd: dir, encoding: 'utf8' })
  expect(run.stdout + run.stderr).toContain('plugin k8s_gateway: NOERROR, shop.example.org. 60 IN A 10.96.10.1')
})

it.skipIf(!hasHelm).each([
  [{}, false],
  [{ k8sGateway: null }, false],
  [{ k8sGateway: { enabled: true } }, true],
  [{ servers: [{ port: 53, plugins: [{ name: 'k8s_gateway' }] }] }, true],
  [{ rbac: { extraRules: [{ apiGroups: ['networking.k8s.io'], resources: ['ingresses'], verbs: ['list'] }] } }, true],
])('with the values %j, the chart allows Ingresses: %s', (values, isAllowed) => {
  const { rules } = one(render('coredns-ts', values), 'ClusterRole')
  expect(rules.some(({ resources }) => resources.includes('ingresses'))).toBe(isAllowed)
})
