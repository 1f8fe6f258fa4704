import { parseIp } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { itAnswers } from '../fixtures/it-answers.ts'
import { deployment, node, pod } from '../fixtures/objects.ts'
import { clusterInput, toInput } from '../input/to-input.ts'
import { isExternalClient, peerAt, printPeer } from './clients/peers.ts'
import { createExplainContext } from './explain-context.ts'
import { externalAddresses, externalDnsHostnames } from './service/service-addresses.ts'

describe('a Service that the input lacks', () => {
  const [fails, unknown] = ['fails at service: Service', 'unknown at service: Service']
  itAnswers([deployment('client')], { from: 'deploy/client', to: 'svc/web:80' }, [
    ['may be in other files', [], {}, `${unknown} web`, { says: /web is not in the files$/, fix: /isComplete: true/ }],
    [
      'does not exist if the files are complete',
      [],
      { isComplete: true },
      `${fails} web`,
      { says: /web does not exist$/ },
    ],
    ['does not exist on a cluster', [], { isCluster: true }, `${fails} web`],
    [
      'may be hidden by RBAC',
      [],
      { hiddenKinds: ['Service'] },
      `${unknown} web`,
      { says: /cannot be read/, fix: /list Service/ },
    ],
    ['may be that of the API server', [], { to: 'svc/kubernetes:443', isComplete: true }, `${unknown} kubernetes`],
    [
      "may be that of the cluster's DNS",
      [],
      { to: 'svc/kube-system/kube-dns:53', isComplete: true },
      `${unknown} kube-system/kube-dns`,
    ],
    [
      'is missed on a cluster, even that of the API server',
      [],
      { to: 'svc/kubernetes:443', isCluster: true },
      `${fails} kubernetes`,
    ],
  ])
})

describe('an address', () => {
  const objects = [
    node('one', '203.0.113.1', { podCIDRs: ['198.51.100.0/25', '2001:db8::/64'] }),
    node('two', '198.51.100.2'),
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'new' } },
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'newer' }, status: {} },
    pod('web', '198.51.100.5'),
  ]

  it.each([
    ['of a Pod', '198.51.100.5', toInput, 'pod Pod default/web', false],
    ['in a Pod range', '198.51.100.6', toInput, 'unseen the owner of 198.51.100.6', false],
    ['in a Pod range that no Pod of the cluster has', '198.51.100.6', clusterInput, 'address 198.51.100.6', false],
    ['of a node', '203.0.113.1', toInput, 'address 203.0.113.1', false],
    ['of a node in a Pod range', '198.51.100.2', toInput, 'address 198.51.100.2', false],
    ['in a private range', '172.16.0.1', toInput, 'address 172.16.0.1', false],
    ['on the internet', '203.0.113.2', toInput, 'address 203.0.113.2', true],
  ])('%s', (_, address, inputOf, owner, isOutside) => {
    const scene = createExplainContext(inputOf(objects), {})
    const peer = peerAt(scene, parseIp(address))
    expect([`${peer.kind} ${printPeer(peer)}`, isExternalClient(scene, peer)]).toEqual([owner, isOutside])
  })
})

it.each([
  [undefined, undefined, []],
  [{}, {}, []],
  [
    { externalIPs: ['192.0.2.1'] },
    [{ ip: '192.0.2.2' }, { hostname: 'lb.test' }],
    ['192.0.2.2', 'lb.test', '192.0.2.1'],
  ],
  [{ loadBalancerIP: '192.0.2.1' }, [], ['192.0.2.1']],
  [{ loadBalancerIP: '192.0.2.1' }, [{ ip: '192.0.2.2' }], ['192.0.2.2']],
])('a Service with %j and the load balancers %j has the addresses %j', (spec, ingress, addresses) => {
  const status = Array.isArray(ingress) ? { loadBalancer: { ingress } } : ingress
  expect(externalAddresses({ spec, status })).toEqual(addresses)
})

const [current, alpha] = ['external-dns.kubernetes.io/hostname', 'external-dns.alpha.kubernetes.io/hostname']

it.each([
  [undefined, []],
  [{ [alpha]: 'a.test., b.test,c.test' }, ['a.test', 'b.test', 'c.test']],
  [{ [current]: 'new.test' }, ['new.test']],
  [{ [alpha]: 'old.test', [current]: 'new.test' }, ['new.test']],
])('the annotations %j publish %j, as k8s_gateway reads them', (annotations, names) => {
  expect(externalDnsHostnames(annotations)).toEqual(names)
})
