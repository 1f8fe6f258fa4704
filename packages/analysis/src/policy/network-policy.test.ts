import { parseCidr, parseIp } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { privateNetworks } from '../cluster/networks.ts'
import { matchPeers, matchPorts, policyRulesOf, typicalDnsPod } from './network-policy.ts'

const pod = (more = {}) => ({ namespace: 'shop', name: 'web', labels: { app: 'web' }, spec: {}, ...more })
const podAt = (address, more) => ({ kind: 'pod', pod: pod(more), ip: parseIp(address) })
const web = podAt('10.1.0.5')
const assumed = podAt('10.1.0.5', { isAddressAssumed: true })
const controller = { kind: 'unseen', name: 'the controller' }
const outside = (address) => ({ kind: 'address', ip: address && parseIp(address) })
const verdict = (match) => (match.what ? 'unknown' : match)

describe('which directions a policy restricts', () => {
  it.each([
    ['no spec', undefined, ['ingress']],
    ['egress rules without policyTypes', { egress: [{}] }, ['ingress', 'egress']],
    ['an empty egress list without policyTypes', { egress: [], policyTypes: [] }, ['ingress']],
    ['policyTypes Egress', { policyTypes: ['Egress'], ingress: [{}] }, ['egress']],
    ['policyTypes Ingress beside egress rules', { policyTypes: ['Ingress'], egress: [{}] }, ['ingress']],
  ])('%s', (_, spec, directions) => {
    expect(['ingress', 'egress'].filter((direction) => policyRulesOf({ spec }, direction))).toEqual(directions)
  })

  it('reads from for ingress and to for egress, and a null rule as an empty one', () => {
    const rule = { from: [{ podSelector: {} }], to: [{ namespaceSelector: {} }], ports: [{ port: 80 }] }
    const policy = { spec: { ingress: [rule], egress: [null, rule] } }
    expect(policyRulesOf(policy, 'ingress')).toMatchObject([
      { path: 'spec.ingress[0]', peers: rule.from, ports: rule.ports },
    ])
    expect(policyRulesOf(policy, 'egress')).toMatchObject([{ peers: [], ports: [] }, { peers: rule.to }])
    expect(policyRulesOf({}, 'ingress')).toEqual([])
  })
})

describe('ports', () => {
  const ports = [
    { name: 'http', containerPort: 8080 },
    { name: 'admin', containerPort: 9090 },
  ]
  const server = podAt('10.1.0.6', { spec: { containers: [{ ports }] } })
  const dns = { kind: 'pod', pod: typicalDnsPod }
  it.each([
    [[], '8080/UDP', server, true],
    [[{ port: 8080 }], '8080/TCP', server, true],
    [[{ port: 8080 }], '8079/TCP', server, false],
    [[{ port: 8080 }], '8081/TCP', server, false],
    [[{ port: 8080 }], '8080/UDP', server, false],
    [[{ protocol: 'UDP' }], '53/UDP', server, true],
    [[{ port: 80 }, { port: 8080 }], '8080/TCP', server, true],
    [[{ port: 8000, endPort: 8080 }], '8080/TCP', server, true],
    [[{ port: 8000, endPort: 8080 }], '8081/TCP', server, false],
    [[{ port: 'http' }], '8080/TCP', server, true],
    [[{ port: 'http' }], '9090/TCP', server, false],
    [[{ port: 'http', protocol: 'UDP' }], '8080/UDP', server, false],
    [[{ port: 'http' }], '8080/TCP', outside('192.0.2.1'), false],
    [[{ port: 'http' }], '8080/TCP', controller, 'unknown'],
    [[{ port: 80 }, { port: 'http' }], '8080/TCP', controller, 'unknown'],
    [[{ port: 'http' }, { port: 8080 }], '8080/TCP', controller, true],
    [[{ port: 'dns', protocol: 'UDP' }], '53/UDP', dns, true],
    [[{ port: 'dns-tcp' }], '53/TCP', dns, true],
  ])('%j and %s (case %#)', (ports, target, to, expected) => {
    const [port, protocol] = target.split('/')
    expect(verdict(matchPorts({ ports }, { to, port: Number(port), protocol }))).toBe(expected)
  })
})

const facts = {
  namespaceLabels: (name) => ({ shop: { team: 'a' }, bank: { team: 'b' } })[name],
  podNetworks: [parseCidr('10.1.0.0/24'), parseCidr('10.1.1.0/24'), parseCidr('fd00:1::/64')],
}
const matches = (peers, other, more) => verdict(matchPeers({ peers }, other, 'shop', { ...facts, ...more }))

describe('selectors of a policy in shop', () => {
  const app = (name) => ({ podSelector: { matchLabels: { app: name } } })
  const spaces = (matchLabels) => ({ namespaceSelector: { matchLabels } })
  const named = (name) => ({ 'kubernetes.io/metadata.name': name })
  const invalid = { matchExpressions: [{ key: 'app', operator: 'Like' }] }
  const inBank = podAt('10.1.0.7', { namespace: 'bank' })
  const inUnread = podAt('10.1.0.8', { namespace: 'unread' })
  const onHost = podAt('192.0.2.1', { spec: { hostNetwork: true } })
  const dns = { kind: 'pod', pod: typicalDnsPod }
  it.each([
    ['no peers admit everyone', [], outside(), true],
    ['an empty peer admits no one', [{}], web, false],
    ['a podSelector', [app('web')], web, true],
    ['a podSelector for others', [app('api')], web, false],
    ['one of two peers', [app('api'), app('web')], web, true],
    ['a podSelector stays in its namespace', [app('web')], inBank, false],
    ['a namespaceSelector', [spaces({ team: 'b' })], inBank, true],
    ['a namespaceSelector for others', [spaces({ team: 'b' })], web, false],
    ['both selectors must match', [{ ...spaces({ team: 'b' }), ...app('api') }], inBank, false],
    ['the name of an unread Namespace is known', [spaces(named('unread'))], inUnread, true],
    ['its other labels are not', [spaces({ ...named('unread'), team: 'b' })], inUnread, 'unknown'],
    ['a wrong name settles it', [spaces({ team: 'b', ...named('bank') })], inUnread, false],
    ['an invalid podSelector', [{ podSelector: invalid }], web, false],
    ['an invalid namespaceSelector', [{ namespaceSelector: invalid }], web, false],
    ['selectors never match an address', [spaces({})], outside('10.1.0.5'), false],
    ['a selected Pod on the host network', [app('web')], onHost, 'unknown'],
    ['another Pod on the host network', [app('api')], onHost, false],
    ['an unread Pod is in another namespace', [{ podSelector: {} }], controller, false],
    ['an unread Pod is in some namespace', [spaces({})], controller, true],
    ['an unread Pod has unknown labels', [{ ...spaces({}), ...app('web') }], controller, 'unknown'],
    ['an unread Pod has an unknown namespace', [spaces({ team: 'b' })], controller, 'unknown'],
    ['an unread Pod and an invalid selector', [{ namespaceSelector: invalid }], controller, 'unknown'],
    [
      'the usual rule for cluster DNS',
      [{ ...spaces(named('kube-system')), podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }],
      dns,
      true,
    ],
  ])('%s', (_, peers, other, expected) => expect(matches(peers, other)).toBe(expected))
})

describe('ipBlock', () => {
  const ipv6Only = { podNetworks: [parseCidr('fd00:1::/64')] }
  const block = (text) => {
    const [cidr, ...except] = text.split(' ').filter((word) => word !== 'except')
    return [{ ipBlock: except.length > 0 ? { cidr, except } : { cidr } }]
  }

  it.each([
    ['192.0.2.0/24', true],
    ['198.51.100.0/24', false],
    ['192.0.2.0/24 except 192.0.2.128/25', true],
    ['192.0.2.0/24 except 192.0.2.128/25 192.0.2.0/28', false],
    ['::/0', false],
    ['everyone', false],
  ])('%s and the client 192.0.2.1', (text, expected) => {
    expect(matches(block(text), outside('192.0.2.1'))).toBe(expected)
  })

  it.each([
    ['0.0.0.0/0', true],
    ['0.0.0.0/0 except 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 169.254.169.254/32 100.64.0.0/10 127.0.0.0/8', true],
    ['0.0.0.0/0 except 10.0.0.0/8 192.0.2.0/24', 'unknown'],
    ['192.0.2.0/24', 'unknown'],
    ['10.0.0.0/7', 'unknown'],
    ['10.3.0.0/16', false],
    ['::/0', false],
  ])('%s and some client on the internet', (text, expected) => {
    expect(matches(block(text), outside())).toBe(expected)
  })

  it.each([
    ['10.1.0.0/23', true],
    ['10.0.0.0/8 except 10.2.0.0/16', true],
    ['10.1.0.0/24', 'unknown'],
    ['10.1.0.5/32', 'unknown'],
    ['10.0.0.0/8 except 10.2.0.0/16 10.1.1.0/28', 'unknown'],
    ['10.0.0.0/8 except 10.2.0.0/16 10.1.0.0/16', false],
    ['10.0.0.0/16', false],
    ['10.2.0.0/16', false],
    ['::/0', false],
  ])('%s and a Pod somewhere in 10.1.0.0/23', (text, expected) => {
    expect(matches(block(text), assumed)).toBe(expected)
  })

  it.each([
    ['a Pod with a known address', '10.1.0.5/32', web, {}, true],
    ['an unread Pod', '10.1.0.0/23', controller, {}, true],
    ['an unread Pod and the internet', '192.0.2.0/24', controller, {}, false],
    ['an IPv6 Pod', 'fd00:1::/32', podAt('fd00:1::5', { isAddressAssumed: true }), {}, true],
    ['an IPv6 Pod and an IPv4 block', '0.0.0.0/0', podAt('fd00:1::5', { isAddressAssumed: true }), {}, false],
    ['an unknown Pod network', '10.0.0.0/8', assumed, { podNetworks: privateNetworks }, 'unknown'],
    [
      'a plugin that does not match Pods by address',
      '10.0.0.0/8',
      web,
      { ipBlockCaveat: { what: 'Cilium' } },
      'unknown',
    ],
    ['that plugin and another block', '10.2.0.0/16', web, { ipBlockCaveat: { what: 'Cilium' } }, false],
    ['that plugin and an outside client', '0.0.0.0/0', outside(), { ipBlockCaveat: { what: 'Cilium' } }, true],
    ['an unread Pod of an IPv6 cluster', 'fd00::/8', controller, ipv6Only, true],
    ['an IPv4 block in an IPv6 cluster', '192.0.2.0/24', assumed, ipv6Only, false],
  ])('%s', (_, text, other, more, expected) => expect(matches(block(text), other, more)).toBe(expected))
})
