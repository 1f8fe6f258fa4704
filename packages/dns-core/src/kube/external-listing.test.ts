import { endpointSlice, namespace, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'

const corefile = `.:53 {
    k8s_external ext.example {
        headless
    }
    kubernetes cluster.local {
        endpoint_pod_names
    }
    transfer {
        to *
    }
}`

it.each(['db.v1', 'db-0'])('lists a headless Service under its own name if its Pod is named %s', async (name) => {
  const objects = [
    namespace('shop'),
    service('shop/db', { clusterIP: 'None', clusterIPs: ['None'] }),
    endpointSlice('shop/db', [{ addresses: ['192.0.2.4'], targetRef: { kind: 'Pod', name } }]),
  ]
  const reply = await queryServer(testServer(corefile, { objects }), 'ext.example. AXFR', { transport: 'tcp' })
  expect(reply.split(' | ')).toEqual(
    expect.arrayContaining([
      'db.shop.ext.example. 5 A 192.0.2.4',
      `${name}.db.shop.ext.example. 5 A 192.0.2.4`,
      `_http._tcp.db.shop.ext.example. 5 SRV 0 100 8080 ${name}.db.shop.ext.example.`,
    ]),
  )
})
