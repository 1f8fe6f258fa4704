import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { clusterInput } from '../../input/to-input.ts'
import { explainProxy } from '../explain-proxy.ts'

const tea = [service('shop/tea', { clusterIP: '10.96.4.4' }), endpointSlice('shop/tea', ['10.244.1.5'])]
const pod = { kind: 'Pod', metadata: { name: 'tea', namespace: 'shop' }, status: { podIP: '10.244.1.5' } }
const deny = (namespace) => ({ kind: 'NetworkPolicy', metadata: { name: 'deny', namespace }, spec: {} })

it.each([
  ['a denial', [pod, deny('shop')], /^NetworkPolicy denies TCP 8080 .* alone it reaches/],
  ['a policy that may select an unknown Pod', [deny('shop')], /^NetworkPolicy shop\/deny may select/],
  ['no policy of another namespace', [pod, deny('other')], /^reaches/],
])('the first line of a packet trace has %s', (_, more, line) => {
  expect(explainProxy(clusterInput([...tea, ...more]), { from: '10.244.1.9', to: 'svc/tea' }).explanation.what).toMatch(
    line,
  )
})
