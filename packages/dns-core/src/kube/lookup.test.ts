// Lookups that the conformance cases do not cover.

import { endpointSlice, namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'

const ports = [{ name: 'sql', port: 5432, protocol: 'TCP' }]
const objects = [
  namespace('shop'),
  service('shop/db', { clusterIP: 'None', clusterIPs: ['None'] }),
  endpointSlice('shop/db', ['10.20.3.4'], { ports }),
  { ...endpointSlice('shop/db', ['db.partner.example'], { ports, suffix: 'named' }), addressType: 'FQDN' },
]
const corefile = `.:53 {
    hosts /dev/null partner.example {
        192.0.2.10 db.partner.example
    }
    transfer {
        to *
    }
    kubernetes cluster.local
}`

describe('a headless Service with an IP endpoint and an FQDN endpoint', () => {
  it.each([
    [
      'answers A with the address, and a CNAME to the FQDN with its address',
      'A',
      'NOERROR aa | db.shop.svc.cluster.local. 5 A 10.20.3.4 | db.shop.svc.cluster.local. 5 CNAME db.partner.example. | db.partner.example. 3600 A 192.0.2.10',
    ],
    ['answers AAAA with only the CNAME', 'AAAA', 'NOERROR aa | db.shop.svc.cluster.local. 5 CNAME db.partner.example.'],
    [
      'answers SRV with only the IP endpoint, at weight 100',
      'SRV',
      'NOERROR aa | db.shop.svc.cluster.local. 5 SRV 0 100 5432 10-20-3-4.db.shop.svc.cluster.local. | additional: 10-20-3-4.db.shop.svc.cluster.local. 5 A 10.20.3.4',
    ],
  ])('%s', async (_name, type, reply) => {
    const server = testServer(corefile, { objects })
    expect(await queryServer(server, `db.shop.svc.cluster.local. ${type}`)).toBe(reply)
  })

  it('lists the FQDN endpoint in a transfer as an SRV record with the target "."', async () => {
    const server = testServer(corefile, { objects })
    const reply = await queryServer(server, 'cluster.local. AXFR', { transport: 'tcp' })
    expect(reply.split(' | ').filter((line) => /db/.test(line))).toEqual([
      'db.shop.svc.cluster.local. 5 A 10.20.3.4',
      '10-20-3-4.db.shop.svc.cluster.local. 5 A 10.20.3.4',
      '_sql._tcp.db.shop.svc.cluster.local. 5 SRV 0 100 5432 10-20-3-4.db.shop.svc.cluster.local.',
      '_sql._tcp.db.shop.svc.cluster.local. 5 SRV 0 100 5432 .',
    ])
  })
})
