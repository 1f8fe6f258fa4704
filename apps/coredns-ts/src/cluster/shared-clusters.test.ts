import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createClusterLeaser } from './shared-clusters.ts'

const everything = { labelSelector: '', fieldSelector: '' }
const request = { access: { endpoint: 'http://192.0.2.1' }, kinds: { Service: everything }, startupTimeoutMs: 5000 }

function daemon() {
  const open = { connections: 0, watches: 0 }
  const opened = (kind) => {
    open[kind]++
    return { close: async () => void open[kind]-- }
  }
  const lease = createClusterLeaser({
    connect: async () => opened('connections'),
    watchIntoIndex: () => opened('watches'),
  })
  const load = async (wanted = request, keepsZones = false) => {
    const clusters = lease()
    await clusters.connect(wanted.access)
    const { index, close } = clusters.sharedIndex(wanted, keepsZones)
    return { index, close: () => Promise.resolve(close()).then(clusters.close) }
  }
  return { open, load }
}

it('keeps the index across a reload, and notifies only the new configuration of changes', async () => {
  const { open, load } = daemon()
  const before = await load()
  before.index.apply({ kind: 'Namespace', namespace: '', name: 'shop', object: {} }, 0)
  const next = await load({ ...request, startupTimeoutMs: 1 })
  const [oldListener, listener] = [vi.fn(), vi.fn()]
  before.index.onChange(oldListener)
  next.index.onChange(listener)
  await before.close()
  next.index.markSynced()
  expect([next.index.hasNamespace('shop'), oldListener.mock.calls.length, listener.mock.calls.length]).toEqual([
    true,
    0,
    1,
  ])
  expect(open).toEqual({ connections: 1, watches: 1 })
  await next.close()
  expect(open).toEqual({ connections: 0, watches: 0 })
  expect((await load()).index.hasSynced()).toBe(false)
})

it.each([
  ['other kinds', { ...request, kinds: { Service: everything, Pod: everything } }, false, 1],
  ['a selector', { ...request, kinds: { Service: { ...everything, labelSelector: 'a=b' } } }, false, 1],
  ['zonal names enabled', request, true, 1],
  ['another API server', { ...request, access: { endpoint: 'http://192.0.2.2' } }, false, 2],
])('does not share an index with a configuration that has %s', async (_name, other, keepsZones, connections) => {
  const { open, load } = daemon()
  await load()
  await load(other, keepsZones)
  expect(open).toEqual({ connections, watches: 2 })
})

it.each(['kubeconfig', 'client.crt', 'client.key', 'ca.crt'])(
  'reconnects on reload after the file %s has changed',
  async (changed) => {
    const directory = mkdtempSync(join(tmpdir(), 'kwtest-shared-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const file = join(directory, 'kubeconfig')
    writeFileSync(
      file,
      'users:\n- user:\n    client-certificate: client.crt\n    client-key: client.key\nclusters:\n- cluster:\n    certificate-authority: ca.crt\n',
    )
    const { open, load } = daemon()
    const viaFile = { ...request, access: { kubeconfig: { file } } }
    await load(viaFile)
    await load(viaFile)
    expect(open.connections).toBe(1)
    writeFileSync(join(directory, changed), 'renewed')
    await load(viaFile)
    expect(open.connections).toBe(2)
  },
)

it('reconnects on reload after the CA file of the tls option has changed', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-shared-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [{ open, load }, ca] = [daemon(), join(directory, 'ca')]
  for (const text of ['first', 'first', 'renewed']) {
    writeFileSync(ca, text)
    await load({ ...request, access: { ...request.access, tls: { ca } } })
  }
  expect(open.connections).toBe(2)
})

it('shares the watch of a resource among plugins, and closes it when the last one unsubscribes', async () => {
  const [sinks, close] = [new Set(), vi.fn()]
  const watchObjects = vi.fn(() => ({
    sinks,
    close,
    subscribe: (sink) => sinks.add(sink) && (() => sinks.delete(sink)),
  }))
  const lease = createClusterLeaser({ connect: async () => ({}), watchObjects })()
  await lease.connect(request.access)
  const use = (namespace) => lease.watchObjects(request.access, { kind: 'Service', namespace }, {})
  expect([use('a'), use('a')].map((user) => user.close() ?? close.mock.calls.length)).toEqual([0, 1])
  for (const namespace of ['a', 'b']) use(namespace)
  expect(watchObjects).toHaveBeenCalledTimes(3)
})
