// Tests what IXFR sends for each client serial, and what a transfer of a k8s_external zone lists.

import { namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'

const objects = [
  namespace('shop'),
  service(
    'shop/lb',
    { type: 'LoadBalancer', clusterIPs: ['10.96.4.5'] },
    { status: { loadBalancer: { ingress: [{ hostname: 'lb.partner.example' }] } } },
  ),
]
const corefile = `.:53 {
    k8s_external ext.example
    kubernetes cluster.local
    file numbered numbered.example
    transfer {
        to *
    }
}`
const files = { '/etc/numbered': '@ 60 SOA ns admin 7 2 3 4 5\n' }

function setUp() {
  const lines: string[] = []
  const server = testServer(corefile, { objects, files, ports: { log: (_level, line) => void lines.push(line) } })
  return { server, lines }
}

describe('an incremental transfer', () => {
  it.each([
    ['numbered.example.', 7, 'noop', 'sends only the SOA if the client has the current serial'],
    ['numbered.example.', 6, 'whole', 'sends the whole zone if the client has an older serial'],
    ['numbered.example.', 8, 'whole', 'sends the whole zone if the client has a newer serial'],
    ['ext.example.', 0, 'whole', 'sends the whole zone for serial 0, even if that is the current serial'],
    ['ext.example.', 1, 'noop', 'sends only the SOA of a k8s_external zone if the client has a newer serial'],
    ['cluster.local.', 1, 'whole', 'sends the whole cluster zone if the client has a newer serial'],
  ] as const)('of %s from %d: %s: %s', async (zone, ixfrSerial, form, _says) => {
    const { server, lines } = setUp()
    await queryServer(server, `${zone} IXFR`, { transport: 'tcp', ixfrSerial })
    expect(lines).toEqual([
      expect.stringContaining(
        `plugin/transfer: Outgoing ${form === 'noop' ? 'noop, incremental transfer' : 'transfer of'}`,
      ),
    ])
  })
})

it('lists the hostname of a load balancer, without its first two labels in the SRV record of a named port', async () => {
  const reply = await queryServer(setUp().server, 'ext.example. AXFR', { transport: 'tcp' })
  expect(reply.split(' | ').filter((line) => line.includes('lb.shop'))).toEqual([
    'lb.shop.ext.example. 5 CNAME lb.partner.example.',
    'lb.shop.ext.example. 5 SRV 0 100 80 lb.partner.example.',
    '_http._tcp.lb.shop.ext.example. 5 SRV 0 100 80 example.',
  ])
})

it.each([
  ['192.0.2.1', 'NOERROR'],
  ['192.0.2.1:53', 'NOERROR'],
  ['192.0.2.1:domain', 'NOERROR'],
  ['192.0.2.2:domain', 'REFUSED'],
])('with `to %s`, answers a transfer from 192.0.2.1 with %s', async (to, rcode) => {
  const server = testServer(corefile.replace('to *', `to ${to}`), { objects, files })
  const client = { address: '192.0.2.1', port: 5353 }
  expect(await queryServer(server, 'numbered.example. AXFR', { transport: 'tcp', client })).toMatch(rcode)
})

it.each(['[*]', '[*]:53'])('rejects `to %s`', (to) => {
  expect(() => testServer(corefile.replace('to *', `to ${to}`), { objects, files })).toThrow(
    'must specify an IP address',
  )
})
