// No limit or assumption of `explain` and `diff` hides an open path that the files show.

import { diff, explain, readManifests } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { application, controller, ingressWith, routeWith } from './closed/objects.ts'
import { object, policy } from './referee-cluster.ts'

const verdictOf = async (objects, question, options = {}) => (await explain(objects.flat(), question, options)).verdict
const node = (name, address) =>
  object('v1 Node', undefined, name, { status: { addresses: [{ type: 'InternalIP', address }] } })
const [web, webService] = application('web')
const exposedWith = (spec) => ({ ...webService, spec: { ...webService.spec, type: 'LoadBalancer', ...spec } })
const numbers = (length) => Array.from({ length }, (_, at) => at)
const nodes = numbers(25).map((at) => node(`n${at}`, `192.168.0.${at + 1}`))
/** 25 Pods on different nodes, of which only the last may have the label `open`. */
const podsOf = (name, hasOpenPod) =>
  numbers(25).map((at) => {
    const labels = { app: name, ...(hasOpenPod && at === 24 && { open: 'yes' }) }
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid: '1', controller: true }]
    const spec = { nodeName: `n${at}`, containers: [{ name: 'main', image: 'main' }] }
    const status = { phase: 'Running', podIP: `10.244.${at}.1`, conditions: [{ type: 'Ready', status: 'True' }] }
    return object('v1 Pod', 'shop', `${name}-${at + 10}`, { spec, status }, { labels, ownerReferences })
  })
const open = { matchLabels: { open: 'yes' } }

describe.each([
  [true, 'partly'],
  [false, 'fails'],
])('with an admitted Pod (%s) beyond the limit', (hasOpenPod, verdict) => {
  it(`of clients, the verdict is ${verdict}`, async () => {
    const admitting = policy('shop/web', 'web', { ingress: [{ from: [{ podSelector: open }] }] })
    const objects = [nodes, podsOf('agent', hasOpenPod), application('web'), admitting]
    expect(await verdictOf(objects, { from: 'sts/shop/agent', to: 'svc/shop/web:80' })).toBe(verdict)
  })

  it(`of nodes, the verdict is ${verdict}`, async () => {
    const policies = [policy('shop/deny', ''), policy('shop/allow', '', { podSelector: open, ingress: [{}] })]
    const exposed = exposedWith({ externalTrafficPolicy: 'Local' })
    const objects = [nodes, podsOf('web', hasOpenPod), exposed, policies]
    expect(await verdictOf(objects, { from: '203.0.113.9', to: 'svc/shop/web:80' })).toBe(verdict)
  })
})

it('follows no further client for a label that no policy selects', async () => {
  const named = podsOf('agent', false).map((pod) => {
    const labels = { ...pod.metadata.labels, 'statefulset.kubernetes.io/pod-name': pod.metadata.name }
    return { ...pod, metadata: { ...pod.metadata, labels } }
  })
  const objects = [nodes, named, application('web')].flat()
  const { notes } = await explain(objects, { from: 'sts/shop/agent', to: 'svc/shop/web:80' })
  expect(notes).toContainEqual(expect.stringMatching(/^only \d+ of \d+ client Pods/))
})

it.each([
  [{}, 'unknown'],
  [{ 'allowlist-source-range': '10.0.0.0/8' }, 'fails'],
])('follows the last of 25 environments, which has %j', async (lastKeys, verdict) => {
  const files = numbers(25).map((at) => {
    const objects = [
      ...application('web'),
      ingressWith('web', at === 24 ? lastKeys : { 'allowlist-source-range': '10.0.0.0/8' }),
    ]
    return { name: `env-${at + 10}/all.yaml`, text: objects.map((one) => JSON.stringify(one)).join('\n---\n') }
  })
  expect((await explain(readManifests(files), { from: '203.0.113.9', to: 'http://web.test/' })).verdict).toBe(verdict)
})

it.each([
  [15, 'reaches'],
  [25, 'fails'],
])('follows a chain of %i redirects as a browser does', async (length, verdict) => {
  const redirects = numbers(length).map((at) => {
    const ingress = ingressWith('web', { 'temporal-redirect': `http://web.test/step-${at + 1}` })
    ingress.spec.rules[0].http.paths[0].path = `/step-${at}`
    return { ...ingress, metadata: { ...ingress.metadata, name: `step-${at}` } }
  })
  expect(
    await verdictOf([application('web'), ingressWith('web', {}), redirects], { to: 'http://web.test/step-0' }),
  ).toBe(verdict)
})

it.each([
  ['198.51.100.1', 'unknown'],
  ['192.168.0.1', 'fails'],
])("goes by a Node at %s for the node port behind a Service's source ranges", async (address, verdict) => {
  const exposed = exposedWith({ loadBalancerSourceRanges: ['10.0.0.0/8'] })
  expect(await verdictOf([web, exposed, node('one', address)], { from: '203.0.113.9', to: 'svc/shop/web:80' })).toBe(
    verdict,
  )
})

describe('a route whose backend needs an object that the files lack', () => {
  const [gateway, route] = routeWith('web', {})
  const filters = [{ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: { name: 'sso', port: 80 } } }]
  const tlsPolicy = object('gateway.networking.k8s.io/v1 BackendTLSPolicy', 'shop', 'web', {
    spec: {
      targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
      validation: { hostname: 'web.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
    },
  })
  it.each([
    ['the CA of a BackendTLSPolicy', [route, tlsPolicy]],
    [
      'the Service of ExternalAuth',
      [{ ...route, spec: { ...route.spec, rules: [{ ...route.spec.rules[0], filters }] } }],
    ],
  ])('is undecided without %s, unless the files are complete', async (_, objects) => {
    const verdictIf = (isComplete) =>
      verdictOf(
        [application('web'), gateway, objects],
        { to: 'http://web.test/', credentials: ['all'] },
        { isComplete },
      )
    expect([await verdictIf(false), await verdictIf(true)]).toEqual(['unknown', 'fails'])
  })
})

it('reports the policy Cluster as a lost protection also with forwarded headers, but not with the PROXY protocol', () => {
  const site = [...application('web'), ingressWith('web', { 'allowlist-source-range': '10.0.0.0/8' })]
  const lossesWith = (settings) => {
    const side = (externalTrafficPolicy) => [
      ...site,
      ...controller('ingress-nginx', { args: [], settings, service: { externalTrafficPolicy } }),
    ]
    return diff(side('Local'), side('Cluster')).lostProtections
  }
  expect(lossesWith({ 'use-forwarded-headers': 'true', 'proxy-real-ip-cidr': '198.51.100.0/24' })).not.toEqual([])
  expect(lossesWith({ 'use-proxy-protocol': 'true' })).toEqual([])
})

it("reports that the lists no longer see the client's address once forwarded headers are off", () => {
  const side = (settings) => [
    ...application('web'),
    ingressWith('web', { 'allowlist-source-range': '10.0.0.0/8' }),
    ...controller('ingress-nginx', { args: [], settings, service: {} }),
  ]
  // Accepted changes store these texts.
  expect(diff(side({ 'use-forwarded-headers': 'true' }), side({})).lostProtections).toMatchObject([
    {
      before: "the source ranges see the client's address",
      after: "the source ranges see a node's address, behind Service ingress-nginx/ingress-nginx-controller",
    },
  ])
})
