// A denial is undecided if the files show a way around it, and stays decided in the nearest case without one.

import { diff, explain, readManifests } from '@kubewire/analysis'
import { checkConnection, generateCurrentAssertions } from '@kubewire/analysis/internal'
import { assertThat, loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import {
  application,
  configMap,
  controller,
  ingressClass,
  ingressWith,
  passwords,
  routeWith,
} from './closed/objects.ts'
import { object } from './referee-cluster.ts'

const [from, to] = ['203.0.113.9', 'http://web.test/']
const office = { 'allowlist-source-range': '10.0.0.0/8' }
const password = { 'auth-type': 'basic', 'auth-secret': 'staff' }
const local = { externalTrafficPolicy: 'Local' }
const forwarded = { 'use-forwarded-headers': 'true' }
const internal = { 'networking.gke.io/load-balancer-type': 'Internal' }
const aws = (keys) =>
  Object.fromEntries(
    Object.entries(keys).map(([key, value]) => [`service.beta.kubernetes.io/aws-load-balancer-${key}`, value]),
  )
const ipTargets = { type: 'external', scheme: 'internet-facing', 'nlb-target-type': 'ip' }
const preserving = (value) => ({ 'target-group-attributes': `preserve_client_ip.enabled=${value}` })
const common = [ingressClass('nginx'), ingressClass('internal'), passwords, ...application('web')]
const front = (service = {}, settings = {}, annotations = {}, args = []) =>
  controller('ingress-nginx', { args: ['--enable-gateway-api', ...args], settings, service, annotations })
const node = (address, spec = {}) =>
  object('v1 Node', undefined, 'one', { spec, status: { addresses: [{ type: 'InternalIP', address }] } })
const nodePorts = object('v1 Service', 'ingress-nginx', 'ports', {
  spec: { type: 'NodePort', selector: { 'app.kubernetes.io/name': 'ingress-nginx' }, ports: [{ port: 80 }] },
})
const ask = (objects, question = {}) => explain([...common, ...objects.flat()], { from, to, ...question })

describe.each([
  ['an Ingress', (keys) => [ingressWith('web', keys)]],
  ['a route', (keys) => routeWith('web', keys)],
])('the lists of %s', (_, site) => {
  const realIp = { 'server-snippet': 'set_real_ip_from 0.0.0.0/0; real_ip_header CF-Connecting-IP;' }
  it.each([
    ['the policy Cluster', [front()], /externalTrafficPolicy: Local/],
    ['a Node in the list', [front(), node('10.0.0.5')], /externalTrafficPolicy: Local/],
    ["a Node's Pod CIDR in the list", [front(), node('192.168.0.5', { podCIDR: '10.244.0.0/24' })], /Local/],
    ['a NodePort Service', [front({ type: 'NodePort' })], /Local/],
    ['a NodePort Service beside the load balancer', [front(local), nodePorts], /ClusterIP/],
    ['forwarded headers from any peer', [front(local, forwarded)], /proxy-real-ip-cidr/],
    ['IP targets', [front(local, {}, aws(ipTargets))], /preserve_client_ip.enabled=true/],
    ['IP targets and Nodes outside the list', [front(local, {}, aws(ipTargets)), node('192.168.0.5')], /preserve/],
    ['an NLB that drops the address', [front(local, {}, aws({ type: 'nlb', ...preserving(false) }))], /preserve/],
    ['a classic load balancer', [front(local, {}, aws({ 'backend-protocol': 'tcp' }))], /PROXY protocol/],
    ['enable-real-ip', [front(local, { 'enable-real-ip': 'true' })], /proxy-real-ip-cidr/],
    ['a header behind the PROXY protocol', [front({}, { ...forwarded, 'use-proxy-protocol': 'true' })], /real-ip/],
    ['the header of a snippet', [front(local, realIp)], /real-ip/],
    [
      'a trusted Node',
      [front({}, { ...forwarded, 'proxy-real-ip-cidr': '192.168.0.0/16' }), node('192.168.0.5')],
      /Local/,
    ],
  ])('are undecided with %s', async (_, objects, fix) => {
    expect(await ask([...objects, site(office)])).toMatchObject({ verdict: 'unknown', fix: expect.stringMatching(fix) })
  })

  it.each([
    ['the policy Local', [front(local)]],
    ['the PROXY protocol', [front({}, { 'use-proxy-protocol': 'true' })]],
    ['IP targets that preserve the address', [front({}, {}, aws({ ...ipTargets, ...preserving(true) }))]],
    ['IP targets and the PROXY protocol', [front({}, { 'use-proxy-protocol': 'true' }, aws(ipTargets))]],
    ['instance targets and the policy Local', [front(local, {}, aws({ type: 'nlb' }))]],
    [
      'a classic load balancer whose header nginx trusts',
      [front(local, { ...forwarded, 'proxy-real-ip-cidr': '10.0.0.0/16' }, aws({ 'backend-protocol': 'http' }))],
    ],
    ['Nodes outside the list', [front(), node('192.168.0.5')]],
    ['narrow trusted proxies', [front(local, { ...forwarded, 'proxy-real-ip-cidr': '10.0.5.0/24' })]],
    ['an internal load balancer', [front({}, forwarded, internal)]],
    ['no controller', []],
  ])('isolate the site with %s', async (_, objects) => {
    await assertThat(loadCluster([common, objects, site(office)])).toIsolate(from, 'svc/shop/web')
  })

  it('deny if they have no private address, and are undecided if they only deny the client', async () => {
    expect((await ask([front(), site({ 'allowlist-source-range': '198.51.100.0/24' })])).verdict).toBe('fails')
    expect((await ask([front(), site({ 'denylist-source-range': '203.0.113.0/24' })])).verdict).toBe('unknown')
  })

  it("name the setting although the backend's Pods are not in the files", async () => {
    const { fix } = await explain([...front(), ...site(office)], { from, to })
    expect(fix).toMatch(/externalTrafficPolicy: Local/)
  })

  it('let a backend assertion pass only for a client that they admit', async () => {
    const items = [...common, ...front(local, forwarded), ...site(office)]
    const cluster = { input: readManifests(JSON.stringify({ apiVersion: 'v1', kind: 'List', items })), options: {} }
    const holdsFor = async (from) => (await checkConnection(cluster, { from, to }, { backend: 'svc/shop/web' })).holds
    expect([await holdsFor('10.1.2.3'), await holdsFor(from)]).toEqual([true, undefined])
  })

  it('decide a request that sets the header itself', async () => {
    const headers = ['X-Forwarded-For: 198.51.100.7']
    expect((await ask([front(local, forwarded), site(office)], { headers })).verdict).toBe('fails')
  })

  it('leave a login decided, unless an address can replace it', async () => {
    const verdictWith = async (keys) => (await ask([front(), site(keys)], { credentials: ['none'] })).verdict
    expect(await verdictWith({ ...office, ...password })).toBe('fails')
    expect(await verdictWith({ ...office, ...password, satisfy: 'any' })).toBe('unknown')
  })

  it("are compared by the client's own address", () => {
    const side = (keys, settings = {}) => [...common, ...front({}, { ...forwarded, ...settings }), ...site(keys)]
    expect(diff(side(office), side({})).lostProtections).not.toEqual([])
    expect(diff(side(office), side({ 'allowlist-source-range': '10.0.0.0/7' })).lostProtections).not.toEqual([])
    const unrelated = diff(side(office), side({ ...office, 'proxy-read-timeout': '90' }))
    expect(unrelated).toMatchObject({ lostProtections: [], cut: [], hasUncomparedChanges: false })
  })

  it('keep their generated backend assertions, and name the setting instead of asserting a denial', async () => {
    const generate = (service) =>
      generateCurrentAssertions(
        readManifests(
          JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...common, ...front(service), ...site(office)] }),
        ),
        {},
      )
    const [decided, undecided] = [await generate(local), await generate({})]
    expect(decided.connections.some(({ expect }) => expect.verdict === 'fails')).toBe(true)
    expect(undecided.connections).toEqual(decided.connections.filter(({ expect }) => expect.backend))
    expect(undecided.uncoveredUrlNotes).toEqual([expect.stringMatching(/web\.test.*externalTrafficPolicy: Local/)])
  })
})

describe("a Gateway's own Service", () => {
  const [gateway, route] = routeWith('web', {})
  const own = (data, annotations = {}, name = 'web') => {
    const parametersRef = { group: '', kind: 'ConfigMap', name: 'edge' }
    const infrastructure = { annotations, parametersRef }
    return [
      object('gateway.networking.k8s.io/v1 GatewayClass', undefined, 'kubewire', {
        spec: {
          controllerName: 'kubewire/ingress-ts',
          parametersRef: { ...parametersRef, namespace: 'shop', name: 'class' },
        },
      }),
      configMap('shop', 'class', { 'gateway-keys': 'service-type, external-traffic-policy, trusted-proxies' }),
      configMap('shop', 'edge', { 'service-type': 'LoadBalancer', ...data }),
      { ...gateway, metadata: { ...gateway.metadata, name }, spec: { ...gateway.spec, infrastructure } },
      { ...route, spec: { ...route.spec, parentRefs: [{ name }] } },
    ]
  }
  const creating = (settings = {}, annotations = {}) =>
    front({}, settings, annotations, ['--gateway-service-type=LoadBalancer'])
  it.each([
    ['has the policy Local by default', [creating(), own(office)], 'fails'],
    [
      'hides the client with Cluster',
      [creating(), own({ ...office, 'external-traffic-policy': 'Cluster' })],
      'unknown',
    ],
    ['hides the client as a NodePort', [creating(), own({ ...office, 'service-type': 'NodePort' })], 'unknown'],
    ['checks the peer besides a header', [creating(forwarded), own(office)], 'fails'],
    ['trusts the header of its proxies', [creating(), own({ ...office, 'trusted-proxies': '0.0.0.0/0' })], 'unknown'],
    ["is public although the controller's is internal", [creating({}, internal), own({})], 'reaches'],
    ['is public although it is named internal', [creating(), own({}, {}, 'internal')], 'reaches'],
    ['is internal by its annotation', [creating(), own({}, internal)], 'fails'],
  ])('%s', async (_, objects, verdict) => {
    expect((await ask(objects)).verdict).toBe(verdict)
  })
})

describe.each([
  ['a class named internal', [ingressWith('web', {}, 'internal')]],
  ['a Gateway named internal', routeWith('web', {}, 'internal')],
  ["a cloud's annotation on a shared Gateway", routeWith('web', {}, 'edge', internal)],
])('%s', (_, site) => {
  it.each([
    ['reaches behind a public Service', [front()], 'reaches'],
    ['fails behind an internal one', [front({}, {}, internal)], 'fails'],
    ['is undecided behind one with a private address', [front({ loadBalancerIP: '192.168.1.240' })], 'unknown'],
    [
      'is undecided if the Nodes of an internal one are public',
      [front({}, {}, internal), node('198.51.100.1')],
      'unknown',
    ],
    ['is undecided without a controller', [], 'unknown'],
  ])('%s', async (_, objects, verdict) => {
    expect((await ask([...objects, site])).verdict).toBe(verdict)
  })
})

it('leaves toServe undecided without the CA of client certificates, unless the files are complete', () => {
  const site = ingressWith('web', { 'auth-tls-secret': 'shop/ca', 'auth-tls-verify-client': 'optional' })
  const check = (isComplete) =>
    assertThat(loadCluster([common, site], { isComplete })).toServe('https://web.test/', '403')
  expect(() => check(false)).toThrow(/Secret shop\/ca is not in the files/)
  check(true)
})
