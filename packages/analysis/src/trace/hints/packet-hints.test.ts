import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { explainProxy } from '../explain-proxy.ts'

const onNode2 = { addresses: ['10.244.2.7'], conditions: { ready: true }, nodeName: 'node-2' }
const balanced = { type: 'LoadBalancer', loadBalancerSourceRanges: ['198.51.100.0/24'] }
const objects = [
  node('node-1', ['192.0.2.11']),
  node('node-2', ['192.0.2.12']),
  service('shop/empty', { clusterIP: '10.96.0.1' }),
  service('shop/portless', { clusterIP: '10.96.0.2', ports: [{ name: 'web', port: 80, targetPort: 'http' }] }),
  endpointSlice('shop/portless', ['10.244.1.5'], { ports: [] }),
  service(
    'shop/partner',
    { type: 'LoadBalancer', clusterIP: '10.96.0.3', loadBalancerSourceRanges: ['198.51.100.0/24'] },
    { status: { loadBalancer: { ingress: [{ ip: '203.0.113.3' }] } } },
  ),
  endpointSlice('shop/partner', ['10.244.1.6']),
  service('shop/local', { clusterIP: '10.96.0.4', internalTrafficPolicy: 'Local' }),
  endpointSlice('shop/local', [onNode2]),
  service('shop/dual', { clusterIP: '10.96.0.5', clusterIPs: ['10.96.0.5', '2001:db8::5'] }),
  endpointSlice('shop/dual', ['2001:db8:1::7']),
  service('shop/both', {
    ...balanced,
    clusterIP: '10.96.0.6',
    externalIPs: ['203.0.113.6'],
    internalTrafficPolicy: 'Local',
    externalTrafficPolicy: 'Local',
    ports: [{ name: 'http', port: 80, nodePort: 30_080 }],
  }),
  endpointSlice('shop/both', [onNode2]),
]

const onOtherNode = 'on node node-2: reaches 10.244.2.7:8080'

it.each([
  ['nobody is ready', '10.96.0.1:80', ['why: the endpoints of Service shop/empty are not known']],
  ['no slice has the port', '10.96.0.2:80', ['no EndpointSlice has a port named "web"']],
  ['its source is in no range', '203.0.113.3:80', ['192.0.2.99 is in none of the source ranges 198.51.100.0/24']],
  [
    'the policy is Local',
    '10.96.0.4:80',
    ['node node-1 has no ready endpoint (spec.internalTrafficPolicy)', onOtherNode],
  ],
  ['source ranges do not apply to a cluster IP', '10.96.0.6:80', ['(spec.internalTrafficPolicy)', onOtherNode]],
  ['nor to an external IP', '203.0.113.6:80', ['(spec.externalTrafficPolicy)', onOtherNode]],
  ['nor to a node port', '192.0.2.11:30080', ['(spec.externalTrafficPolicy)']],
  ['endpoints are of the other family', '10.96.0.5:80', ['no endpoint has the address family']],
  ['the Service has no such port', '10.96.0.4:81', ['has no port 81/TCP, only 80/TCP']],
  ['no Service is asked for', '192.0.2.200:80', []],
])('%s', (_, to, wanted) => {
  const { steps = [] } = explainProxy(objects, { from: '192.0.2.99', to, node: 'node-1' }).explanation
  const hints = steps.map(({ where, what }) => `${where}: ${what}`).filter((line) => /^(?:why|on node)/.test(line))
  expect(hints).toEqual(wanted.map((text) => expect.stringContaining(text)))
})
