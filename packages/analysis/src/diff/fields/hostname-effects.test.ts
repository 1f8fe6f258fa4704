import { expect, it } from 'vitest'
import { summarizeChanges } from '../../fixtures/changes.ts'
import { ingress, object, route, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { dnsChanges } from './dns-effects.ts'

const changes = (before, after, plugins = 'errors\nk8s_gateway example.org') =>
  summarizeChanges(
    dnsChanges(...[before, after].map((objects) => toInput([objects].flat())), {
      text: `. {\n${plugins}\n}`,
      fileName: 'Corefile',
    }),
  )
const status = (...ips) => ({ status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } } })
const site = (host, ...ips) => ({ ...ingress('web', [], {}, { host }), ...status(...ips) })
const balancer = (annotations, ...ips) => service('web', { type: 'LoadBalancer' }, { annotations }, status(...ips))
const node = (...addresses) => object('v1 Node', 'a', {}, {}, { status: { addresses } })
const unaddressed = (...names) => names.map((name) => `${name}.example.org. | k8s_gateway | – → no address`)

it.each([
  [
    'other addresses',
    site('a.example.org', '192.0.2.1'),
    site('a.example.org', '2001:db8::1', '192.0.2.3', '192.0.2.2'),
    ['a.example.org. | k8s_gateway | 192.0.2.1 → 192.0.2.2, 192.0.2.3, 2001:db8::1'],
  ],
  ['a host without a status', [], site('a.example.org'), unaddressed('a')],
  ['a host outside the zone', site('a.example.net'), site('b.example.net'), []],
  ['an Ingress without a host', [], [site(''), ingress('b', [], {}, { rules: undefined })], []],
  [
    'a route',
    [],
    [route('a', [], { hostnames: ['a.example.org'] }), route('b', [], { hostnames: undefined })],
    unaddressed('a'),
  ],
  ['a load balancer', [], balancer({}, '192.0.2.1'), ['web.default.example.org. | k8s_gateway | – → 192.0.2.1']],
  ['a list of names', [], balancer({ 'coredns.io/hostname': 'a.example.org, B.example.org.' }), unaddressed('a', 'b')],
  [
    'a name of external-dns',
    [],
    balancer({ 'external-dns.kubernetes.io/hostname': 'a.example.org' }),
    unaddressed('a'),
  ],
  [
    'its older annotation',
    [],
    balancer({ 'external-dns.alpha.kubernetes.io/hostname': 'a.example.org' }),
    unaddressed('a'),
  ],
  [
    "a Node's hostname",
    object('v1 Node', 'a'),
    node({ type: 'InternalDNS', address: 'b.example.org' }, { type: 'Hostname', address: 'a.example.org' }),
    unaddressed('a'),
  ],
])('k8s_gateway tells %s', (_, before, after, lines) => {
  expect(changes(before, after)).toEqual(lines)
})

it('no other plugin answers for hosts', () => {
  expect(changes([], site('a.example.org'), 'cache 30 example.org')).toEqual([])
})
