// A cached answer must be evicted when any kind of object that it depends on changes.

import { namespace, pod, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { addressRecord } from '../../message/record.ts'
import { emptyReply } from '../../message/reply.ts'
import { isKubernetes } from '../kubernetes/kubernetes.ts'

const corefile = `.:53 {
  cache 300
  k8s_external ext.test 113.0.203.in-addr.arpa
  kubernetes cluster.local other.local {
    pods verified
  }
  forward . 192.0.2.53
}`
const alias = (name, externalName) => service(`shop/${name}`, { type: 'ExternalName', externalName })
const balancer = (ip) => ({
  ...service('shop/edge', { type: 'LoadBalancer' }),
  status: { loadBalancer: { ingress: [{ ip }] } },
})

function setUp(objects, onForward = () => {}) {
  const exchange = async (_upstream, query) => {
    await onForward()
    return {
      kind: 'reply',
      reply: { ...emptyReply, answer: [addressRecord(query.name, 30, '192.0.2.1')] },
      question: query,
    }
  }
  const server = testServer(corefile, { objects: [namespace('shop'), ...objects], ports: { exchange } })
  const { index } = server.blocks[0].plugins.map(({ plugin }) => plugin).find(isKubernetes)
  return {
    ask: (question) => queryServer(server, question),
    put: (kind, name, object) => index.apply({ kind, namespace: 'shop', name, object }, 0),
  }
}

it.each([
  ['10-244-0-11.shop.pod.cluster.local. A', '10.244.0.11'],
  ['fd00--b.shop.pod.cluster.local. AAAA', 'fd00::b'],
])('updates the cached answer to %s when its Pod is added or deleted', async (question, address) => {
  const { ask, put } = setUp([])
  expect(await ask(question)).toMatch('NXDOMAIN')
  put('Pod', 'a', pod('shop/a', [address]))
  expect(await ask(question)).toMatch(address)
  put('Pod', 'a', undefined)
  expect(await ask(question)).toMatch('NXDOMAIN')
})

it.each([
  ['edge.shop.ext.test. A', '203.0.113.2'],
  ['1.113.0.203.in-addr.arpa. PTR', 'NXDOMAIN'],
  ['2.113.0.203.in-addr.arpa. PTR', 'edge.shop.ext.test.'],
])("updates the cached answer to %s when a load balancer's address changes", async (question, expected) => {
  const { ask, put } = setUp([balancer('203.0.113.1')])
  expect(await ask(question)).not.toMatch(expected)
  put('Service', 'edge', balancer('203.0.113.2'))
  expect(await ask(question)).toMatch(expected)
})

it.each([
  ['an empty cache', []],
  ['a cache with entries', ['none.shop.svc.cluster.local. A']],
])('%s does not keep an ExternalName that changed while its target was looked up', async (_name, earlier) => {
  const { ask, put } = setUp([alias('db', 'old.test')], () => put('Service', 'db', alias('db', 'new.test')))
  for (const question of earlier) await ask(question)
  expect(await ask('db.shop.svc.cluster.local. A')).toMatch('old.test.')
  expect(await ask('db.shop.svc.cluster.local. A')).toMatch('new.test.')
})

it('stops at the first repeated name when ExternalNames point at each other across zones', async () => {
  const { ask } = setUp([alias('a', 'b.shop.svc.other.local'), alias('b', 'a.shop.svc.cluster.local')])
  expect((await ask('a.shop.svc.cluster.local. A')).match(/CNAME/g)).toHaveLength(2)
})
