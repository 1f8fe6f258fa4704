// No limit or assumption of `explain` and `diff` hides an open path that the files show.

import { diff, explain, readManifests } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { app, node, object, pod, policy, service, withMetadata } from '../../packages/analysis/src/fixtures/objects.ts'
import { application, controller, ingressWith, routeWith } from './closed/objects.ts'

const verdictOf = async (objects, question, options = {}) => (await explain(objects.flat(), question, options)).verdict
const numbers = (length) => Array.from({ length }, (_, at) => at)
const nodes = numbers(25).map((at) => node(`n${at}`, `192.168.0.${at + 1}`))
/** 25 Pods on different nodes, of which only the last may have the label `open`. */
const podsOf = (name, hasOpenPod, metadata = {}) =>
  numbers(25).map((at) =>
    pod(`${name}-${at + 10}`, `10.244.${at}.${name.length}`, {
      labels: { app: name, ...(hasOpenPod && at === 24 && { open: 'yes' }) },
      spec: { nodeName: `n${at}` },
      metadata,
    }),
  )
const open = { matchLabels: { open: 'yes' } }

describe.each([
  [true, 'partly'],
  [false, 'fails'],
])('with an admitted Pod (%s) beyond the limit', (hasOpenPod, verdict) => {
  it(`of clients, the verdict is ${verdict}`, async () => {
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'agent', uid: '1', controller: true }]
    const admitting = policy('web', 'web', { ingress: [{ from: [{ podSelector: open }] }] })
    const objects = [nodes, podsOf('agent', hasOpenPod, { ownerReferences }), app('web'), admitting]
    expect(await verdictOf(objects, { from: 'sts/agent', to: 'svc/web:80' })).toBe(verdict)
  })

  it(`of nodes, the verdict is ${verdict}`, async () => {
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: '1', controller: true }]
    const policies = [policy('deny', ''), policy('allow', '', { podSelector: open, ingress: [{}] })]
    const exposed = service('web', { type: 'LoadBalancer', externalTrafficPolicy: 'Local' })
    const objects = [nodes, podsOf('web', hasOpenPod, { ownerReferences }), exposed, policies]
    expect(await verdictOf(objects, { from: '203.0.113.9', to: 'svc/web:80' })).toBe(verdict)
  })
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
    return withMetadata(ingress, { name: `step-${at}` })
  })
  expect(
    await verdictOf([application('web'), ingressWith('web', {}), redirects], { to: 'http://web.test/step-0' }),
  ).toBe(verdict)
})

it.each([
  ['198.51.100.1', 'unknown'],
  ['192.168.0.1', 'fails'],
])("goes by a Node at %s for the node port behind a Service's source ranges", async (address, verdict) => {
  const exposed = service('web', { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] })
  expect(await verdictOf([app('web'), exposed, node('one', address)], { from: '203.0.113.9', to: 'svc/web:80' })).toBe(
    verdict,
  )
})

describe('a route whose backend needs an object that the files lack', () => {
  const [gateway, route] = routeWith('web', {})
  const filters = [{ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: { name: 'sso', port: 80 } } }]
  const tlsPolicy = object('gateway.networking.k8s.io/v1 BackendTLSPolicy', 'shop/web', {
    targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
    validation: { hostname: 'web.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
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
