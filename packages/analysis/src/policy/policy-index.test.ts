import { parseIp, snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { buildPolicyIndex } from './policy-index.ts'
import { otherApiPolicyRef } from './undecided-policies.ts'

const object = (apiVersion, kind, key, spec, more) => {
  const [name, namespace] = key.split('/').reverse()
  return { apiVersion, kind, metadata: { name, namespace }, spec, ...more }
}
const policy = (key, spec) => object('networking.k8s.io/v1', 'NetworkPolicy', key, spec)
const node = (name, address, spec) =>
  object('v1', 'Node', name, spec, { status: { addresses: [{ address: name }, { address }] } })
const pod = (name, more) => ({
  kind: 'pod',
  ip: parseIp('10.1.0.5'),
  pod: {
    ref: { kind: 'Pod', namespace: 'shop', name },
    namespace: 'shop',
    name,
    labels: { app: name },
    spec: {},
    ...more,
  },
})
const address = (text, more) => ({ kind: 'address', ip: text && parseIp(text), ...more })
const app = (name) => ({ podSelector: { matchLabels: { app: name } } })
const denyAll = policy('shop/deny', { podSelector: {} })
const allow = (...from) => policy('shop/allow', { ...app('api'), ingress: [{ from }] })

/** `allowed`, `denied`, or `unknown` with the name of the object in doubt. By default, web calls api. */
function decide(objects, { from = pod('web'), to = pod('api'), direction = 'ingress', isComplete, ...input } = {}) {
  const index = buildPolicyIndex({ objects, problems: [], snapshot: snapshotOf(objects), ...input }, isComplete)
  const { verdict, undecidedPolicy } = index.decide({ from, to, port: 8080, protocol: 'TCP' }, direction)
  if (typeof verdict === 'boolean') return verdict ? 'allowed' : 'denied'
  expect(verdict.what).toMatch(/\w/)
  return undecidedPolicy === undefined ? 'unknown' : `unknown: ${undecidedPolicy.metadata.name}`
}

describe('NetworkPolicies', () => {
  const egress = { direction: 'egress' }
  const denyEgress = (name) => policy('shop/deny', { ...app(name), policyTypes: ['Egress'] })
  it.each([
    ['none', [], {}, 'allowed'],
    ['deny all', [denyAll], {}, 'denied'],
    ['one without a spec denies all', [policy('shop/deny')], {}, 'denied'],
    ['one of another namespace', [policy('bank/deny', {})], {}, 'allowed'],
    ['an object of another kind', [object('v1', 'Service', 'shop/api', {})], {}, 'allowed'],
    ['one for other Pods', [policy('shop/deny', app('db'))], {}, 'allowed'],
    ['one for these Pods', [policy('shop/deny', app('api'))], {}, 'denied'],
    [
      'one that needs a second label',
      [policy('shop/deny', { podSelector: { matchLabels: { app: 'api', v: '2' } } })],
      {},
      'allowed',
    ],
    ['policies add up', [denyAll, allow(app('web'))], {}, 'allowed'],
    ['a rule for other clients', [allow(app('db'))], {}, 'denied'],
    ['a rule for another port', [policy('shop/allow', { ingress: [{ ports: [{ port: 80 }] }] })], {}, 'denied'],
    ['the later of two definitions counts', [allow(app('web')), allow(app('db'))], {}, 'denied'],
    ['an ingress policy leaves egress open', [denyAll], egress, 'allowed'],
    ['egress is decided at the client', [denyEgress('web')], egress, 'denied'],
    ["the server's egress does not matter", [denyEgress('api')], egress, 'allowed'],
    ['no policy guards an outside address', [denyAll], { to: address('192.0.2.1') }, 'allowed'],
    [
      'an isolated Pod on the host network',
      [denyAll],
      { to: pod('api', { spec: { hostNetwork: true } }) },
      'unknown: deny',
    ],
  ])('%s', (_, objects, options, expected) => expect(decide(objects, options)).toBe(expected))

  it('says which policies and rules decided', () => {
    const objects = [denyAll, allow(app('db')), policy('shop/other', app('db'))]
    const flow = { from: pod('web'), to: pod('api'), port: 80, protocol: 'TCP' }
    const { isolatingPolicies, ruleResults } = buildPolicyIndex({
      objects,
      problems: [],
      snapshot: snapshotOf([]),
    }).decide(flow, 'ingress')
    expect(isolatingPolicies.map(({ metadata }) => metadata.name)).toEqual(['deny', 'allow'])
    expect(ruleResults).toMatchObject([{ rule: { path: 'spec.ingress[0]' }, peersMatch: false, portsMatch: true }])
  })
})

describe('labels of namespaces', () => {
  const byTeam = policy('shop/allow', {
    ingress: [{ from: [app('db')] }, { from: [{ namespaceSelector: { matchLabels: { team: 'a' } } }] }],
  })
  const shop = (labels) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels } })
  it.each([
    ['a labelled Namespace', [shop({ team: 'a' })], {}, 'allowed'],
    ['a Namespace without labels', [shop()], {}, 'denied'],
    ['a Service of the same name', [{ ...shop({ team: 'a' }), kind: 'Service' }], {}, 'unknown: allow'],
    ['a Namespace that the files lack', [], {}, 'unknown: allow'],
    ['the same, if they are the whole cluster', [], { isComplete: true }, 'denied'],
    [
      'a cluster whose Namespaces cannot be listed',
      [],
      { isCluster: true, partial: { Namespace: [] } },
      'unknown: allow',
    ],
  ])('%s', (_, objects, options, expected) => expect(decide([byTeam, ...objects], options)).toBe(expected))
})

describe('an ipBlock and a Pod', () => {
  const from = pod('web', { isAddressAssumed: true })
  const cilium = { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'x', labels: { 'k8s-app': 'cilium' } } }
  it.each([
    ['without Nodes', [], 'unknown: allow'],
    ['with podCIDR', [node('a', '192.0.2.1', { podCIDR: '10.1.0.0/24' })], 'allowed'],
    ['with podCIDRs', [node('a', '192.0.2.1', { podCIDRs: ['10.2.0.0/24'] }), node('b', '192.0.2.2')], 'denied'],
    ["with Cilium's agent", [node('a', '192.0.2.1', { podCIDR: '10.1.0.0/24' }), cilium], 'unknown: allow'],
    [
      'with an object of Cilium',
      [node('a', '192.0.2.1', { podCIDR: '10.1.0.0/24' }), object('cilium.io/v2', 'CiliumNode', 'a')],
      'unknown: allow',
    ],
  ])('%s', (_, objects, expected) => {
    expect(decide([allow({ ipBlock: { cidr: '10.1.0.0/16' } }), ...objects], { from })).toBe(expected)
  })
})

describe('an isolated Pod and its own node', () => {
  const objects = [
    policy('shop/deny', { policyTypes: ['Ingress', 'Egress'] }),
    node('a', '192.0.2.1'),
    node('b', '192.0.2.2'),
    object('v1', 'Node', 'c'),
  ]
  const on = (nodeName) => pod('api', { nodeName })
  const agentOn = (nodeName) => pod('agent', { nodeName, spec: { hostNetwork: true } })
  it.each([
    ['its own node', address('192.0.2.1'), on('a'), 'allowed'],
    ['another node', address('192.0.2.2'), on('a'), 'denied'],
    ['some outside client', address(), on('a'), 'denied'],
    ['a Node without addresses', address('192.0.2.1'), on('c'), 'denied'],
    ['a Node that is not in the input', address('192.0.2.1'), on('d'), 'denied'],
    ['a node, and a Pod that is not scheduled yet', address('192.0.2.1'), on(), 'unknown: deny'],
    ['an outside client behind SNAT', address('192.0.2.1', { isMasquerade: true }), on(), 'denied'],
    ['an outside client, and a Pod that is not scheduled yet', address('198.51.100.1'), on(), 'denied'],
    ['a host network Pod on its node', agentOn('a'), on('a'), 'unknown: deny'],
    ['a host network Pod on another node', agentOn('b'), on('a'), 'denied'],
    ['a host network Pod that is not scheduled yet', agentOn(), on('a'), 'unknown: deny'],
    ['a host network Pod, and a Pod that is not scheduled yet', agentOn('a'), on(), 'unknown: deny'],
  ])('from %s', (_, from, to, expected) => expect(decide(objects, { from, to })).toBe(expected))

  it('may not connect to it', () => {
    expect(decide(objects, { from: on('a'), to: address('192.0.2.1'), direction: 'egress' })).toBe('denied')
  })
})

describe('what is not evaluated', () => {
  const cilium = (key) => object('cilium.io/v2', 'CiliumNetworkPolicy', key, { ingress: [] })
  const istio = object('security.istio.io/v1', 'AuthorizationPolicy', 'shop/mesh', {})
  const admin = (kind) => object('policy.networking.k8s.io/v1alpha1', kind, 'admin', { ingress: [] })
  const unlisted = (kind, ...namespaces) => ({ isCluster: true, partial: { [kind]: namespaces } })
  const unrendered = (policiesIn) => ({ skipped: [{ name: 'chart', policiesIn }] })
  const misspelt = (key, more) => policy(key, { ingress: [{ _from: [app('db')] }], ...more })
  it.each([
    ['a Cilium policy could deny', [cilium('shop/c')], {}, 'unknown: c'],
    ['a Cilium policy could allow', [denyAll, cilium('shop/c')], {}, 'unknown: c'],
    ['a Cilium policy elsewhere', [cilium('bank/c')], {}, 'allowed'],
    ['a mesh could deny', [istio], {}, 'unknown: mesh'],
    ['a mesh cannot allow', [denyAll, istio], {}, 'denied'],
    ['an AdminNetworkPolicy could allow', [denyAll, admin('AdminNetworkPolicy')], {}, 'unknown: admin'],
    ['a baseline policy cannot', [denyAll, admin('BaselineAdminNetworkPolicy')], {}, 'denied'],
    ['policies that cannot be listed', [], unlisted('NetworkPolicy', 'bank'), 'unknown'],
    ['policies that can be listed here', [], unlisted('NetworkPolicy', 'shop'), 'allowed'],
    ["Cilium's that cannot be listed", [denyAll], unlisted('CiliumNetworkPolicy.cilium.io'), 'unknown'],
    ["Istio's that cannot be listed", [denyAll], unlisted('AuthorizationPolicy.security.istio.io'), 'denied'],
    ['an unrendered chart could isolate', [], unrendered('shop'), 'unknown'],
    ['an unrendered chart could allow', [denyAll], unrendered('*'), 'unknown'],
    ['an unrendered chart cannot take back what is allowed', [allow(app('web'))], unrendered('*'), 'allowed'],
    ['an unrendered chart elsewhere', [], unrendered('bank'), 'allowed'],
    ['an unrendered chart without policies', [], unrendered(), 'allowed'],
    ['a misspelt field does not admit everyone', [misspelt('shop/typo')], {}, 'unknown: typo'],
    ['a misspelt policy elsewhere', [misspelt('bank/typo')], {}, 'allowed'],
    ['a misspelt policy for other Pods', [misspelt('shop/typo', app('db'))], {}, 'allowed'],
  ])('%s', (_, objects, options, expected) => expect(decide(objects, options)).toBe(expected))

  it('refers to a cluster-scoped policy without a namespace', () => {
    const scoped = { ...admin('AdminNetworkPolicy'), metadata: { name: 'admin', namespace: 'default' } }
    expect(otherApiPolicyRef(scoped)).toEqual({ kind: 'AdminNetworkPolicy', name: 'admin' })
    expect(otherApiPolicyRef(cilium('shop/c'))).toEqual({ kind: 'CiliumNetworkPolicy', namespace: 'shop', name: 'c' })
  })
})
