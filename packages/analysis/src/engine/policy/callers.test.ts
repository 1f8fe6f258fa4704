import { expect, it } from 'vitest'
import { app, deployment, endpointSlice, object, peer, pod, policy, service } from '../../fixtures/objects.ts'
import { clusterInput, toInput } from '../../input/to-input.ts'
import { createServiceCallersLookup } from './callers.ts'

const workloads = [...app('shop/api'), ...['shop/web', 'shop/job', 'ops/a', 'ops/b'].map((key) => deployment(key))]
const from = (...peers) => policy('shop/api', 'api', { ingress: [{ from: peers }] })
const named = (name) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } })
const ops = named('ops')
const owned = { metadata: { ownerReferences: [{ kind: 'ReplicaSet', name: 'cart' }] } }
const replicas = [2, 1].map((at) => pod(`shop/cart-${at}`, `10.1.0.${at}`, owned))
const api = { kind: 'Service', namespace: 'shop', name: 'api' }
const survey = (...more) => createServiceCallersLookup(toInput([...workloads, ...more]))(api)
const brief = ({ called }) =>
  called.map(
    ({ ports, callers }) => `${ports}: ${callers.map(({ name, example }) => `${name} (${example?.name})`).join(', ')}`,
  )

it.each([
  ['no policy', [], ['80/TCP: any Pod (job)']],
  ['a policy without rules', [policy('shop/api', 'api')], ['80/TCP: no Pod (job)']],
  ['one workload', [from(peer('web'))], ['80/TCP: shop/web (web)']],
  ['a namespace and a workload', [from(peer('web'), ops)], ['80/TCP: namespace ops (a), shop/web (web)']],
  [
    'a client that may not call out',
    [policy('shop/job', 'job', { policyTypes: ['Egress'] })],
    ['80/TCP: namespace ops (a), shop/web (web), Pods not in the input (undefined)'],
  ],
  [
    'an endpoint outside the cluster',
    [
      service('shop/api', { selector: undefined }),
      object(
        'v1 Endpoints',
        'shop/api',
        undefined,
        {},
        { subsets: [{ addresses: [{ ip: '203.0.113.7' }], ports: [{ port: 80 }] }] },
      ),
    ],
    ['80/TCP: any Pod (a)'],
  ],
  [
    'an endpoint outside the cluster, which a client may not call',
    [
      service('shop/api', { selector: undefined }),
      endpointSlice('shop/api', ['203.0.113.7']),
      policy('shop/out', '', { policyTypes: ['Egress'] }),
    ],
    ['80/TCP: namespace ops (a), Pods not in the input (undefined)'],
  ],
  ['a namespace of one workload', [deployment('solo/a'), from(named('solo'))], ['80/TCP: solo/a (a)']],
  ['replicas, for which one stands', [...replicas, from(peer('cart'))], ['80/TCP: shop/cart-1 (cart-1)']],
  [
    'bare Pods, which are named one by one',
    [pod('shop/cart-1', '10.1.0.1'), pod('shop/cart-2', '10.1.0.2'), from(peer('cart'))],
    ['80/TCP: shop/cart-1 (cart-1), shop/cart-2 (cart-2)'],
  ],
  [
    'replicas whose labels differ',
    [...replicas, pod('shop/cart-3', '10.1.0.3', { ...owned, labels: { app: 'new' } }), from(peer('new'))],
    ['80/TCP: shop/cart-3 (cart-3)'],
  ],
  [
    'a backend that differs from the first, and is no caller',
    [deployment('shop/canary', { labels: { app: 'api' } }), from(peer('api'))],
    ['80/TCP: no Pod (job)'],
  ],
  [
    'ports that differ',
    [
      service('shop/api', { ports: [80, 81, 82].map((port) => ({ name: `p${port}`, port })) }),
      policy('shop/api', 'api', { ingress: [{ ports: [{ port: 81 }] }] }),
    ],
    ['80/TCP,82/TCP: no Pod (job)', '81/TCP: any Pod (job)'],
  ],
])('names the callers with %s', (_, more, expected) => {
  expect(brief(survey(...more))).toEqual(expected)
})

it('names the workloads behind a Service, and none for an ExternalName', () => {
  expect(survey().workloads).toEqual([{ kind: 'Deployment', namespace: 'shop', name: 'api' }])
  const alias = service('shop/api', { type: 'ExternalName', externalName: 'a.example', selector: undefined })
  expect(survey(alias)).toEqual({ workloads: [], called: [], isController: false })
})

it('names no workload for a selector that finds none, nor for an endpoint outside the cluster', () => {
  expect(survey(service('shop/api', { selector: { app: 'operated' } })).workloads).toEqual([])
  expect(
    survey(service('shop/api', { selector: undefined }), endpointSlice('shop/api', ['203.0.113.7'])).workloads,
  ).toEqual([])
})

it('knows nothing of a Service that is not in the input, or has no port', () => {
  expect(createServiceCallersLookup(toInput([]))(api)).toEqual({ workloads: [], called: [], isController: false })
  expect(survey(service('shop/api', { ports: undefined })).called).toEqual([])
})

it('has no example where the backend is the only workload', () => {
  expect(brief(createServiceCallersLookup(toInput(app('shop/api')))(api))).toEqual(['80/TCP: any Pod (undefined)'])
})

it('counts only the Pods of a cluster, and not the templates of its workloads', () => {
  const live = (key) => ({ ...deployment(key), metadata: { ...deployment(key).metadata, uid: key } })
  const running = ['api-1', 'api-2', 'web-1'].map((name, at) => pod(`shop/${name}`, `10.1.0.${at + 1}`, owned))
  const objects = [service('shop/api'), ...running, ...['shop/api', 'shop/web', 'shop/idle'].map(live)]
  const surveyLive = (...more) => createServiceCallersLookup(clusterInput([...objects, ...more]))(api)
  expect(surveyLive().workloads).toEqual([{ kind: 'Pod', namespace: 'shop', name: 'api-2' }])
  expect(brief(surveyLive())).toEqual(['80/TCP: any Pod (web-1)'])
  expect(brief(surveyLive(from(peer('api'), peer('web'))))).toEqual(['80/TCP: shop/web-1 (web-1)'])
})
