import { describe, expect, it } from 'vitest'
import { controllerSettings, secret } from '../fixtures/changes.ts'
import {
  app,
  configMap,
  controllerDeployment,
  controllerService,
  gateway,
  ingress,
  route,
  routeRuleTo,
} from '../fixtures/objects.ts'
import { explain } from './explain.ts'
import { explainAuth } from './explain-auth.ts'

const url = 'http://shop.test/'
const site = (annotations, more) => [ingress('x', ['/ Prefix web'], annotations, more)]
const routed = (data) => [
  gateway('edge', { gatewayClassName: 'kubewire' }),
  route('x', [
    {
      ...routeRuleTo('web'),
      filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'own' } }],
    },
  ]),
  configMap('own', data),
]
const sso = { 'auth-url': 'http://sso.test/' }
const password = { 'auth-type': 'basic', 'auth-secret': 'users' }
const office = { 'allowlist-source-range': '10.0.0.0/8' }
const either = { ...sso, ...office, satisfy: 'any' }
const loginOf = (objects, from = '') => explainAuth([...app('web'), ...objects], { to: url, from }).authentication
const ask = (objects, question) => explain([...app('web'), ...objects], { to: url, ...question })

describe.each([
  ['an Ingress', site],
  ['a route', routed],
])('on %s', (_, guarded) => {
  it.each([
    [sso, '', 'required'],
    [password, '', 'required'],
    [{ ...sso, ...office }, '', 'required'],
    [either, '192.0.2.1', 'required'],
    [either, '10.0.0.1', 'absent'],
    [either, '', 'unknown'],
    [{ ...either, 'allowlist-source-range': '0.0.0.0/0' }, '', 'absent'],
    [office, '', 'absent'],
    [office, '192.0.2.1', 'absent'],
  ])('with %j, a login from "%s" is %s', (annotations, from, login) => {
    expect(loginOf(guarded(annotations), from)).toBe(login)
  })

  it.each([
    [undefined, 'unknown'],
    [['none'], 'fails'],
    [['password'], 'fails'],
    [['password', 'session=http://other.test/'], 'fails'],
    [['password', 'session=http://sso.test/'], 'reaches'],
    [['all'], 'reaches'],
  ])('two logins and the credentials %j give %s', async (credentials, verdict) => {
    expect(
      await ask([...guarded({ ...sso, ...password }), secret('users', { auth: 'a:b' })], { credentials }),
    ).toMatchObject({ verdict })
  })

  it.each([
    ['Cluster', true],
    ['Local', false],
  ])('the traffic policy %s changes no verdict', async (externalTrafficPolicy, hasNote) => {
    const edge = [controllerDeployment('ingress-nginx'), controllerService('ingress-nginx', { externalTrafficPolicy })]
    const { verdict, notes } = await ask([...guarded(office), ...edge], { from: '10.0.0.1', credentials: ['none'] })
    expect([verdict, notes.join().includes('externalTrafficPolicy')]).toEqual(['reaches', hasNote])
  })
})

const certified = (more) =>
  site({ 'auth-tls-secret': 'default/ca', ...more }, { tls: [{ hosts: ['shop.test'], secretName: 'tls' }] })
const snippets = controllerSettings({ 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' })
const filtered = (gatewayClassName) => [
  gateway('edge', { gatewayClassName }),
  route('x', [
    {
      ...routeRuleTo('web'),
      filters: [
        { type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', http: {}, backendRef: { name: 'web', port: 80 } } },
      ],
    },
  ]),
]

it.each([
  ['a client certificate', certified(), 'required'],
  ['an optional one', certified({ 'auth-tls-verify-client': 'optional' }), 'absent'],
  ['one that plain HTTP passes by', certified({ 'ssl-redirect': 'false' }), 'absent'],
  ['a Service that is not in the files', [ingress('x', ['/ Prefix other'], sso)], 'required'],
  ['an exempt path', [...site(sso), controllerSettings({ 'no-auth-locations': '/' })], 'absent'],
  [
    'a snippet that admits all',
    [...site({ ...sso, 'configuration-snippet': 'satisfy any; allow all;' }), snippets],
    'absent',
  ],
  ['an ExternalAuth filter', filtered('kubewire'), 'required'],
  ['that filter on another implementation', filtered('other'), 'required'],
  ['a controller that ignores the annotation', site(sso, { ingressClassName: 'traefik' }), 'unknown'],
  [
    'an open twin of another class',
    [...site(sso), ingress('y', ['/ Prefix web'], {}, { ingressClassName: 'traefik' })],
    'unknown',
  ],
  ['an open twin that may be older', [...site(sso), ingress('y', ['/ Prefix web'])], 'unknown'],
  ['a misspelt host', site(sso, { host: 'shops.test' }), 'unknown'],
])('with %s', (_, objects, login) => {
  expect(loginOf(objects)).toBe(login)
})

it.each([
  ['alb', { 'alb.ingress.kubernetes.io/scheme': 'internal' }, ['fails', 'fails', 'reaches']],
  ['alb', { 'alb.ingress.kubernetes.io/scheme': 'internet-facing' }, ['reaches', 'reaches', 'reaches']],
  ['nginx-internal', {}, ['reaches', 'fails', 'reaches']],
])('class %s with %j gives any, a public and a private client %j', async (ingressClassName, annotations, verdicts) => {
  const found = await Promise.all(
    ['', '192.0.2.1', '10.0.0.1'].map((from) => ask(site(annotations, { ingressClassName }), { from })),
  )
  expect(found.map(({ verdict }) => verdict)).toEqual(verdicts)
})

it.each([[['pasword']], [['none', 'all']]])('the credentials %j are an error', async (credentials) => {
  await expect(ask(site(), { credentials })).rejects.toThrow('expected the credentials')
})
