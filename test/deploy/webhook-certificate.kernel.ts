// The ingress chart's admission webhook on kube-apiserver, installed with `helm template` and with `helm upgrade`.
// There is no kubelet: the test runs the Jobs with their ServiceAccount, and serves the Secret that the Pods would mount.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { originalBinary, type RealApiServer, startRealApiServer, whyNoOriginals } from '../harness/api-server.ts'
import { bundleDaemon } from '../harness/daemon.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import { root } from './render-chart.ts'

const reason = whyNoDaemons() ?? whyNoOriginals('server', 'kube-apiserver', 'helm', 'kubectl')
if (reason !== undefined) console.log(`webhook-certificate.kernel.ts skipped: ${reason}`)

const chart = join(root, 'deploy/ingress-ts/chart')
const mockWebhook = `
  const [cert, key, address] = process.argv.slice(1)
  require('node:https').createServer({ cert: atob(cert), key: atob(key) }, async (request, response) => {
    const { apiVersion, kind, request: { uid } } = await require('node:stream/consumers').json(request)
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ apiVersion, kind, response: { uid, allowed: false, status: { message: 'reviewed' } } }))
  }).listen(443, address)`

describe.skipIf(reason !== undefined)("the webhook's certificate", () => {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-webhook-'))
  let netns: Netns
  let api: RealApiServer
  beforeAll(async () => {
    netns = await createNetns('webhook')
    api = await startRealApiServer(netns)
  })
  afterAll(async () => {
    await api?.close()
    await netns?.close()
    rmSync(directory, { recursive: true })
  })

  const env = () => ({ KUBECONFIG: api.kubeconfig, HOME: directory })
  const run = (name, line, input) =>
    netns.mustRun(originalBinary(name), line.split(' '), { env: env(), input, timeoutMs: 120_000 })
  const get = async (what) => JSON.parse(await run('kubectl', `get ${what} -o json`))

  async function runJob(namespace, name) {
    const { serviceAccountName, containers } = (await get(`-n ${namespace} job ${name}`)).spec.template.spec
    const token = (await run('kubectl', `-n ${namespace} create token ${serviceAccountName}`)).trim()
    const config = { ...JSON.parse(readFileSync(api.kubeconfig, 'utf8')), users: [{ name: 'admin', user: { token } }] }
    const KUBECONFIG = join(directory, name)
    writeFileSync(KUBECONFIG, JSON.stringify(config))
    const args = [await bundleDaemon('ingress-ts'), ...containers[0].args.slice(1)]
    return netns.run(process.execPath, args, { env: { KUBECONFIG }, timeoutMs: 120_000 })
  }

  /** Serves the Secret of the release's Pods at the webhook's Service. */
  async function startPod(namespace) {
    const { volumes } = (await get(`-n ${namespace} deployment ${namespace}-controller`)).spec.template.spec
    const { secretName } = volumes.find(({ name }) => name === 'webhook-cert').secret
    const { data } = await get(`-n ${namespace} secret ${secretName}`)
    const { clusterIP } = (await get(`-n ${namespace} service ${namespace}-admission`)).spec
    await netns.addAddresses([clusterIP])
    const pod = netns.start({
      program: process.execPath,
      args: ['-e', mockWebhook, data['tls.crt'], data['tls.key'], clusterIP],
    })
    onTestFinished(async () => {
      await pod.stop()
      await run('kubectl', `delete validatingwebhookconfiguration ${namespace}-admission`)
    })
  }

  async function expectReview() {
    const spec = { defaultBackend: { service: { name: 'web', port: { number: 80 } } } }
    const path = '/apis/networking.k8s.io/v1/namespaces/default/ingresses?dryRun=All'
    const write = async () =>
      (await api.request('POST', path, { body: { metadata: { name: 'web' }, spec } })).body.message
    await expect.poll(write, { timeout: 60_000 }).toContain('denied the request: reviewed')
  }

  it('comes from the Jobs of helm template, and survives the next sync', async () => {
    const sync = async () => {
      const flags = '-n argo --set fullnameOverride=argo --kube-version 1.34.0'
      await run('kubectl', 'apply -f -', await run('helm', `template a ${chart} ${flags}`))
      for (const permission of ['-n argo create secrets', 'patch validatingwebhookconfigurations/argo-admission']) {
        const line = `auth can-i ${permission} --as system:serviceaccount:argo:argo-admission`
        await expect.poll(() => run('kubectl', line), { timeout: 60_000 }).toBe('yes\n')
      }
      const jobs = await Promise.all(['create', 'patch'].map((step) => runJob('argo', `argo-admission-${step}`)))
      expect(jobs).toMatchObject([0, 0].map((exitCode) => ({ exitCode, stderr: '' })))
    }
    await run('kubectl', 'create namespace argo')
    await sync()
    await startPod('argo')
    await expectReview()
    const trusted = async () => (await get('validatingwebhookconfiguration argo-admission')).webhooks
    const before = await trusted()
    await sync()
    expect(await trusted()).toEqual(before)

    await run('kubectl', '-n argo patch secret argo-admission-tls -p {"data":{"tls.crt":"bm9uZQ=="}}')
    const damaged = await runJob('argo', 'argo-admission-patch')
    expect(damaged).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('no valid certificate') })
    expect(await trusted()).toEqual(before)
  })

  it('stays through helm upgrade from the released chart, as do the replicas', async () => {
    const released = execFileSync('git', ['archive', 'ab71c910', 'deploy/ingress-ts/chart'], { cwd: root })
    execFileSync('tar', ['-x', '-C', directory], { input: released })
    const flags =
      '-n helm --set fullnameOverride=helm,controller.hostPort.enabled=true,controller.ingressClassResource.name=b'
    await run('helm', `install b ${directory}/deploy/ingress-ts/chart --create-namespace ${flags}`)
    await startPod('helm')
    await run('helm', `upgrade b ${chart} ${flags}`)
    await expectReview()
    expect((await get('-n helm jobs')).items).toEqual([])
    expect((await get('-n helm deployment helm-controller')).spec.replicas).toBe(2)
  })
})
