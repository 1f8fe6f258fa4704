import type { Pod } from '@kubewire/kube-model'
import { expect, it, test } from 'vitest'
import { buildPodResolverConfig, findPodSpec } from './pod-resolver.ts'

const cluster = ['shop.svc.cluster.local.', 'svc.cluster.local.', 'cluster.local.']

test.each<[string, NonNullable<Pod['spec']>, readonly string[], number, readonly string[]]>([
  ['a pod that says nothing asks the cluster', {}, cluster, 5, []],
  [
    'searches and options are added',
    { dnsConfig: { searches: ['corp.example.org', 'svc.cluster.local'], options: [{ name: 'ndots', value: '2' }] } },
    [...cluster, 'corp.example.org.'],
    2,
    [
      'dnsConfig: the search list has corp.example.org, svc.cluster.local as well',
      'dnsConfig: ndots is 2 instead of 5',
    ],
  ],
  [
    'further name servers are asked when the first is silent',
    { dnsConfig: { nameservers: ['192.0.2.53'] } },
    cluster,
    5,
    ['dnsConfig: 192.0.2.53 is queried if earlier name servers time out'],
  ],
  [
    'policy None leaves what dnsConfig has',
    { dnsPolicy: 'None', dnsConfig: { nameservers: ['192.0.2.53'], searches: ['example.org'] } },
    ['example.org.'],
    1,
    ['dnsPolicy None: this Pod queries 192.0.2.53', 'dnsConfig: the search list has example.org as well'],
  ],
  [
    'policy Default asks where the node asks',
    { dnsPolicy: 'Default' },
    [],
    1,
    ['dnsPolicy Default: this Pod uses the name servers and search list of its node'],
  ],
  [
    'so does a pod in the network of its node',
    { hostNetwork: true },
    [],
    1,
    [
      'hostNetwork without dnsPolicy ClusterFirstWithHostNet: this Pod uses the name servers and search list of its node',
    ],
  ],
  ['unless it says otherwise', { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }, cluster, 5, []],
])('%s', (_, spec, searches, ndots, notes) => {
  expect(buildPodResolverConfig(spec, 'shop')).toEqual({ searches, ndots, notes })
})

it('finds the spec of a pod, and of the workload that would make it', () => {
  const template = { spec: { dnsPolicy: 'Default' } }
  const objects = [
    { kind: 'Deployment', metadata: { namespace: 'shop', name: 'tea' }, spec: { template } },
    { kind: 'Pod', metadata: { name: 'toolbox' }, spec: { dnsPolicy: 'None' } },
  ]
  expect(findPodSpec(objects, 'shop', 'tea-0')).toEqual({ dnsPolicy: 'Default' })
  expect(findPodSpec(objects, 'default', 'toolbox')).toEqual({ dnsPolicy: 'None' })
  expect(findPodSpec(objects, 'shop', 'toolbox')).toEqual({})
})
