// The finalizer of a GatewayClass, with kube-apiserver, helm, and the chart's permissions for the controller.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gateway } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasHelm, root } from '../deploy/render-chart.ts'
import { originalBinary, type RealApiServer, startRealApiServer, whyNoOriginals } from '../harness/api-server.ts'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { ingressArgs, ingressEnv } from '../harness/ingress-launch.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import type { RunningProgram } from '../harness/process.ts'

const missing = whyNoIngress() ?? whyNoOriginals('server', 'kube-apiserver', 'kubectl')
if (missing !== undefined) console.log(`gateway-class.kernel.ts is skipped: ${missing}`)

describe.skipIf(missing !== undefined || !hasHelm)('the finalizer of a GatewayClass', () => {
  const finalizer = 'gateway-exists-finalizer.gateway.networking.k8s.io'
  const group = '/apis/gateway.networking.k8s.io/v1'
  const [classPath, gateways] = [`${group}/gatewayclasses/kubewire`, `${group}/namespaces/default/gateways`]
  let [netns, api, controller, dir]: [Netns?, RealApiServer?, RunningProgram?, string?] = []
  const run = (program, words) => netns.mustRun(program, [`--kubeconfig=${api.kubeconfig}`, ...words.split(' ')])
  const install = () =>
    run(
      'helm',
      `upgrade --install edge ${root}/deploy/ingress-ts/chart --set gatewayAPI.enabled=true,fullnameOverride=edge`,
    )
  const finalizers = () =>
    expect.poll(
      async () => {
        const { status, body } = await api.request('GET', classPath)
        return status === 404 ? 'deleted' : (body.metadata.finalizers ?? [])
      },
      { timeout: 30_000 },
    )
  const create = async (path, body) => expect((await api.request('POST', path, { body })).status).toBe(201)
  const start = async () => {
    const token = (await run(originalBinary('kubectl'), 'create token edge')).trim()
    writeFileSync(
      `${dir}/kubeconfig`,
      readFileSync(api.kubeconfig, 'utf8').replace('"token":"admin"', `"token":"${token}"`),
    )
    controller = await startDaemon({
      daemon: 'ingress-ts',
      netns,
      args: [
        ...ingressArgs(`${dir}/kubeconfig`, `${dir}/run`),
        ...['--nginx-user=root', '--enable-gateway-api'],
        ...['--disable-leader-election', '--publish-status-address=192.0.2.1'],
      ],
      env: ingressEnv('default', 'edge-0'),
    })
  }

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kw-class-'))
    netns = await createNetns('class')
    api = await startRealApiServer(netns)
    for (const one of gatewayApiDefinitions())
      await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', one)
    await run(originalBinary('kubectl'), 'wait --for=condition=Established crd --all')
    const spec = { containers: [{ name: 'controller', image: 'controller' }] }
    await create('/api/v1/namespaces/default/pods', { metadata: { name: 'edge-0' }, spec })
    await install()
    await start()
  })
  afterAll(async () => {
    await controller?.stop()
    await api?.close()
    await netns?.close()
    rmSync(dir, { recursive: true, force: true })
  })

  it('keeps a deleted class until its last Gateway is gone, and leaves other finalizers alone', async () => {
    const patch = (list) =>
      api.request('PATCH', classPath, {
        body: { metadata: { finalizers: list } },
        contentType: 'application/merge-patch+json',
      })
    await patch(['example.org/other'])
    for (const name of ['a', 'b']) await create(gateways, gateway(`default/${name}`, [{ hostname: `${name}.test` }]))
    await finalizers().toEqual(['example.org/other', finalizer])
    await patch([finalizer])
    await api.request('DELETE', classPath)
    await api.request('DELETE', `${gateways}/a`)
    await expect
      .poll(async () => JSON.stringify((await api.request('GET', `${gateways}/b`)).body.status), { timeout: 30_000 })
      .toContain('"reason":"Programmed"')
    await finalizers().toEqual([finalizer])
    await api.request('DELETE', `${gateways}/b`)
    await finalizers().toBe('deleted')
  })

  it('is removed when the last replica stops', async () => {
    await install()
    await create(gateways, gateway('default/a'))
    await finalizers().toEqual([finalizer])
    await controller.stop('SIGTERM')
    await finalizers().toEqual([])
    await start()
    await finalizers().toEqual([finalizer])
  })

  it('does not hold up helm uninstall, and a new installation takes the class over', async () => {
    await run('helm', 'uninstall edge --wait --timeout 20s')
    await controller.stop('SIGTERM')
    await install()
    await start()
    await api.request('DELETE', `${gateways}/a`)
    await finalizers().toEqual([])
  })
})
