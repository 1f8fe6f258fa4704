// Tests which paths are denied while reloads fail. test/ingress/pending-access.kernel.ts checks the same with real
// nginx.

import { expect, it } from 'vitest'
import { FailingMachine } from '../../fixtures/failing-machine.ts'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { describeRouteFor } from '../../fixtures/sync-checks.ts'
import {
  gateway,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  withBaseObjects,
} from '../../fixtures/sync-objects.ts'
import { candidateRoutes } from '../../generate/routing/table/path-index.ts'

const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }
const external = { 'auth-url': 'http://auth.example.org/' }
const office = { 'allowlist-source-range': '10.0.0.0/8' }
const certificates = { 'auth-tls-secret': 'shop/ca' }
const block = { 'ssl-ciphers': 'HIGH' }
const newClass = { 'proxy-next-upstream-timeout': '61' }
const secrets = [secret('shop/users', { auth: 'a:b' }), secret('shop/ca', { 'ca.crt': pem.certificate })]

async function failingAfter(before, after, outage = 'fork') {
  const world = await new FailingMachine(
    withBaseObjects([...secrets, settingsConfigMap(snippetSettings), ...before]),
  ).advanceSeconds(2)
  world.activeOutages.add(outage)
  return world.put(...after).advanceSeconds(5)
}

function denial(world, name, uri = '/') {
  const { hosts, rules } = JSON.parse(world.nginx.data.routes.Denied ?? '{}')
  const index = hosts?.[name] ?? rules?.[`Rhttp * ${name}`]
  return index && [...candidateRoutes(index, uri)][0]?.route.denies
}

const pending = ({ reports }) =>
  reports.flatMap(({ kind, object, isDenied }) =>
    kind === 'access-pending' ? `${object.name} ${isDenied ? 'denied' : 'kept'}` : [],
  )

it.each([
  ['basic authentication', {}, basic, 'all'],
  ['external authentication', {}, external, 'all'],
  ['authentication whose Secret is missing', office, { ...office, ...basic, 'auth-secret': 'none' }, 'all'],
  ['authentication in addition to an allow list', office, { ...office, ...basic }, 'all'],
  ['another kind of authentication', basic, external, 'all'],
  ['an allow list in a server block', block, { ...block, ...office }, 'all'],
  ['a deny list in a server block', block, { ...block, 'denylist-source-range': '10.0.0.0/8' }, 'all'],
  [
    'an allow list that replaces 0.0.0.0/0',
    { ...block, 'allowlist-source-range': '0.0.0.0/0' },
    { ...block, ...office },
    'all',
  ],
  ['deny in a snippet', {}, { 'configuration-snippet': 'deny all;' }, 'all'],
  ['satisfy: any on an open path', {}, { ...office, ...basic, satisfy: 'any' }, 'all'],
  ['client certificates', {}, certificates, 'https'],
  ['client certificates and a redirect', {}, { ...certificates, 'force-ssl-redirect': 'true' }, 'all'],
])('denies an Ingress that gains %s', async (_, before, after, schemes) => {
  const world = await failingAfter([simpleIngress('a', before), simpleIngress('b')], [simpleIngress('a', after)])
  expect([denial(world, 'a.example.org'), denial(world, 'b.example.org')]).toEqual([schemes, undefined])
  expect(pending(world)).toEqual(['a denied'])
})

it.each([
  ['optional client certificates', {}, { ...certificates, 'auth-tls-verify-client': 'optional' }, []],
  ['a setting that is not a protection', basic, { ...basic, ...newClass }, []],
  ['the removal of a protection', { ...block, ...basic }, block, []],
  ['an allow list that needs no reload', {}, office, []],
  ['the allow list 0.0.0.0/0', block, { ...block, 'allowlist-source-range': '0.0.0.0/0' }, ['a kept']],
  ['a password as an alternative to an allow list', office, { ...office, ...basic, satisfy: 'any' }, ['a kept']],
  ['an allow list as an alternative to a password', basic, { ...office, ...basic, satisfy: 'any' }, ['a kept']],
  ['another auth-url', external, { 'auth-url': 'http://auth.example.org/v2', ...newClass }, ['a kept']],
  ['another allow list', { ...block, ...office }, { ...block, 'allowlist-source-range': '10.1.0.0/16' }, ['a kept']],
])('keeps serving an Ingress whose change is %s', async (_, before, after, reports) => {
  const world = await failingAfter(
    [simpleIngress('a', before)],
    [simpleIngress('a', after), simpleIngress('b', newClass)],
  )
  expect([world.nginx.data.routes.Denied, pending(world)]).toEqual([undefined, reports])
})

it.each([
  { 'global-auth-url': 'http://auth.example.org/' },
  { 'whitelist-source-range': '10.0.0.0/8' },
  { 'global-auth-url': 'not a URL' },
])('denies only the Ingress with its own new protection while the ConfigMap gains %o', async (data) => {
  const before = [simpleIngress('a'), simpleIngress('b', block), simpleIngress('c'), httpRoute('r')]
  const world = await failingAfter(before, [
    settingsConfigMap(data),
    simpleIngress('b', { ...block, ...newClass }),
    simpleIngress('c', basic),
  ])
  const { hosts, rules } = JSON.parse(world.nginx.data.routes.Denied)
  expect([Object.keys({ ...hosts, ...rules }), pending(world)]).toEqual([['c.example.org'], ['c denied']])
})

it('denies an Ingress that stops opting out of global authentication', async () => {
  const before = [
    settingsConfigMap({ 'global-auth-url': 'http://auth.example.org/' }),
    simpleIngress('a', { 'enable-global-auth': 'false' }),
  ]
  expect(pending(await failingAfter(before, [simpleIngress('a', newClass), simpleIngress('new', newClass)]))).toEqual([
    'a denied',
  ])
})

it('denies a new protected path under an unprotected one, but not under one with the same protection', async () => {
  const admin = (host) =>
    simpleIngress(`${host}-admin`, { ...basic, ...newClass }, { host: `${host}.example.org`, path: '/admin' })
  const world = await failingAfter([simpleIngress('a'), simpleIngress('b', basic)], [admin('a'), admin('b')])
  expect(['/', '/admin/x'].map((uri) => denial(world, 'a.example.org', uri))).toEqual([undefined, 'all'])
  expect(pending(world)).toEqual(['a-admin denied', 'b-admin kept'])
})

it('denies the rule of a route that gains a protection, and no other route of its hostname', async () => {
  const backendRefs = [{ name: 'tea', port: 80 }]
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'auth' } }]
  const matches = [{ path: { type: 'PathPrefix', value: '/public' } }]
  const open = httpRoute('open', { hostnames: ['r.routes.example'], rules: [{ matches, backendRefs }] })
  const guarded = httpRoute('r', { rules: [{ filters, backendRefs }] })
  const world = await failingAfter([httpRoute('r'), open], [configMap('shop/auth', basic), guarded])
  expect(['/', '/public'].map((uri) => denial(world, 'r.routes.example', uri))).toEqual(['all', undefined])
  expect(pending(world)).toEqual(['r denied'])
})

it('denies the routes of a Gateway that gains authentication in its parametersRef', async () => {
  const edge = gateway('shop/edge')
  const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'auth' } }
  const guarded = { ...edge, spec: { ...edge.spec, infrastructure } }
  const world = await failingAfter([httpRoute('r'), simpleIngress('a')], [configMap('shop/auth', basic), guarded])
  expect([denial(world, 'r.routes.example'), pending(world)]).toEqual(['all', ['r denied']])
})

it('denies an Ingress that loses and regains authentication during the outage', async () => {
  const world = await failingAfter(
    [simpleIngress('a', basic), simpleIngress('b')],
    [simpleIngress('a'), simpleIngress('c', newClass)],
  )
  await world.put(simpleIngress('a', { ...basic, ...newClass })).advanceSeconds(1)
  expect(denial(world, 'a.example.org')).toBe('all')
})

it.each(['fork', 'disk', 'memory'])(
  'reports a denied Ingress once during a %s outage, and serves it again afterwards',
  async (outage) => {
    const world = await (await failingAfter([simpleIngress('a')], [simpleIngress('a', basic)], outage)).advanceSeconds(
      40,
    )
    expect([denial(world, 'a.example.org'), pending(world)]).toEqual(['all', ['a denied']])
    world.activeOutages.clear()
    await world.advanceSeconds(35)
    expect([world.nginx.data.routes.Denied, world.synchronizer.state.phase]).toEqual([undefined, 'idle'])
  },
)

it('serves an Ingress again when its new protection is removed, although reloads still fail', async () => {
  const world = await failingAfter([simpleIngress('a')], [simpleIngress('a', basic), simpleIngress('b', newClass)])
  expect((await world.put(simpleIngress('a')).advanceSeconds(1)).nginx.data.routes.Denied).toBeUndefined()
})

it('denies nothing while nginx -t takes a minute without failing', async () => {
  const world = await new FailingMachine(withBaseObjects([...secrets, simpleIngress('a')])).advanceSeconds(2)
  world.port.test = () => new Promise(() => {})
  await world.put(simpleIngress('a', basic)).advanceSeconds(60)
  expect([world.synchronizer.state.phase, world.nginx.data.routes.Denied]).toEqual(['testing', undefined])
})

it.each([
  ['denies', {}, '503'],
  ['serves the last good version of', basic, 'shop/a'],
])(
  '%s a quarantined Ingress with basic authentication whose last good annotations are %o',
  async (_, before, answer) => {
    const world = await new FailingMachine(withBaseObjects([...secrets, simpleIngress('a', before)])).advanceSeconds(2)
    await world.put(simpleIngress('a', { ...basic, 'proxy-next-upstream-timeout': '13' })).advanceSeconds(5)
    expect([world.quarantinedKeys(), describeRouteFor(world, 'a.example.org')]).toEqual([['shop/a'], answer])
  },
)
