import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type KubeObject, keyOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer, type MiniApiServer } from '@kubewire/mini-apiserver'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { ClusterError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { readClusterInput } from './read-cluster.ts'

const output: Output = { writeStdout: () => {}, writeStderr: () => {}, readStdin: async () => '', hasColour: false }
const everything = { context: '', kubeconfig: '', namespace: '', selector: '' }

let folder = ''
let kubeconfig = ''
let server: MiniApiServer
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kubewire-'))
  kubeconfig = join(folder, 'config')
  server = await createMiniApiServer({ pageCap: 1 })
  const objects: readonly KubeObject[] = [
    service('shop/tea', {}, { metadata: { name: 'tea', namespace: 'shop', labels: { app: 'tea' } } }),
    service('data/db'),
    endpointSlice('shop/tea', ['10.244.1.11']),
    ingress('shop/front', { ingressClassName: 'nginx', rules: [{ host: 'shop.example.org' }] }),
  ]
  server.apply(...objects)
  await writeFile(kubeconfig, server.kubeconfig())
})
afterAll(async () => {
  await server.close()
  await rm(folder, { recursive: true })
})

async function keys(values: Partial<typeof everything>): Promise<string[]> {
  const { objects } = await readClusterInput({ ...everything, kubeconfig, ...values }, output)
  return objects.map((object) => `${object.kind} ${keyOf(object)}`)
}

test('every kind comes with its kind, page after page', async () => {
  const found = await keys({})
  for (const key of [
    'Service shop/tea',
    'Service data/db',
    'EndpointSlice shop/tea-a',
    'Ingress shop/front',
    'Namespace shop',
  ]) {
    expect(found).toContain(key)
  }
})

test('a namespace narrows what is read', async () => {
  expect((await keys({ namespace: 'data' })).filter((key) => key.startsWith('Service '))).toEqual(['Service data/db'])
})

test('a cluster that is not there is an error of its own', async () => {
  const elsewhere = join(folder, 'elsewhere')
  await writeFile(elsewhere, server.kubeconfig().replace(/server: .*/, 'server: https://127.0.0.1:1'))
  await expect(readClusterInput({ ...everything, kubeconfig: elsewhere }, output)).rejects.toBeInstanceOf(ClusterError)
  await expect(readClusterInput({ ...everything, context: 'none', kubeconfig }, output)).rejects.toBeInstanceOf(
    ClusterError,
  )
})

test('Opaque Secrets are read only if a live or planned Ingress references them', async () => {
  const guarded = (name: string, annotation: string, secretName: string) =>
    ingress(
      `vault/${name}`,
      { rules: [{ host: 'vault.example.org' }], tls: [{ secretName }] },
      { [`nginx.ingress.kubernetes.io/${annotation}`]: name },
    )
  const secrets = ['ca', 'certificate', 'unrelated', 'users'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: 'vault' },
  }))
  server.apply(...secrets, guarded('users', 'auth-secret', 'certificate'))
  const { objects } = await readClusterInput({ ...everything, kubeconfig }, output, {
    objectsToApply: [guarded('ca', 'auth-tls-secret', 'absent')],
  })
  expect(
    objects
      .filter(({ kind }) => kind === 'Secret')
      .map(keyOf)
      .sort(),
  ).toEqual(['vault/ca', 'vault/certificate', 'vault/users'])
})

test.each([
  [403, [], ['no permission to discover Gateway API resources; continuing without them\n']],
  [404, undefined, []],
])('status %i from Gateway API discovery sets partial.HTTPRoute to %j', async (code, namespaces, expectedNotes) => {
  const api = createServer((request, response) => {
    const isDiscovery = request.url?.startsWith('/apis/gateway.networking.k8s.io/')
    const body = isDiscovery
      ? { kind: 'Status', status: 'Failure', code }
      : { metadata: { resourceVersion: '1' }, items: [] }
    response.writeHead(isDiscovery ? code : 200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void api.close())
  const path = join(folder, `config-${code}`)
  const config = {
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    clusters: [{ name: 'test', cluster: { server: `http://127.0.0.1:${(api.address() as AddressInfo).port}` } }],
    users: [{ name: 'test', user: {} }],
  }
  await writeFile(path, JSON.stringify(config))
  const notes: string[] = []
  const input = await readClusterInput(
    { ...everything, kubeconfig: path },
    { ...output, writeStderr: (text) => void notes.push(text) },
  )
  expect(input.partial?.['HTTPRoute']).toEqual(namespaces)
  expect(notes).toEqual(expectedNotes)
})
