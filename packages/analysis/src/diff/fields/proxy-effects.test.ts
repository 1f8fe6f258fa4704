import { describe, expect, it } from 'vitest'
import { summarizeChanges } from '../../fixtures/changes.ts'
import { endpointSlice, object, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { proxyChanges } from './proxy-effects.ts'

const changes = (before, after, settings = {}) =>
  summarizeChanges(proxyChanges(...[before, after].map((objects) => toInput(objects.flat()).snapshot), settings))
const node = (name, addresses = [], spec = {}, labels = {}) =>
  object(
    'v1 Node',
    name,
    spec,
    { labels },
    { status: { addresses: addresses.map((address) => ({ type: 'InternalIP', address })) } },
  )
const tea = (spec, endpoints = ['10.244.1.11'], metadata = {}, rest = {}) => [
  service('tea', { clusterIP: '10.96.4.4', ...spec }, metadata, rest),
  endpointSlice('tea', endpoints),
]
const nodePort = { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] }
const ipv6 = (spec) => [
  service('tea', { clusterIP: 'fd00::4', ...spec }),
  endpointSlice('tea', ['fd01::11'], { addressType: 'IPv6' }),
]

describe('packets', () => {
  const pod = '10.244.1.11:8080'
  const balanced = { status: { loadBalancer: { ingress: [{ ip: '203.0.113.2' }] } } }

  it('go to each front end of a new Service, from a Pod and from outside', () => {
    const nodes = [node('a', ['192.0.2.11'], { podCIDR: '10.244.0.0/16' })]
    expect(changes(nodes, [nodes, tea(nodePort)])).toEqual([
      `Service tea | tcp to 10.96.4.4:80 from a pod | – → ${pod}`,
      `Service tea | tcp to 10.96.4.4:80 from outside | – → ${pod} masqueraded`,
      `Service tea | tcp to node port 30080 of 192.0.2.11 from a pod | – → ${pod} masqueraded`,
      `Service tea | tcp to node port 30080 of 192.0.2.11 from outside | – → ${pod} masqueraded`,
    ])
  })

  it('go to no node port of a Service that has none', () => {
    expect(changes([], tea())).toEqual([`Service tea | tcp to 10.96.4.4:80 from any client | – → ${pod}`])
  })

  it('to a cluster IP are alike for all clients if no Pod network is known', () => {
    const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, externalIPs: ['203.0.113.1'] }
    expect(changes(tea(spec, undefined, {}, balanced), tea(spec, ['10.244.1.12'], {}, balanced))).toEqual([
      `Service tea | tcp to 10.96.4.4:80 from any client | ${pod} → 10.244.1.12:8080`,
      `Service tea | tcp to 203.0.113.1:80 from outside | ${pod} masqueraded → 10.244.1.12:8080 masqueraded`,
      `Service tea | tcp to 203.0.113.2:80 from outside | ${pod} masqueraded → 10.244.1.12:8080 masqueraded`,
    ])
  })

  it.each([
    ['no Node', [], tea(nodePort), `a node without endpoints from outside | – → ${pod}`],
    ['a Node without an address', [node('a')], tea(nodePort), `a from outside | – → ${pod}`],
    ['a Node of the other family', [node('a', ['192.0.2.11'])], ipv6(nodePort), 'a from outside | – → [fd01::11]:8080'],
    [
      'a Node of both',
      [node('a', ['192.0.2.11', '2001:db8::11'])],
      ipv6(nodePort),
      '2001:db8::11 from outside | – → [fd01::11]:8080',
    ],
  ])('reach a node port with %s', (_, nodes, objects, line) => {
    expect(changes(nodes, [nodes, objects])).toContain(`Service tea | tcp to node port 30080 of ${line} masqueraded`)
  })

  it('of a Service that stays are told when the node changes them', () => {
    const at = (address) => [node('a', [address]), tea(nodePort)]
    expect(changes(at('192.0.2.11'), at('192.0.2.12'))).toEqual([
      'Node a | addresses | 192.0.2.11 → 192.0.2.12',
      expect.stringContaining('node port 30080 of 192.0.2.11'),
      expect.stringContaining('node port 30080 of 192.0.2.12'),
    ])
  })
})

describe('what no packet shows', () => {
  const balancer = (spec, annotations) => tea({ type: 'LoadBalancer', ...spec }, undefined, { annotations })
  const local = { externalTrafficPolicy: 'Local' }
  const sticky = { sessionAffinity: 'ClientIP' }
  const named = { ports: [{ name: 'http', port: 80 }] }

  it.each([
    [{}, local, 'port 80: spec.externalTrafficPolicy is Local | false (the default) → true'],
    [
      { internalTrafficPolicy: 'Local' },
      {},
      'port 80: spec.internalTrafficPolicy is Local | true → false (the default)',
    ],
    [{ ...named, ...sticky }, named, 'port http: session affinity of a client address, seconds | 10800 → –'],
    [
      sticky,
      { ...sticky, sessionAffinityConfig: { clientIP: { timeoutSeconds: 60 } } },
      'port 80: session affinity of a client address, seconds | 10800 → 60',
    ],
    [
      {},
      { loadBalancerSourceRanges: ['198.51.100.0/24'] },
      'port 80: spec.loadBalancerSourceRanges | none (the default) → 198.51.100.0/24',
    ],
    [
      { ...local, healthCheckNodePort: 31_000 },
      { ...local, healthCheckNodePort: 31_001 },
      'port 80: spec.healthCheckNodePort | 31000 → 31001',
    ],
    [{}, { trafficDistribution: 'PreferClose' }, 'spec.trafficDistribution | – → PreferClose'],
    [{}, { loadBalancerClass: 'x.test/a' }, 'load balancer.loadBalancerClass | – → x.test/a'],
  ])('from %j to %j', (before, after, line) => {
    expect(changes(balancer(before), balancer(after))).toContain(`Service tea | ${line}`)
  })

  it('names the family if it is IPv6', () => {
    expect(changes(ipv6(), ipv6(sticky))).toContainEqual(expect.stringContaining('port 80 over IPv6: session affinity'))
  })

  it('includes the annotations of a load balancer, and of no other Service', () => {
    const annotations = { 'x.test/a': 'b' }
    expect(changes(balancer(), balancer({}, annotations))).toEqual([
      'Service tea | load balancer.annotations.x.test/a | – → b',
    ])
    expect(changes(tea(), tea({}, undefined, { annotations }))).toEqual([])
  })

  it('includes the targetPort of a Service whose Pods are elsewhere', () => {
    const sides = [80, 81].map((targetPort) => [service('a', { ports: [{ port: 80, targetPort }] })])
    expect(changes(...sides)).toEqual(['Service a | spec.targetPort.80/TCP | 80 → 81'])
  })

  it.each([
    [node('b'), node('b', [], {}, { 'topology.kubernetes.io/zone': 'west' }), /^Node b \| zone \| .* → west$/],
    [
      node('b'),
      node('b', [], { podCIDRs: ['10.1.0.0/24', 'fd01::/64'] }),
      /^Node b \| podNetworks \| none → 10\.1\.0\.0\/24, fd01::\/64$/,
    ],
    [
      [],
      object('networking.k8s.io/v1 ServiceCIDR', 'more', { cidrs: ['10.97.0.0/16'] }, { namespace: undefined }),
      /^ServiceCIDR more \| cidrs \| – → 10\.97/,
    ],
  ])('includes other Nodes and the Service ranges (%#)', (before, after, line) => {
    expect(changes([node('a'), before], [node('a'), after])).toEqual([expect.stringMatching(line)])
  })
})

describe('an endpoint on another node', () => {
  const placed = (spec, endpoint) =>
    changes(...[{ nodeName: 'b' }, endpoint].map((one) => tea(spec, [{ addresses: ['10.244.1.11'], ...one }]))).filter(
      (line) => line.includes('| endpoint.'),
    )
  const local = { internalTrafficPolicy: 'Local' }
  const on = (conditions) => ({ nodeName: 'b', conditions })

  it.each([
    [{}, { nodeName: 'c' }, undefined],
    [local, { nodeName: 'c' }, 'ready on b → ready on c'],
    [{ type: 'NodePort', externalTrafficPolicy: 'Local' }, {}, 'ready on b → ready on any node'],
    [local, on({ ready: false }), 'ready on b → not ready on b'],
    [local, on({ ready: false, terminating: true }), 'ready on b → terminating on b'],
    [local, on({ ready: false, serving: false, terminating: true }), 'ready on b → not ready on b'],
    [{}, { nodeName: 'b', hints: { forZones: [{ name: 'x' }, { name: 'y' }] } }, '– → ready on b, for x, for y'],
    [{}, { nodeName: 'b', hints: { forNodes: [{ name: 'b' }] } }, '– → ready on b, for b'],
  ])('of a Service with %j that becomes %j', (spec, endpoint, values) => {
    expect(placed(spec, endpoint)).toEqual(values ? [`Service tea | endpoint.10.244.1.11:8080 | ${values}`] : [])
  })
})
