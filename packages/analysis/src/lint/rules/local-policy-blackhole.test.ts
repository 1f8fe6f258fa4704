import { snapshotOf } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { localPolicyBlackhole } from './local-policy-blackhole.ts'

const metadata = { name: 'tea', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'tea' } }
const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: {
    type: 'LoadBalancer',
    clusterIP: '10.96.0.5',
    externalTrafficPolicy: 'Local',
    internalTrafficPolicy: 'Local',
    loadBalancerSourceRanges: ['10.0.0.0/8'],
    ports: [{ name: 'web', port: 30080, nodePort: 30080 }],
  },
  status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
}
const node = (prefix, i) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: `node-${i}` },
  status: { addresses: prefix ? [{ type: 'InternalIP', address: `${prefix}${i + 1}` }] : [] },
})
const slice = ({ at, host, port, conditions }, i) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { ...metadata, name: `tea-${i}` },
  addressType: 'IPv4',
  ports: [{ name: port, port: 8080 }],
  endpoints: [{ addresses: [`10.244.0.${host + 1}`], nodeName: `node-${at}`, conditions }],
})
const endpoint = fc.record({
  at: fc.nat(5),
  host: fc.nat(5),
  port: fc.constantFrom('web', 'web', 'other'),
  conditions: fc.constantFrom({ ready: true }, { ready: false }, { ready: false, serving: true, terminating: true }),
})
const prefixes = fc.array(fc.constantFrom('192.0.2.', '192.0.2.', '2001:db8::', '127.0.0.', ''), {
  minLength: 6,
  maxLength: 6,
})

it('names the nodes that it names when each is checked alone', async () => {
  await fc.assert(
    fc.property(prefixes, fc.array(endpoint, { minLength: 1, maxLength: 6 }), (addresses, endpoints) => {
      const droppedOn = (nodes) =>
        localPolicyBlackhole
          .check(snapshotOf([service, ...endpoints.map(slice), ...nodes]))
          .flatMap(({ message }) => message.match(/node-\d/g).map((name) => `${message.split(' is ')[0]} ${name}`))
      const nodes = addresses.map(node)
      expect(droppedOn(nodes).sort()).toEqual(nodes.flatMap((one) => droppedOn([one])).sort())
    }),
  )
})
