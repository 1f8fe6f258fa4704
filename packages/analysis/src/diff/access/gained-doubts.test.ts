import { expect, it } from 'vitest'
import { secret } from '../../fixtures/changes.ts'
import {
  app,
  controllerDeployment,
  controllerService,
  gateway,
  ingress,
  object,
  policy,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'

function fails(before, after) {
  const result = diff([...app('web'), ...before], [...app('web'), ...after])
  return result.hasUncomparedChanges || ['exposed', 'lostProtections', 'cut'].some((name) => result[name].length > 0)
}

const tls = { certificateRefs: [{ name: 'web', namespace: 'certificates' }] }
const secured = gateway('edge', { listeners: [{ name: 'https', port: 443, protocol: 'HTTPS', tls }] })
const grant = object('gateway.networking.k8s.io/v1beta1 ReferenceGrant', 'certificates/a', {
  from: [{ group: 'gateway.networking.k8s.io', kind: 'Gateway', namespace: 'default' }],
  to: [{ group: '', kind: 'Secret' }],
})
const on = (name, routeName = 'a') => route(routeName, [routeRuleTo('web')], { parentRefs: [{ name }] })
const split = route('a', [{ backendRefs: ['other', 'web'].map((name) => ({ name, port: 80 })) }])
const site = (name, annotations, ...paths) =>
  ingress(
    name,
    paths.map((path) => `${path} Prefix web`),
    annotations,
  )
const password = { 'auth-type': 'basic', 'auth-secret': 'users' }
const fromController = { ingress: [{ from: [{ namespaceSelector: { matchLabels: { team: 'edge' } } }] }] }

it.each([
  ['a route that loses its Gateway', [gateway('edge'), on('edge')], [gateway('edge'), on('egde')]],
  ['a route that loses its HTTPS Gateway', [secured, grant, on('edge')], [secured, grant, on('egde')]],
  ['a route that lacks another Gateway', [on('edge')], [on('egde')]],
  ['a listener that loses its grant', [secured, grant, on('edge')], [secured, on('edge')]],
  [
    'a login that loses its Secret',
    [secret('users', { auth: 'a:b' }), site('a', password, '/')],
    [site('a', password, '/')],
  ],
  [
    'a policy that may not admit the controller',
    [site('a', {}, '/')],
    [site('a', {}, '/'), policy('p', 'web', fromController)],
  ],
  [
    'a second backend that gains a doubt',
    [gateway('edge'), split, service('other')],
    [gateway('edge'), split, service('other'), policy('p', 'web', fromController)],
  ],
])('fails for %s', (_, before, after) => {
  expect(fails(before, after)).toBe(true)
})

it("fails if the controller's port for a host's secondary scheme no longer leads to nginx", () => {
  const behind = (targetPort) => [
    site('a', {}, '/'),
    controllerDeployment('ingress-nginx'),
    controllerService('ingress-nginx', {
      ports: [
        { name: 'http', port: 80 },
        { name: 'https', port: 443, targetPort },
      ],
    }),
  ]
  const { changes } = diff([...app('web'), ...behind(443)], [...app('web'), ...behind(444)])
  expect(changes.map(({ question }) => question)).toContain('https://shop.test/ from outside')
})

it('passes a renamed route whose Gateway both sides lack', () => {
  expect(fails([on('edge')], [on('edge', 'b')])).toBe(false)
})

it.each([[{ 'auth-url': 'https://sso.test/' }], [password], [{ 'allowlist-source-range': '10.0.0.0/8' }]])(
  'passes a renamed or split Ingress with %j',
  (annotations) => {
    const whole = [site('a', annotations, '/a', '/b')]
    expect(fails(whole, [site('b', annotations, '/a', '/b')])).toBe(false)
    expect(fails(whole, [site('a', annotations, '/a'), site('b', annotations, '/b')])).toBe(false)
  },
)
