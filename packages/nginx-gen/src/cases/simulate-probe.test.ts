import { expect, it } from 'vitest'
import { runIngressCase } from './run-ingress-case.ts'

function site(name, annotations = {}) {
  const metadata = { name, namespace: 'shop' }
  const backend = { service: { name, port: { number: 80 } } }
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return [
    { kind: 'Service', metadata, spec: { type: 'ExternalName', externalName: `${name}.example.org` } },
    {
      kind: 'Ingress',
      metadata: { ...metadata, annotations: Object.fromEntries(prefixed) },
      spec: { rules: [{ host: 'a.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
    },
  ]
}

const cluster = [
  ...site('main'),
  ...site('next', { canary: 'true', 'canary-by-cookie': 'beta', 'canary-weight': '20' }),
]
const always = { Cookie: 'beta=always' }

it.each([
  ['passed', { headers: always, expect: { status: 200, backend: 'shop/next' } }],
  ['passed', { headers: { Cookie: 'beta=never' }, repeat: 20, expect: { backend: 'shop/main' } }],
  ['failed', { headers: always, expect: { backend: 'shop/main' } }],
  ['failed', { headers: always, expect: { status: 418 } }],
  ['failed', { expect: 403 }],
  ['failed', { expect: { stauts: 403 } }],
  ['failed', { expect: { backend: 'shop/main' } }],
  ['passed', { repeat: 100, expect: { distribution: { 'shop/next': [10, 30] } } }],
  ['failed', { repeat: 100, expect: { distribution: { 'shop/next': [40, 60] } } }],
  ['failed', { expect: { notStatus: 200 } }],
  ['failed', { expect: { upstream: { headers: { Host: 'b.test' } } } }],
  ['skipped', { expect: { setCookie: [{ name: 'session' }] } }],
])('reports %s for the request %j to a host with a canary', (outcome, request) => {
  const data = { flags: ['--watch-ingress-without-class'], cluster, requests: [{ host: 'a.test', ...request }] }
  expect(runIngressCase({ data, suite: 'ingress' }).at(-1)?.outcome).toBe(outcome)
})
