// Tests the watches that feed the zone index and the other plugins.

import { createZoneIndex } from '@kubewire/dns-core/internal'
import { scriptedSource } from '@kubewire/informer/testing'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { watchCluster } from './watch-cluster.ts'
import { watchObjects } from './watch-objects.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const log = { info() {}, warn() {} }
const resource = { kind: 'Service', versions: ['v1'], namespace: '', labelSelector: '' }

function recorder() {
  const seen = { names: new Set(), state: 'waiting' }
  const apply = (key, object) => seen.names[object ? 'add' : 'delete'](key.replace('shop/', ''))
  const mark = (state) => () => Object.assign(seen, { state })
  const after = async (ms) => {
    await vi.advanceTimersByTimeAsync(ms)
    return [seen.state, ...seen.names].join(' ')
  }
  return { apply, markSynced: mark('synced'), markFailed: mark('failed'), after }
}

function forIndex(source, sink, kinds = { Service: {} }) {
  const index = { ...sink, hasSynced: () => false, apply: ({ name, object }) => sink.apply(name, object) }
  const watch = watchCluster({ source }, { kinds }, index, { log, boundary: { report() {} } })
  onTestFinished(watch.close)
  return watch
}

function forPlugin(source, sink, more = {}) {
  const watch = watchObjects({ source }, { ...resource, ...more }, log)
  onTestFinished(watch.close)
  return { ...watch, unsubscribe: watch.subscribe(sink) }
}

describe.each([
  ['the index', forIndex],
  ['a plugin', forPlugin],
])('the watch for %s', (_name, start) => {
  it('applies changes, keeps its objects after a 410 error, and drops deleted ones after the relist', async () => {
    const [source, sink] = [scriptedSource(['a', 'b', 'c'].map((name) => service(`shop/${name}`))), recorder()]
    const watch = start(() => source, sink)
    expect(await sink.after(0)).toBe('synced a b c')
    source.delete(service('shop/a'))
    source.add(service('shop/d'))
    expect(await sink.after(0)).toBe('synced b c d')
    source.silently(() => source.delete(service('shop/b')))
    source.frame({ type: 'ERROR', status: { code: 410 } })
    expect(await sink.after(0)).toMatch(/ b c d$/)
    expect(await sink.after(20_000)).toBe('synced c d')
    watch.close()
    source.add(service('shop/e'))
    expect(await sink.after(0)).toBe('synced c d')
  })
})

it("marks the index as synced only after every kind is listed, and uses each kind's selectors", async () => {
  const sources = { Service: scriptedSource([service('shop/a')]), Pod: scriptedSource() }
  const [sink, source] = [recorder(), vi.fn(({ kind }) => sources[kind])]
  const kinds = { Service: { labelSelector: 'a=b' }, Pod: { fieldSelector: 'c=d' } }
  sources.Pod.refuse('list', { code: 403 })
  forIndex(source, sink, kinds)
  expect([await sink.after(0), await sink.after(5000)]).toEqual(['waiting a', 'synced a'])
  expect(source.mock.calls.map(([, scope]) => scope)).toEqual(Object.values(kinds))
})

it.each([
  [[403, undefined], 'failed'],
  [[404, 404], 'synced'],
  [[404, undefined], 'synced a'],
])(
  'when the API versions of a kind return the errors %j, current and later subscribers see: %s',
  async (codes, expected) => {
    const source = ({ version }) => {
      const scripted = scriptedSource([service('shop/a')])
      for (const verb of codes[version] ? ['list', 'watch'] : []) scripted.refuse(verb, { code: codes[version] })
      return scripted
    }
    const [sink, successor] = [recorder(), recorder()]
    const watch = forPlugin(source, sink, { versions: [0, 1] })
    expect(await sink.after(0)).toBe(expected)
    watch.subscribe(successor)
    watch.unsubscribe()
    expect([await successor.after(0), watch.sinks.size]).toEqual([expected, 1])
  },
)

it("passes a plugin's namespace, label selector and transform to the source", () => {
  const [source, trim, scope] = [
    vi.fn(() => scriptedSource()),
    { apply() {} },
    { namespace: 'shop', labelSelector: 'a=b' },
  ]
  forPlugin(source, recorder(), { ...scope, trim })
  expect(source).toHaveBeenCalledWith(expect.objectContaining({ isNamespaced: true, transform: trim.apply }), scope)
})

it('measures the programming latency of a new change, but not of the first list or a relist', async () => {
  const triggeredAgo = (seconds, addresses = ['10.244.0.5']) => {
    const slice = endpointSlice('shop/tea', addresses)
    const time = new Date(Date.now() - seconds * 1000).toISOString()
    const annotations = { 'endpoints.kubernetes.io/last-change-trigger-time': time }
    return { ...slice, metadata: { ...slice.metadata, annotations } }
  }
  const sources = {
    Service: scriptedSource([service('shop/tea', { clusterIP: 'None' })]),
    EndpointSlice: scriptedSource([triggeredAgo(3600)]),
  }
  const [cluster, metrics] = [{ source: ({ kind }) => sources[kind] }, { observe: vi.fn() }]
  const kinds = { Service: {}, EndpointSlice: {} }
  onTestFinished(watchCluster(cluster, { kinds }, createZoneIndex(), { log, metrics, boundary: { report() {} } }).close)
  const measuredAfter = async (ms) => {
    await vi.advanceTimersByTimeAsync(ms)
    return metrics.observe.mock.calls.length
  }
  const relist = () => sources.EndpointSlice.frame({ type: 'ERROR', status: { code: 410 } })
  expect(await measuredAfter(0)).toBe(0)
  relist()
  expect(await measuredAfter(20_000)).toBe(0)
  sources.EndpointSlice.modify(triggeredAgo(2))
  expect(await measuredAfter(0)).toBe(1)
  // A second Pod that became ready within the same second.
  sources.EndpointSlice.modify(triggeredAgo(2, ['10.244.0.5', '10.244.0.6']))
  expect(await measuredAfter(0)).toBe(2)
  sources.EndpointSlice.silently(() => sources.EndpointSlice.modify(triggeredAgo(1)))
  relist()
  expect(await measuredAfter(20_000)).toBe(3)
})
