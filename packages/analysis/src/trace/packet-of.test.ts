import { snapshotOf } from '@kubewire/kube-model'
import { node, pod, service } from '@kubewire/kube-model/testing'
import { describe, expect, test } from 'vitest'
import { buildPacket, nodeForPacket } from './packet-of.ts'

const snapshot = snapshotOf([
  node('node-1', ['192.0.2.11']),
  node('node-2', ['192.0.2.12']),
  { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-3' }, spec: { podCIDR: '10.244.3.0/24' } } as never,
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'cup', namespace: 'shop' },
    spec: { nodeName: 'node-2' },
  } as never,
])

test.each([
  ['a packet to a node is judged by that node', '192.0.2.99', 'node/node-2:30080', 'node-2'],
  ['also where it comes from another', 'node/node-1', 'node/node-2:30080', 'node-2'],
  ['a packet from a node by that node', 'node/node-2', '10.96.4.4:80', 'node-2'],
  ['a packet from a pod by the node on which it runs', 'pod/shop/cup', '10.96.4.4:80', 'node-2'],
  ['a packet from the address of a node by that node', '192.0.2.12', '10.96.4.4:80', 'node-2'],
  ['a packet from the pod network of a node by that node', '10.244.3.9', '10.96.4.4:80', 'node-3'],
  ['other addresses say nothing', '192.0.2.99', '10.96.4.4:80', ''],
])('%s', (_name, from, to, name) => {
  expect(nodeForPacket({ from, to, protocol: '' }, snapshot)).toBe(name)
})

test.each([
  [
    'no packet comes from a Service',
    { from: 'service/shop/tea', to: '10.96.4.4:80', protocol: '' },
    /cannot be a packet source/,
  ],
  [
    'a protocol without ports is none of a Service',
    { from: '192.0.2.99', to: '10.96.4.4:80', protocol: 'icmp' },
    /tcp, udp or sctp, found "icmp"/,
  ],
])('%s', (_, question, message) => {
  expect(() => buildPacket(question, snapshot, undefined)).toThrow(message)
})

describe('in a dual-stack cluster', () => {
  const dualStack = snapshotOf([
    service('shop/web', { clusterIP: '10.96.4.6', clusterIPs: ['10.96.4.6', 'fd00:96::6'] }),
    service('shop/tea', { clusterIP: '10.96.4.4' }),
    pod('shop/client', ['10.244.1.9', 'fd00:244::9']),
    node('node-1', ['192.0.2.11', '2001:db8::11']),
  ])
  const addressesOf = (from, to) => {
    const { source, destination } = buildPacket({ from, to, protocol: '' }, dualStack, undefined)
    return [source.text, destination.text]
  }

  test.each([
    ['fd00:244::8', 'service/shop/web', ['fd00:244::8', 'fd00:96::6']],
    ['2001:db8::99', 'node/node-1:30080', ['2001:db8::99', '2001:db8::11']],
    ['pod/shop/client', '[fd00:96::6]:80', ['fd00:244::9', 'fd00:96::6']],
    ['pod/shop/client', 'service/shop/web', ['10.244.1.9', '10.96.4.6']],
  ])('a packet from %s to %s has the addresses %j', (from, to, addresses) => {
    expect(addressesOf(from, to)).toEqual(addresses)
  })

  test('rejects an IPv6 client of an IPv4 Service', () => {
    expect(() => addressesOf('fd00:244::8', 'service/shop/tea')).toThrow('two addresses of one family')
  })
})
