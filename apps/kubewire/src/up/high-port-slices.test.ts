import { endpointSlice } from '@kubewire/kube-model/testing'
import { expect, test } from 'vitest'
import { createLoopbackPodMapping } from './high-port-slices.ts'

test('a Pod listens where nginx looks for it, and keeps its conditions and its name', () => {
  const pods = createLoopbackPodMapping(10_073)
  const tea = endpointSlice('shop/tea', [{ addresses: ['10.244.1.12'], conditions: { ready: false } }])
  expect(pods.rewriteSlice(tea)).toMatchObject({
    ports: [{ port: 10_073 }],
    endpoints: [{ addresses: ['127.244.1.12'], conditions: { ready: false } }],
  })
  expect(pods.endpointsFor([tea]).endpoints).toEqual([
    { name: 'tea', protocol: 'TCP', address: '127.244.1.12', port: 10_073, shownAs: '10.244.1.12:8080' },
  ])
})

test.each(['192.0.2.7', 'fd00:10:244:1::21'])('nginx is not sent to %s, where no mock Pod listens', (address) => {
  expect(createLoopbackPodMapping(10_073).rewriteSlice(endpointSlice('shop/tea', [address])).endpoints).toEqual([])
})

test('only the sixty ports that were found free are used', () => {
  const ports = Array.from({ length: 61 }, (_, i) => ({ name: `p${i}`, port: 8000 + i }))
  const moved = createLoopbackPodMapping(10_073).rewriteSlice(endpointSlice('shop/tea', ['10.244.1.11'], { ports }))
  expect(moved.ports.at(-1)).toMatchObject({ name: 'p59', port: 10_132 })
})
