import { service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { lint } from '../lint/lint.ts'
import { explainProxy } from '../trace/explain-proxy.ts'
import { clusterInput } from './to-input.ts'

const placeholder = {
  kind: 'EndpointSlice',
  apiVersion: 'discovery.k8s.io/v1',
  metadata: { name: 'tea-1', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'tea' } },
  addressType: 'IPv4',
  endpoints: null,
  ports: null,
}
const objects = [service('shop/tea', { clusterIP: '10.96.4.4', selector: { app: 'tea' } }), placeholder]

it.each([
  ['a cluster', clusterInput(objects)],
  ['plain objects', objects],
])('the null lists of a placeholder slice are empty, in %s', (_, source) => {
  expect(lint(source).findings.map(({ rule }) => rule)).toEqual(['service-without-endpoints'])
  expect(explainProxy(source, { from: '10.244.1.9', to: 'svc/shop/tea' }).explanation.what).toContain('rejected')
})

it('a cluster with an object of no kind is not clean', () => {
  const { isClean, problems } = lint(clusterInput([{ metadata: { name: 'tea', namespace: 'shop' } }]))
  expect(isClean).toBe(false)
  expect(problems).toMatchObject([{ code: 'MODEL_NOT_AN_OBJECT', object: { name: 'tea' } }])
})

it('two Services cannot share a node port by protocol, but one can', () => {
  const exposed = (name, ...protocols) =>
    service(name, { type: 'NodePort', ports: protocols.map((protocol) => ({ protocol, port: 53, nodePort: 30053 })) })
  const found = (...services) => lint(services, { only: ['duplicate-node-port'] }).findings.length
  expect(found(exposed('dns/a', 'TCP'), exposed('dns/b', 'UDP'))).toBe(1)
  expect(found(exposed('dns/a', 'TCP', 'UDP'))).toBe(0)
})
