import { expect, it, onTestFinished, vi } from 'vitest'
import { fetchPodZone } from './pod-zone.ts'

function start(failures) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const answers = {
    '/api/v1/namespaces/edge/pods/edge-0': { spec: { nodeName: 'n1' } },
    '/api/v1/nodes/n1': { metadata: { labels: { 'topology.kubernetes.io/zone': 'west' } } },
  }
  const cluster = {
    request: async ({ path }) => (failures-- > 0 ? Promise.reject(new Error('timeout')) : answers[path]),
  }
  const [shutdown, onLateZone] = [new AbortController(), vi.fn()]
  const context = { cluster, shutdown, pod: { name: 'edge-0', namespace: 'edge' }, log: { warn() {} } }
  return { zone: fetchPodZone(context, onLateZone), onLateZone, shutdown }
}

it.each([
  [0, 'west', []],
  [3, undefined, [['west']]],
])('after %i failed requests, the zone at startup is %s, and later %j', async (failures, first, later) => {
  const { zone, onLateZone } = start(failures)
  await vi.advanceTimersByTimeAsync(60_000)
  expect([await zone, onLateZone.mock.calls, vi.getTimerCount()]).toEqual([first, later, 0])
})

it('stops retrying at shutdown', async () => {
  const { shutdown } = start(Infinity)
  await vi.advanceTimersByTimeAsync(5000)
  shutdown.abort()
  await vi.advanceTimersByTimeAsync(1)
  expect(vi.getTimerCount()).toBe(0)
})
