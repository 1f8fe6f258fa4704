import { expect, it } from 'vitest'
import { controllerSettings, secret } from '../../fixtures/changes.ts'
import { configMap, deployment, gateway, ingress, object, route, routeRuleTo, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { prepareDiffSides } from './sides.ts'

const sidesOf = (before, after = [], isConversion = true, options = {}) =>
  prepareDiffSides([toInput([before].flat()), toInput([after].flat())], options, isConversion)
const site = (annotations, more) => ingress('x', ['/ Prefix tea'], annotations, more)
const portsOf = ({ snapshot }) =>
  [...snapshot.services]
    .flatMap(({ metadata, spec }) =>
      spec.ports.map(({ port, protocol }) => `${metadata.namespace}/${metadata.name}:${port}/${protocol}`),
    )
    .sort()
const hostsOf = ({ model }) => model.servers.map(({ host }) => host).filter((host) => host !== '_')
const errorsOf = ({ translation }) =>
  translation.problems.filter(({ severity }) => severity === 'error').map(({ code }) => code)

it('both sides get the Services that either names and neither has, with the ports in use', () => {
  const front = ingress(
    'shop/x',
    ['/ Prefix tea', '/a Prefix tea 81', '/b Prefix tea http'],
    {},
    { defaultBackend: { service: { name: 'rest', port: { number: 82 } } } },
  )
  const bare = [
    ingress('a', [], {}, { rules: [{ host: 'a.test' }] }),
    ingress('b', [], {}, { rules: undefined, defaultBackend: { resource: {} } }),
  ]
  const dns = object('gateway.networking.k8s.io/v1alpha2 UDPRoute', 'dns', { rules: [routeRuleTo('dns')] })
  const wanted = ['default/dns:80/UDP', 'default/milk:80/TCP', 'shop/rest:82/TCP', 'shop/tea:80/TCP', 'shop/tea:81/TCP']
  expect(sidesOf([front, ...bare], [route('x', [routeRuleTo('milk')]), dns], false).map(portsOf)).toEqual([
    wanted,
    wanted,
  ])
})

it.each([
  ['a conversion borrows', true, ['default/tea:90/TCP']],
  ['any other change has deleted', false, []],
])('%s the Service that only the old side has', (_, isConversion, ports) => {
  const [, now] = sidesOf(
    [site(), service('tea', { ports: [{ port: 90 }] })],
    [route('x', [routeRuleTo('tea')]), deployment('other')],
    isConversion,
  )
  expect(portsOf(now)).toEqual(ports)
})

it('no side borrows Ingresses, Gateways or routes', () => {
  const [old, now] = sidesOf(site(), [gateway('edge'), route('x', [routeRuleTo('tea')])])
  expect([hostsOf(now), old.foreignGateways.size]).toEqual([[], 0])
})

it.each([
  ['without a class, in a conversion', site({}, { ingressClassName: undefined }), true, {}, ['shop.test']],
  [
    'without a class, in another change',
    [
      site({}, { ingressClassName: undefined }),
      object('networking.k8s.io/v1 IngressClass', 'nginx', { controller: 'k8s.io/ingress-nginx' }),
    ],
    false,
    {},
    [],
  ],
  ['of the only nginx class', site({}, { ingressClassName: 'nginx-edge' }), true, {}, ['shop.test']],
  [
    'of that class, if another is named',
    site({}, { ingressClassName: 'nginx-edge' }),
    true,
    { ingressClass: 'nginx' },
    [],
  ],
  ['of the class that is named', site({}, { ingressClassName: 'edge' }), true, { ingressClass: 'edge' }, ['shop.test']],
  [
    'of the usual class beside another',
    [site(), ingress('y', [], {}, { host: 'b.test', ingressClassName: 'nginx-edge' })],
    true,
    {},
    ['shop.test'],
  ],
])('an Ingress %s', (_, objects, isConversion, options, hosts) => {
  expect(hostsOf(sidesOf(objects, [], isConversion, options)[0])).toEqual(hosts)
})

it.each([
  ['a snippet', site({ 'server-snippet': 'add_header A b;' }), []],
  [
    'one that the ConfigMap in the files forbids',
    [site({ 'server-snippet': 'add_header A b;' }), controllerSettings({})],
    [expect.any(String)],
  ],
  ['passwords', site({ 'auth-type': 'basic', 'auth-secret': 'users' }), []],
  [
    'passwords by their full name',
    ingress('shop/x', ['/ Prefix tea'], { 'auth-type': 'basic', 'auth-secret': 'shop/users' }),
    [],
  ],
  [
    'passwords in a Secret that cannot be used',
    [site({ 'auth-type': 'basic', 'auth-secret': 'users' }), secret('users', {})],
    [expect.any(String)],
  ],
  ['CAs', site({ 'auth-tls-secret': 'default/ca', 'proxy-ssl-secret': 'default/ca' }), []],
  ['a CA that cannot be used', [site({ 'auth-tls-secret': 'default/ca' }), secret('ca', {})], [expect.any(String)]],
])('what the files lack is assumed, and nothing else: %s', (_, objects, errors) => {
  expect(errorsOf(sidesOf(objects)[0])).toEqual(errors)
})

it('assumed passwords differ by their Secret, also for a route', () => {
  const named = ['a', 'b'].map((name) =>
    configMap(name, { 'auth-secret': name, 'auth-secret-type': 'auth-file', 'my-auth-secret': 'c' }),
  )
  const passwords = [...sidesOf(named)[0].snapshot.secrets].map(({ data }) => data.auth)
  expect([passwords.length, new Set(passwords).size]).toEqual([2, 2])
})

it("only Gateways of another class are foreign, and do not read the controller's ConfigMap", () => {
  const [side] = sidesOf([
    gateway('ours', { gatewayClassName: 'kubewire' }),
    gateway('theirs'),
    controllerSettings({ 'proxy-body-size': '2m' }),
  ])
  expect([...side.foreignGateways]).toEqual(['Gateway default/theirs'])
  expect([side.model, side.foreignGatewayModel].map(({ settings }) => settings['proxy-body-size'])).toEqual([
    '2m',
    '1m',
  ])
})
