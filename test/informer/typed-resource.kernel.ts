// `typedResource` against a real kube-apiserver, with client-node as the referee.

import * as k8s from '@kubernetes/client-node'
import { createInformer } from '@kubewire/informer'
import { connectCluster } from '@kubewire/informer/connect'
import { typedResource } from '@kubewire/informer/typed'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { noRealServer, type RealServer, startRealServer } from './real-server.ts'

describe.skipIf(noRealServer !== undefined)('typedResource', () => {
  const config = new k8s.KubeConfig()
  let server: RealServer
  beforeAll(async () => {
    server = await startRealServer()
    config.loadFromClusterAndUser(
      { name: 'real', server: server.url, skipTLSVerify: true },
      { name: 'admin', token: server.token },
    )
  })
  afterAll(() => server?.close())

  it('agrees with discovery on every kind that client-node has', async () => {
    const models = { ...k8s, V1Event: k8s.CoreV1Event }
    const { groups } = await config.makeApiClient(k8s.ApisApi).getAPIVersions()
    const cluster = await connectCluster(config)
    let compared = 0
    for (const apiVersion of ['v1', ...groups.flatMap(({ versions }) => versions.map((one) => one.groupVersion))]) {
      const { resources } = await cluster.request({
        method: 'GET',
        path: apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`,
      })
      for (const { kind, name, namespaced, verbs } of resources) {
        const model = models[`V${apiVersion.split('v').at(-1)}${kind}`]
        if (model === undefined || !verbs.includes('watch')) continue
        expect(typedResource(model, apiVersion)).toMatchObject({ kind, plural: name, isNamespaced: namespaced })
        compared += 1
      }
    }
    expect(compared).toBeGreaterThan(50)
  })

  it('gives a Lease that client-node can write back', async () => {
    const api = config.makeApiClient(k8s.CoordinationV1Api)
    const [name, namespace, renewTime] = ['typed', 'default', new k8s.V1MicroTime()]
    const created = await api.createNamespacedLease({ namespace, body: { metadata: { name }, spec: { renewTime } } })
    const cluster = await connectCluster(config)
    const leases = createInformer(cluster.source(typedResource(k8s.V1Lease, 'coordination.k8s.io/v1')))
    await leases.start().synced()
    await leases.close()
    const body = leases.store.get(name, namespace)
    expect([body.metadata.creationTimestamp, body.spec.renewTime]).toEqual([
      created.metadata.creationTimestamp,
      renewTime,
    ])
    expect((await api.replaceNamespacedLease({ name, namespace, body })).spec).toEqual(created.spec)
  })
})
