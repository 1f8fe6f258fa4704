import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { expect, test } from 'vitest'
import { isExpected } from './check.ts'
import { ingressChecksOf } from './generated-ingress-checks.ts'
import { serviceChecks } from './service-checks.ts'

const tea = service('shop/tea', { clusterIP: '10.96.4.4' })
const context = undefined as never

test.each([
  [
    'a Service with endpoints has an address and answers',
    tea,
    ['10.0.0.1'],
    ['shop/tea resolves to its cluster IP', 'shop/tea answers'],
  ],
  [
    'one without refuses',
    tea,
    [],
    ['shop/tea resolves to its cluster IP', 'shop/tea has no endpoints and refuses connections'],
  ],
  [
    'a headless one has its endpoints',
    service('shop/tea', { clusterIP: 'None' }),
    ['10.0.0.1'],
    ['shop/tea resolves to its endpoints'],
  ],
  ['a headless one without endpoints promises nothing', service('shop/tea', { clusterIP: 'None' }), [], []],
  [
    'an ExternalName leads on',
    service('shop/tea', { type: 'ExternalName', externalName: 'example.org' }),
    [],
    ['shop/tea resolves to a CNAME'],
  ],
] as const)('%s', (_name, object, addresses, names) => {
  const slices = addresses.length === 0 ? [] : [endpointSlice('shop/tea', addresses)]
  expect(serviceChecks(snapshotOf([object, ...slices]), object).map(({ name }) => name)).toEqual(names)
})

test('an Ingress is asked for each path, over HTTPS where it has TLS', () => {
  const paths = [
    { path: '/v1(/|$)(.*)', pathType: 'ImplementationSpecific', backend: {} },
    { path: '/cup', pathType: 'Prefix', backend: {} },
  ]
  const rules = [
    { host: 'a.example.org', http: { paths } },
    { host: '*.example.org', http: { paths } },
  ]
  const checks = ingressChecksOf(ingress('shop/front', { tls: [{ hosts: ['a.example.org'] }], rules }))
  expect(checks.map(({ name }) => name)).toEqual([
    'shop/front serves https://a.example.org/v1/x',
    'shop/front serves https://a.example.org/cup',
  ])
  expect(checks[0]?.describeAction(context)).toContain('--resolve a.example.org:443:203.0.113.10')
})

test.each([
  ['200', {}, true],
  ['404', {}, false],
  ['401', {}, false],
  ['401', { 'auth-type': 'basic' }, true],
  ['404', { 'auth-type': 'basic' }, false],
  ['403', { 'allowlist-source-range': '10.0.0.0/8' }, true],
  ['308 https://a.example.org', {}, true],
  ['301 https://b.example.org/', {}, false],
  ['301 https://b.example.org/', { 'permanent-redirect': 'https://b.example.org/' }, true],
])('the answer %s of an Ingress with %j passes: %s', (answer, values, passes) => {
  const annotations = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const rules = [{ host: 'a.example.org', http: { paths: [{ path: '/', pathType: 'Prefix', backend: {} }] } }]
  const [check] = ingressChecksOf({ metadata: { name: 'a', annotations }, spec: { rules } })
  expect(isExpected(check, answer)).toBe(passes)
})
