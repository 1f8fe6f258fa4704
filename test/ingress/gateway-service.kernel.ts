// Rejected Services of Gateways and upgrades of the CRDs, with kube-apiserver and real nginx.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { endpointSlice, gateway, gatewayObject, httpRoute, ruleTo } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { originalBinary, type RealApiServer, startRealApiServer, whyNoOriginals } from '../harness/api-server.ts'
import { startDaemon } from '../harness/daemon.ts'
import { startEchoServer } from '../harness/echo-process.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { httpGet } from '../harness/http-get.ts'
import { ingressArgs, ingressEnv } from '../harness/ingress-launch.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import type { RunningProgram } from '../harness/process.ts'
import { addresses, configMap, service } from './lab/objects.ts'

const missing = whyNoIngress() ?? whyNoOriginals('server', 'kube-apiserver', 'kubectl')
const group = 'gateway.networking.k8s.io'
const rangesKey = 'load-balancer-source-ranges'
/** Without a policy, the API server rejects two families. */
const rejected = { 'ip-families': 'IPv4, IPv6' }

/** The CRDs, with these versions of TCPRoute and BackendTLSPolicy. Only the first is served. */
const definitions = (...names) =>
  gatewayApiDefinitions().map((one) => {
    if (!['TCPRoute', 'BackendTLSPolicy'].includes(one.spec.names.kind)) return one
    const alpha = one.spec.names.kind === 'TCPRoute' ? 'v1alpha2' : 'v1alpha3'
    const versions = names.map((name, at) => ({
      ...one.spec.versions[0],
      name: name === 'alpha' ? alpha : name,
      served: at === 0,
      storage: at === 0,
    }))
    return { ...one, spec: { ...one.spec, versions } }
  })

describe.skipIf(missing !== undefined)('with kube-apiserver', () => {
  let [netns, api, controller, dir]: [Netns?, RealApiServer?, RunningProgram?, string?] = []
  const kubectl = (words, input?) =>
    netns.mustRun(
      originalBinary('kubectl'),
      [`--kubeconfig=${api.kubeconfig}`, `--cache-dir=${dir}/cache`, ...words.split(' ')],
      { input },
    )
  const apply = (...items) =>
    kubectl('apply --server-side --force-conflicts -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const install = async (...versions) => {
    await apply(...definitions(...versions))
    await kubectl('wait --for=condition=Established crd --all')
    // It has the versions of the kinds.
    rmSync(`${dir}/cache`, { recursive: true })
  }
  const eventually = (read) => expect.poll(read, { timeout: 60_000 })
  const start = async (type = 'LoadBalancer') => {
    await controller?.stop()
    controller = await startDaemon({
      daemon: 'ingress-ts',
      netns,
      args: [
        ...ingressArgs(api.kubeconfig, `${dir}/run`),
        ...['--nginx-user=root', '--enable-gateway-api', '--disable-leader-election'],
        ...['--publish-status-address=192.0.2.1', '--update-status-on-shutdown=false'],
        ...[`--gateway-service-type=${type}`, '--gateway-endpoints-service=default/controller'],
      ],
      env: ingressEnv('default', 'edge-0'),
      isReady: (daemon) => daemon.output().includes('initial sync is complete'),
    })
  }
  const services = '/api/v1/namespaces/default/services'
  const serviceOf = async (name) =>
    (await api.request('GET', `${services}?labelSelector=${group}/gateway-name%3D${name}`)).body.items[0]
  const statusOf = async (name) =>
    (await api.request('GET', `/apis/${group}/v1/namespaces/default/gateways/${name}`)).body.status
  const programmed = async (name) => (await statusOf(name))?.conditions.find(({ type }) => type === 'Programmed')
  /** The reason of `Programmed`, and the ranges of the Service. */
  const stateOf = (name) =>
    eventually(async () => [(await programmed(name))?.reason, (await serviceOf(name))?.spec.loadBalancerSourceRanges])
  const answerOf = async (name) => {
    const port = (await serviceOf(name))?.spec.ports[0].targetPort
    return (await httpGet(netns, `http://127.0.0.1:${port}/`).catch(() => ({ status: 0 }))).status
  }
  const configure = (name, data) => apply(configMap('default', name, data))
  const create = (name, data, spec = {}) =>
    apply(
      configMap('default', name, data),
      gateway(`default/${name}`, [{}], {
        infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name } },
        ...spec,
      }),
      httpRoute(`default/${name}`, [ruleTo('web')], { parentRefs: [{ name }], hostnames: undefined }),
    )
  /** Gives the Service an address, as a cloud does. */
  const provision = async (name) => {
    await eventually(() => serviceOf(name)).toBeDefined()
    await api.request('PATCH', `${services}/${(await serviceOf(name)).metadata.name}/status`, {
      body: { status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } } },
      contentType: 'application/merge-patch+json',
    })
    await eventually(() => programmed(name)).toMatchObject({ status: 'True' })
  }

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kw-service-'))
    netns = await createNetns('service')
    await netns.addAddresses([addresses.victim])
    await startEchoServer(netns, [{ name: 'web', protocol: 'http', address: addresses.victim, port: 8080 }])
    api = await startRealApiServer(netns, ['--feature-gates=StrictIPCIDRValidation=true'])
    await install('alpha')
    await apply(
      gatewayObject('GatewayClass', 'kubewire', { controllerName: 'kubewire/ingress-ts' }),
      endpointSlice('default/controller', ['192.0.2.100']),
      ...service('default', 'web', [addresses.victim]),
    )
    await start()
  })
  afterAll(async () => {
    await controller?.stop()
    await api?.close()
    await netns?.close()
    rmSync(dir, { recursive: true, force: true })
  })

  it('source ranges with host bits apply', async () => {
    await create('bits', { [rangesKey]: '203.0.113.7/24' })
    await provision('bits')
    await stateOf('bits').toEqual(['Programmed', ['203.0.113.0/24']])
  })

  it('a rejected update applies its narrower ranges, and is reported until it is corrected', async () => {
    await create('edge', {})
    await provision('edge')
    await configure('edge', { ...rejected, [rangesKey]: '203.0.113.0/24' })
    await stateOf('edge').toEqual(['ServiceRejected', ['203.0.113.0/24']])
    const condition = await programmed('edge')
    expect(condition).toMatchObject({ status: 'False', message: expect.stringContaining('spec.ipFamilyPolicy') })
    expect([(await statusOf('edge')).addresses.length, await answerOf('edge')]).toEqual([1, 200])
    await stateOf('bits').toEqual(['Programmed', ['203.0.113.0/24']])

    await configure('edge', { ...rejected, [rangesKey]: '203.0.0.0/16' })
    await start()
    await eventually(() => controller.output()).toContain('failed to update the Service')
    expect(await programmed('edge')).toEqual(condition)
    await stateOf('edge').toEqual(['ServiceRejected', ['203.0.113.0/24']])

    await configure('edge', { [rangesKey]: '203.0.113.0/24' })
    await stateOf('edge').toEqual(['Programmed', ['203.0.113.0/24']])
    await configure('edge', {})
    await stateOf('edge').toEqual(['Programmed', undefined])
  })

  it.each([{}, { 'service-type': 'ClusterIP' }])(
    'the ranges of a rejected update go when it becomes %j',
    async (data) => {
      await configure('edge', { ...rejected, [rangesKey]: '203.0.113.0/24' })
      await stateOf('edge').toEqual(['ServiceRejected', ['203.0.113.0/24']])
      await configure('edge', data)
      await stateOf('edge').toEqual(['Programmed', undefined])
      await eventually(
        async () => (await serviceOf('edge')).metadata.annotations['kubewire/partial-update'],
      ).toBeUndefined()
    },
  )

  it('a changed load balancer class is reported, and applies only when the Service is deleted', async () => {
    const parametersRef = { group: '', kind: 'ConfigMap', namespace: 'default', name: 'eks' }
    const classOf = async () => (await serviceOf('nlb'))?.spec.loadBalancerClass
    await configure('eks', { 'load-balancer-class': 'a.test/nlb' })
    await apply(gatewayObject('GatewayClass', 'eks', { controllerName: 'kubewire/ingress-ts', parametersRef }))
    await create('nlb', {}, { gatewayClassName: 'eks' })
    await provision('nlb')
    const { name, uid } = (await serviceOf('nlb')).metadata
    for (const data of [{}, { 'load-balancer-class': 'b.test/nlb' }]) {
      await configure('eks', { 'load-balancer-class': 'a.test/nlb' })
      await stateOf('nlb').toEqual(['Programmed', undefined])
      await configure('eks', data)
      await eventually(() => programmed('nlb')).toMatchObject({
        reason: 'ServiceRejected',
        message: expect.stringContaining(`restore load-balancer-class, or delete Service default/${name}`),
      })
      expect([(await serviceOf('nlb')).metadata.uid, await classOf(), await answerOf('nlb')]).toEqual([
        uid,
        'a.test/nlb',
        200,
      ])
    }
    await kubectl(`delete service ${name}`)
    await eventually(classOf).toBe('b.test/nlb')
    await provision('nlb')
  })

  it('a new Service that a quota rejects is reported, and created when the quota goes', async () => {
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'none' } }
    const hard = { 'services.loadbalancers': '0' }
    await apply({ ...quota, spec: { hard } })
    // Admission reads the status, which no controller writes here.
    await kubectl(
      `patch resourcequota none --subresource=status -p ${JSON.stringify({ status: { hard, used: hard } })}`,
    )
    await create('new', {})
    await eventually(() => programmed('new')).toMatchObject({
      reason: 'ServiceRejected',
      message: expect.stringContaining('quota'),
    })
    await kubectl('delete resourcequota none')
    await provision('new')
  })

  it('a TCPRoute and a BackendTLSPolicy are followed from an alpha version to v1', async () => {
    const spec = { parentRefs: [{ name: 'tcp' }], rules: [{ backendRefs: [{ name: 'web', port: 80 }] }] }
    await apply(gateway('default/tcp', [{ protocol: 'TCP', port: 5432 }]), {
      ...gatewayObject('TCPRoute', 'default/db', spec),
      apiVersion: `${group}/v1alpha2`,
    })
    await eventually(() => answerOf('tcp')).toBe(200)
    await install('v1', 'alpha')
    await eventually(() => controller.output()).toMatch(/tcproutes: 404/)
    expect(await answerOf('tcp')).toBe(200)
    await kubectl(`delete --raw /apis/${group}/v1/namespaces/default/tcproutes/db`)
    await apply(
      gatewayObject('BackendTLSPolicy', 'default/web', {
        targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
        validation: { hostname: 'web.test', wellKnownCACertificates: 'System' },
      }),
    )
    // The backend does not speak TLS.
    await eventually(async () => [await answerOf('tcp'), await answerOf('bits')]).toEqual([0, 502])
    await eventually(() => kubectl('get backendtlspolicy web -o json')).toContain('"ancestors"')
    await kubectl('delete backendtlspolicy web')
    await eventually(() => answerOf('bits')).toBe(200)
  })

  it("with NodePort as the default, a Gateway's own ranges close it, and those of its class are reported", async () => {
    const parametersRef = { group: '', kind: 'ConfigMap', namespace: 'default', name: 'class' }
    await apply(
      configMap('default', 'class', { [rangesKey]: '203.0.113.0/24' }),
      gatewayObject('GatewayClass', 'ranged', { controllerName: 'kubewire/ingress-ts', parametersRef }),
    )
    await create('classed', {}, { gatewayClassName: 'ranged' })
    await start('NodePort')
    await stateOf('classed').toEqual(['SourceRangesNotApplied', undefined])
    await eventually(() => programmed('bits')).toMatchObject({
      reason: 'Invalid',
      message: expect.stringContaining('NodePort'),
    })
    // The condition comes even before the Service has been created.
    await eventually(async () => [await answerOf('classed'), await answerOf('bits')]).toEqual([200, 0])

    await configure('bits', { 'allowlist-source-range': '203.0.113.0/24', 'external-traffic-policy': 'Local' })
    await stateOf('bits').toEqual(['Programmed', undefined])
    await eventually(() => answerOf('bits')).toBe(403)

    await configure('class', {})
    await stateOf('classed').toEqual(['Programmed', undefined])
  })
})
