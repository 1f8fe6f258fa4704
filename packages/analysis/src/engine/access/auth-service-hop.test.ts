import { describe, expect, it } from 'vitest'
import { explainAuth } from '../../explain/explain-auth.ts'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, ingress, object, service } from '../../fixtures/objects.ts'
import { lint } from '../../lint/lint.ts'

const sso = service('sso/proxy', { ports: [{ port: 80, targetPort: 4180 }] })
const full = 'proxy.sso.svc.cluster.local'
const site = (host, more = {}) => ingress('x', ['/ Prefix a'], { 'auth-url': `http://${host}/verify`, ...more })
const signIn = { 'auth-signin': 'http://$host/oauth2/start?rd=$escaped_request_uri' }
const openSignIn = ingress('y', ['/oauth2 Prefix a'])
const running = (image) => object('v1 Pod', 'edge/other', { containers: [{ name: 'c', image }] })
const upstream = running('registry.k8s.io/ingress-nginx/controller:v1.15.1')
const failsAt = (name) => `fails at route: Ingress x metadata.annotations["nginx.ingress.kubernetes.io/${name}"]`

describe('explain', () => {
  itAnswers([...app('a'), sso], { to: 'http://shop.test/', credentials: ['all'] }, [
    ['reaches through a port of the Service', [site(full)], {}, 'reaches a'],
    ['fails for its targetPort', [site(`${full}:4180`)], {}, failsAt('auth-url'), { says: /500.*no port 4180/ }],
    [
      'reaches through any port of a headless Service',
      [site(`${full}:4180`), service('sso/proxy', { clusterIP: 'None' })],
      {},
      'reaches a',
    ],
    ['notes a Service outside the files', [site(`b${full}`)], {}, 'reaches a', { notes: /assumed to answer/ }],
    ['fails for that Service in complete files', [site(`b${full}`)], { isComplete: true }, failsAt('auth-url')],
    ['reaches through a public name in complete files', [site('sso.test')], { isComplete: true }, 'reaches a'],
    ['fails for a short name under ingress-nginx', [site('proxy.sso'), upstream], {}, failsAt('auth-url')],
    ['notes a short name under an unknown controller', [site('proxy.sso')], {}, 'reaches a', { notes: /short name/ }],
    ['names a sign-in page behind the login', [site(full, signIn)], { credentials: ['none'] }, failsAt('auth-signin')],
    ['notes that page for a client with a session', [site(full, signIn)], {}, 'reaches a', { notes: /loop/ }],
    [
      'names the login if that page is open',
      [site(full, signIn), openSignIn],
      { credentials: ['none'] },
      failsAt('auth-url'),
    ],
  ])

  it('still requires a login where the authentication service is unreachable', () => {
    expect(explainAuth([...app('a'), sso, site(`${full}:1`)], { to: 'http://shop.test/' }).authentication).toBe(
      'required',
    )
  })
})

it.each([
  ['a port of the Service', [site(full)], false, []],
  ['another port', [site(`${full}:4180`)], false, ['warning auth-service-unreachable']],
  ['a Service outside the files', [site(`b${full}`)], false, []],
  ['a Service that complete files lack', [site(`b${full}`)], true, ['warning auth-service-unreachable']],
  ['a short name under ingress-nginx', [site('proxy.sso'), upstream], false, ['warning auth-service-unreachable']],
  ['a short name under ingress-ts', [site('proxy.sso'), running('example.org/ingress-ts:1')], false, []],
  ['a sign-in page behind the login', [site(full, signIn)], false, ['warning auth-signin-loop']],
  ['an open sign-in page', [site(full, signIn), openSignIn], false, []],
  ['a sign-in page on another host', [site(full, { 'auth-signin': 'https://sso.test/start' })], false, []],
])('lint of an auth-url with %s', (_, objects, isComplete, expected) => {
  const { findings } = lint([...app('a'), sso, ...objects], {
    isComplete,
    only: ['auth-service-unreachable', 'auth-signin-loop'],
  })
  expect(findings.map(({ severity, rule }) => `${severity} ${rule}`)).toEqual(expected)
})
