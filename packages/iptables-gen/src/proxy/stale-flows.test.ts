import { parseIp, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { buildRuleset } from './build-ruleset.ts'
import { proxyOptions } from './options.ts'
import { nodePortAddressPredicate, staleFlows } from './stale-flows.ts'

const udp = [{ name: 'sip', port: 5060, protocol: 'UDP' }]
const pods = (name, ...addresses) => endpointSlice(`shop/${name}`, addresses, { ports: udp })
const sip = (name, clusterIP, nodePort, externalIPs = []) =>
  service(`shop/${name}`, { type: 'NodePort', clusterIP, externalIPs, ports: [{ ...udp[0], nodePort }] })
const stopped = {
  ...pods('green'),
  endpoints: [{ addresses: ['10.244.2.9'], conditions: { ready: false, serving: false } }],
}
const objects = [
  sip('blue', '10.96.0.1', 30_001, ['198.51.100.7', '198.51.100.8']),
  pods('blue', '10.244.1.1'),
  sip('green', '10.96.0.2', 30_002, ['198.51.100.7']),
  pods('green', '10.244.2.1'),
  { ...stopped, metadata: { ...stopped.metadata, name: 'green-stopped' } },
  sip('idle', '10.96.0.3', 30_003, ['198.51.100.8']),
  service('shop/web', { clusterIP: '10.96.0.4', ports: [{ port: 5060 }] }),
]
const { ports } = buildRuleset(snapshotOf(objects), proxyOptions({ family: 4, nodeName: 'edge-1' }))
const flow = (destination, destinationPort, replySource, protocol = 'udp') => ({
  ...{ protocol, source: '192.0.2.9', sourcePort: 4000 },
  ...{ destination, destinationPort, replySource, replySourcePort: 5060 },
})

it.each([
  ['keeps a flow to a serving endpoint', flow('10.96.0.1', 5060, '10.244.1.1'), undefined],
  ['deletes a flow to a removed endpoint', flow('10.96.0.1', 5060, '10.244.9.9'), 'shop/blue:sip endpoint-gone'],
  [
    'deletes a flow to an endpoint that stopped serving',
    flow('10.96.0.2', 5060, '10.244.2.9'),
    'shop/green:sip endpoint-gone',
  ],
  [
    'deletes a flow to a Service without endpoints',
    flow('10.96.0.3', 5060, '10.244.9.9'),
    'shop/idle:sip no-serving-endpoint',
  ],
  ['keeps a TCP flow to a removed endpoint', flow('10.96.0.1', 5060, '10.244.9.9', 'tcp'), undefined],
  ['keeps a UDP flow to the port number of a TCP Service', flow('10.96.0.4', 5060, '10.244.9.9'), undefined],
  [
    'keeps a flow to an endpoint of the first Service on a shared address',
    flow('198.51.100.7', 5060, '10.244.1.1'),
    undefined,
  ],
  [
    'keeps a flow to an endpoint of the second Service on a shared address',
    flow('198.51.100.7', 5060, '10.244.2.1'),
    undefined,
  ],
  [
    'keeps a flow to an address that is shared with a Service without endpoints',
    flow('198.51.100.8', 5060, '10.244.1.1'),
    undefined,
  ],
  [
    'deletes a flow to a shared address whose endpoint belongs to neither Service',
    flow('198.51.100.8', 5060, '10.244.9.9'),
    'shop/blue:sip endpoint-gone',
  ],
  ['keeps a flow through a NodePort to a serving endpoint', flow('192.0.2.1', 30_001, '10.244.1.1'), undefined],
  [
    'deletes a flow through a NodePort to a removed endpoint',
    flow('192.0.2.1', 30_001, '10.244.9.9'),
    'shop/blue:sip endpoint-gone',
  ],
  ['keeps a flow through a NodePort without endpoints', flow('192.0.2.1', 30_003, '10.244.9.9'), undefined],
  ["keeps a flow to a NodePort's number on another host", flow('203.0.113.9', 30_001, '203.0.113.9'), undefined],
])('%s', (_name, one, verdict) => {
  const [stale] = staleFlows([one], ports, (address) => address === '192.0.2.1')
  expect(stale && `${stale.servicePort} ${stale.reason}`).toBe(verdict)
})

it("matches a NodePort by its number alone if the node's addresses are not given", () => {
  expect(staleFlows([flow('203.0.113.9', 30_001, '10.244.9.9')], ports)).toHaveLength(1)
})

const all = { kind: 'all' }
const some = (...addresses) => ({ kind: 'some', addresses: addresses.map(parseIp) })

it.each([
  [all, true, ['192.0.2.1', '192.0.2.2', '127.0.0.1', '127.0.0.53']],
  [all, false, ['192.0.2.1', '192.0.2.2']],
  [some('192.0.2.1', '127.0.0.1'), true, ['192.0.2.1', '127.0.0.1']],
  [some('192.0.2.1', '127.0.0.1', '::1'), false, ['192.0.2.1']],
])('selects the local addresses that serve NodePorts, case %#', (nodePortAddresses, localhostNodePorts, served) => {
  const local = ['192.0.2.1', '192.0.2.2', '127.0.0.1', '::1']
  const serves = nodePortAddressPredicate({ nodePortAddresses, localhostNodePorts }, (address) =>
    local.includes(address),
  )
  expect([...local, '127.0.0.53', '203.0.113.9'].filter(serves)).toEqual(served)
})
