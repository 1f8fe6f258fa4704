import type { Node } from '@kubewire/kube-model'
import { node } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { awaitNode } from './node.ts'

const here = node('edge-1', ['192.0.2.11'], { 'topology.kubernetes.io/zone': 'a' })
const withCidrs = (podCIDRs: readonly string[]): Node => ({ ...here, spec: { podCIDRs } })

it('does not count the time without an API server against the wait for node addresses', async () => {
  let nowMs = 0
  const clock = {
    nowMs: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  }
  const informer = {
    synced: () => clock.sleep(42_000),
    store: { getByKey: () => (nowMs >= 60_000 ? here : undefined) },
  }
  const options = {
    nodeName: 'edge-1',
    usesPodCidrs: false,
    clock,
    log: { error() {} },
    signal: new AbortController().signal,
  }
  expect(await awaitNode(informer as never, options as never)).toBe(here)
})

it('suggests --hostname-override when the Node does not exist', async () => {
  let nowMs = 0
  const clock = { nowMs: () => nowMs, sleep: async () => (nowMs += 10_000) }
  const errors = []
  const log = { error: (_, { err }) => errors.push(err) }
  const informer = { synced: async () => {}, store: { getByKey: () => undefined } }
  await awaitNode(informer, { nodeName: 'a', clock, log, signal: new AbortController().signal })
  expect(errors).toEqual([expect.stringContaining('--hostname-override')])
})

it.each([
  [299_000, /^10.1.0.0/],
  [301_000, /timeout waiting for PodCIDR/],
])('when the pod CIDR is assigned after %i ms, the result of the wait matches %s', async (atMs, expected) => {
  let nowMs = 0
  const clock = { nowMs: () => nowMs, sleep: async (ms) => (nowMs += ms) }
  const informer = { synced: async () => {}, store: { getByKey: () => withCidrs(nowMs < atMs ? [] : ['10.1.0.0/24']) } }
  const waiting = awaitNode(informer, {
    nodeName: 'a',
    usesPodCidrs: true,
    clock,
    signal: new AbortController().signal,
  })
  expect(await waiting.then(({ spec }) => spec.podCIDRs.join(), String)).toMatch(expected)
})
