// `kubewire explain` against the real API server: every fault of the table, and a user with a Role in one namespace.
// No controller runs there, so the test writes the Pods' status and the EndpointSlices.

import { manifestObjects } from '@kubewire/kube-model/infer'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { kubewire, startServer } from '../api/test-servers.ts'
import { noRealServer } from '../informer/real-server.ts'
import { cases, outcomeOf, shop } from './shop.ts'

const crd = (group, version, kind, plural, scope = 'Namespaced') => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, for a test' } },
  spec: {
    group,
    scope,
    names: { kind, plural },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
})

describe.skipIf(noRealServer !== undefined)('explain on a real API server', () => {
  let server: Awaited<ReturnType<typeof startServer>>
  const installed = new Map()
  const ask = async (line, kubeconfig = server.kubeconfig) => {
    const { data, notes } = await kubewire(`explain ${line} --kubeconfig ${kubeconfig} -o json`)
    return data === '' ? notes : JSON.parse(data)
  }

  /** Makes the cluster hold the shop with this fault; only what differs is replaced. */
  async function install(fault) {
    const objects = shop()
    fault(objects)
    const given = Object.values(objects)
    const slices = manifestObjects(given).filter(({ kind }) => kind === 'EndpointSlice')
    const wanted = new Map([...given, ...slices].map((object) => [JSON.stringify(object), object]))
    for (const [key, object] of installed) {
      if (wanted.has(key)) continue
      await server.remove(object)
      installed.delete(key)
    }
    for (const [key, object] of wanted) {
      if (installed.has(key)) continue
      await server.create([object])
      installed.set(key, object)
      if (object.kind === 'Namespace')
        await server.create([
          { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: object.metadata.name } },
        ])
    }
  }

  beforeAll(async () => {
    server = await startServer('real')
    const gateway = 'gateway.networking.k8s.io'
    await server.create([
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: 'kube-system' } },
      crd(gateway, 'v1', 'GatewayClass', 'gatewayclasses', 'Cluster'),
      crd(gateway, 'v1', 'Gateway', 'gateways'),
      crd(gateway, 'v1', 'HTTPRoute', 'httproutes'),
      crd('cilium.io', 'v2', 'CiliumNetworkPolicy', 'ciliumnetworkpolicies'),
    ])
    await vi.waitFor(
      () => server.cluster.request({ method: 'GET', path: '/apis/cilium.io/v2/ciliumnetworkpolicies' }),
      20_000,
    )
  })
  afterAll(() => server?.close())

  it.each(cases)('%s', async (_, fault, to, ...expected) => {
    await install(fault)
    const diagnosis = await ask(`${to} --from pod/shop/web`)
    expect(outcomeOf(diagnosis), JSON.stringify(diagnosis)).toEqual(expected)
  })

  it('a Role in one namespace gives answers there, and unknown beyond it', async () => {
    const apiVersion = 'rbac.authorization.k8s.io/v1'
    const metadata = { name: 'reader', namespace: 'shop' }
    await install(() => {})
    await server.create([
      { apiVersion, kind: 'Role', metadata, rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list'] }] },
      {
        apiVersion,
        kind: 'RoleBinding',
        metadata,
        roleRef: { kind: 'Role', name: 'reader' },
        subjects: [{ kind: 'User', name: 'dev' }],
      },
    ])
    const dev = server.writeKubeconfig('dev', { as: 'dev' }, 'shop')
    await vi.waitFor(
      async () => expect(await ask('http://api --from pod/web', dev)).toMatchObject({ verdict: 'reaches' }),
      10_000,
    )
    expect(await ask('http://front.example.org/api', dev)).toMatchObject({ verdict: 'reaches' })
    expect(await ask('db.data.svc:5432 --from pod/web', dev)).toMatchObject({
      verdict: 'unknown',
      fix: expect.stringContaining('permission'),
    })
    expect((await kubewire(`ingress explain http://front.example.org/api -n shop --kubeconfig ${dev}`)).data).toContain(
      'shop-api-80',
    )
    expect(await kubewire(`lint --kubeconfig ${dev}`)).toMatchObject({ code: 0 })
    await install(cases.find(([name]) => name === 'deny-all')[1])
    expect(outcomeOf(await ask('http://api --from pod/web', dev))).toEqual([
      'fails',
      'NetworkPolicy shop/deny spec.ingress',
    ])
  })
})
