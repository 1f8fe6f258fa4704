import { describe, expect, it } from 'vitest'
import { isOtherPolicy, otherPolicyKinds, otherPolicyMayApply } from './other-policies.ts'

const web = { namespace: 'shop', labels: { app: 'web' }, spec: {} }
const facts = { namespaceLabels: (name) => (name === 'shop' ? { team: 'a' } : undefined) }
const labels = (matchLabels) => ({ matchLabels })

/** The directions in which a policy could have a say about the Pod. */
const directions = (apiVersion, kind, namespace, body, pod = web) =>
  ['ingress', 'egress']
    .filter((direction) =>
      otherPolicyMayApply({ apiVersion, kind, metadata: { namespace }, ...body }, pod, direction, facts),
    )
    .join(' ')

it.each([
  ['cilium.io/v2', 'CiliumClusterwideNetworkPolicy', true],
  ['crd.projectcalico.org/v1', 'NetworkPolicy', true],
  ['crd.antrea.io/v1beta1', 'ClusterNetworkPolicy', true],
  ['networking.k8s.io/v1', 'NetworkPolicy', false],
  ['cilium.io/v2', 'CiliumEgressGatewayPolicy', false],
  [undefined, 'NetworkPolicy', false],
  ['cilium.io/v2', undefined, false],
])('%s %s is a policy of another API: %s', (apiVersion, kind, expected) => {
  expect(isOtherPolicy({ apiVersion, kind })).toBe(expected)
})

it('knows the resource names by which a cluster lists them', () => {
  expect(otherPolicyKinds.map(({ plural, group }) => `${plural}.${group}`)).toEqual(
    expect.arrayContaining(['ciliumnetworkpolicies.cilium.io', 'authorizationpolicies.security.istio.io']),
  )
})

describe('Cilium', () => {
  const selecting = (matchLabels) => ({ spec: { endpointSelector: labels(matchLabels), ingress: [] } })
  it.each([
    ['selects the Pod', selecting({ app: 'web' }), 'ingress'],
    ['selects others', selecting({ app: 'api' }), ''],
    ['selects it with the k8s: prefix', selecting({ 'k8s:app': 'web' }), 'ingress'],
    ['selects others with the any: prefix', selecting({ 'any:app': 'api' }), ''],
    ['selects its namespace', selecting({ 'io.kubernetes.pod.namespace': 'shop' }), 'ingress'],
    ['selects another namespace', selecting({ 'k8s:io.kubernetes.pod.namespace': 'bank' }), ''],
    ['selects by a label that Cilium derives', selecting({ 'io.cilium.k8s.policy.serviceaccount': 'x' }), 'ingress'],
    ['selects by a label of another source', selecting({ 'reserved:init': '' }), 'ingress'],
    [
      'selects others by an expression',
      { spec: { endpointSelector: { matchExpressions: [{ key: 'db', operator: 'Exists' }] }, ingress: [] } },
      '',
    ],
    ['only denies', { spec: { egressDeny: [] } }, 'egress'],
    ['only turns on default deny', { spec: { enableDefaultDeny: { ingress: true, egress: false } } }, 'ingress'],
    ['has several specs', { specs: [{ description: 'none' }, { egress: [] }] }, 'egress'],
    ['has no spec', {}, ''],
    ['selects nodes', { spec: { nodeSelector: {}, ingress: [] } }, ''],
    ['cannot be read', { spec: { endpointSelector: { matchExpressions: 7 }, ingress: [] } }, 'ingress'],
  ])('a policy that %s', (_, body, expected) => {
    expect(directions('cilium.io/v2', 'CiliumClusterwideNetworkPolicy', undefined, body)).toBe(expected)
  })

  it('a policy for nodes could apply to a Pod on the host network', () => {
    const [body, pod] = [{ spec: { nodeSelector: {} } }, { ...web, spec: { hostNetwork: true } }]
    expect(directions('cilium.io/v2', 'CiliumClusterwideNetworkPolicy', undefined, body, pod)).toBe('ingress egress')
  })

  it.each([
    ['shop', 'ingress'],
    ['bank', ''],
    ['istio-system', ''],
  ])('a namespaced policy in %s', (namespace, expected) => {
    expect(directions('cilium.io/v2', 'CiliumNetworkPolicy', namespace, selecting({}))).toBe(expected)
  })
})

describe.each(['projectcalico.org/v3', 'crd.projectcalico.org/v1'])('Calico, %s', (apiVersion) => {
  it.each([
    [{}, 'ingress'],
    [{ egress: [] }, 'egress'],
    [{ ingress: [], egress: [] }, 'ingress egress'],
    [{ types: ['Egress'], ingress: [] }, 'egress'],
    [{ selector: "app == 'web'" }, 'ingress'],
    [{ selector: "app == 'api'" }, ''],
    [{ selector: 'app=="api"' }, ''],
    [{ selector: "app == 'web' && tier == 'db' " }, ''],
    [{ selector: "app == 'api' || app == 'web' && app == 'api'" }, 'ingress'],
    [{ selector: "!(app == 'web' && app == 'api' && all())" }, 'ingress'],
    [{ selector: "app contains 'e'" }, 'ingress'],
    [{ selector: "projectcalico.org/namespace == 'shop'" }, 'ingress'],
  ])('%j', (spec, expected) => {
    expect(directions(apiVersion, 'GlobalNetworkPolicy', undefined, { spec })).toBe(expected)
  })
})

it.each([
  ['shop', {}, 'ingress'],
  ['shop', { selector: labels({ app: 'api' }) }, ''],
  ['bank', {}, ''],
  ['istio-system', {}, 'ingress'],
])("Istio's AuthorizationPolicy in %s with %j", (namespace, spec, expected) => {
  expect(directions('security.istio.io/v1', 'AuthorizationPolicy', namespace, { spec })).toBe(expected)
})

it.each([
  [undefined, 'shop', 'egress'],
  [{ namespaces: labels({ team: 'a' }) }, 'shop', 'egress'],
  [{ namespaces: labels({ team: 'b' }) }, 'shop', ''],
  [{ namespaces: labels({ team: 'b' }) }, 'unread', 'egress'],
  [{ pods: { namespaceSelector: labels({ team: 'b' }) } }, 'shop', ''],
  [{ pods: { podSelector: labels({ app: 'api' }) } }, 'shop', ''],
])('an AdminNetworkPolicy for %j and a Pod in %s', (subject, namespace, expected) => {
  const [body, pod] = [{ spec: { subject, egress: [] } }, { ...web, namespace }]
  expect(directions('policy.networking.k8s.io/v1alpha1', 'AdminNetworkPolicy', undefined, body, pod)).toBe(expected)
})
