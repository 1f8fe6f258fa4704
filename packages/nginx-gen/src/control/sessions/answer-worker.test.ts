import { describe, expect, it } from 'vitest'
import { configMap, secret } from '../../testing/objects.ts'
import { pem } from '../../testing/pem.ts'
import { Cluster } from '../../testing/sync-cluster.ts'
import {
  around,
  backend,
  gateway,
  gatewayObject,
  httpRoute,
  settings,
  site,
  withDefault,
} from '../../testing/sync-objects.ts'
import { answerWorker, checkSession, decodeQuestion } from './answer-worker.ts'

const host = { addresses: [], webhookPort: undefined, hasResolver: true, sessionsDirectory: '/run/sessions' }
const common = [
  ...around,
  ...backend('shop/next', '10.20.3.5'),
  ...backend('bank/tea', '10.20.3.6'),
  secret('shop/users', { auth: 'ann:hash' }),
  secret('shop/pair', { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate }),
]
const rulesOf = (objects, flags = {}) =>
  new Cluster([...common, ...objects], { host, ...flags }).updated().sessionRules()

const ofIngress = {
  protocol: 'http',
  port: 80,
  client: '192.0.2.1',
  host: 'web.example.org',
  method: 'GET',
  namespace: 'shop',
  name: 'web',
  backend: 'shop-tea-80',
  logins: [],
  hasVerifiedCertificate: false,
  target: '/chat/ws?token=1',
  rulePath: '/',
  headers: new Map(),
}
const ofRoute = { ...ofIngress, host: 'web.routes.example', backend: 'shop_tea_80', rulePath: '' }
const overTls = { protocol: 'https', port: 443 }
const others = { 'allowlist-source-range': '10.0.0.0/8' }
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }
const sso = { 'auth-url': 'http://sso.example/check' }
const mutual = { 'auth-tls-secret': 'shop/pair' }
const onWeb = (path, more = {}) => ({ host: 'web.example.org', path, ...more })

describe('a request of an Ingress', () => {
  it.each([
    ['nothing has changed', [site('web')], undefined],
    ['its Service is another, or is gone', [site('web', {}, { to: 'absent' })], undefined],
    ['its path is another that still has it', [site('web', {}, { path: '/chat' })], undefined],
    ['its path is now the default backend', [withDefault(site('web', {}, { path: '/x' }))], undefined],
    ['the list has its client', [site('web', { 'allowlist-source-range': '192.0.2.1' })], undefined],
    ['the list lacks its client', [site('web', others)], 'address'],
    ['the list lacks its mapped address', [site('web', others)], 'address', { client: '::ffff:192.0.2.1' }],
    ['the list has its mapped address', [site('web', others)], undefined, { client: '::ffff:10.0.0.1' }],
    ['its client is denied', [site('web', { 'denylist-source-range': '192.0.2.0/24' })], 'address'],
    ["the ConfigMap's list lacks it", [site('web'), settings({ 'whitelist-source-range': '10.0.0.0/8' })], 'address'],
    ['its client is blocked', [site('web'), settings({ 'block-cidrs': '192.0.2.1' })], 'address'],
    ['a password is required', [site('web', basic)], 'login'],
    ['it began with a password', [site('web', basic)], undefined, { logins: ['basic'] }],
    ['it began with the other login', [site('web', sso)], 'login', { logins: ['basic'] }],
    ['the ConfigMap requires a login', [site('web'), settings({ 'global-auth-url': sso['auth-url'] })], 'login'],
    ['its path needs no login', [site('web', sso), settings({ 'no-auth-locations': '/' })], undefined],
    ['its address suffices', [site('web', { ...basic, ...others, satisfy: 'any' })], undefined, { client: '10.0.0.1' }],
    ['its login suffices', [site('web', { ...basic, ...others, satisfy: 'any' })], undefined, { logins: ['basic'] }],
    ['neither suffices', [site('web', { ...basic, ...others, satisfy: 'any' })], 'address'],
    ['any login would suffice', [site('web', { ...basic, satisfy: 'any' })], 'login'],
    ['a certificate is required', [site('web', mutual)], 'certificate', overTls],
    ['it showed one', [site('web', mutual)], undefined, { ...overTls, hasVerifiedCertificate: true }],
    ['one is optional', [site('web', { ...mutual, 'auth-tls-verify-client': 'optional' })], undefined, overTls],
    ['it would be redirected, and need one', [site('web', mutual, { tls: 'pair' })], 'certificate'],
    ['plain HTTP needs none', [site('web', mutual)], undefined],
    ['it began beside that rule', [site('web', mutual, { tls: 'pair' })], undefined, { logins: ['certificate'] }],
    ['the list is invalid', [site('web', { 'allowlist-source-range': 'office' })], 'denied'],
    ['the CA is missing', [site('web', { 'auth-tls-secret': 'shop/absent' })], 'denied'],
    ['the Ingress is gone', [], 'gone'],
    ['another Ingress has its path', [site('other', {}, onWeb('/'))], 'gone'],
    ['its host is gone', [site('web', {}, { host: 'new.example.org' })], 'gone'],
    ['its path is gone', [site('web', {}, { path: '/x' })], 'gone'],
    ['a new Ingress bars it from its path', [site('web'), site('chat', others, onWeb('/chat'))], 'address'],
    ['a new Ingress admits it', [site('web', others), site('chat', {}, onWeb('/chat'))], undefined],
    ['a new Ingress has another path', [site('web'), site('x', others, onWeb('/x'))], undefined],
    ['its path is encoded', [site('web'), site('x', others, onWeb('/x'))], 'address', { target: '//a/../%78/ws' }],
    ['a regex has it', [site('web'), site('x', { ...others, 'use-regex': 'true' }, onWeb('/C.*/ws'))], 'address'],
    [
      'nginx has redirected it inside',
      [site('web', {}, { path: '/in' }), site('x', others, onWeb('/'))],
      undefined,
      { rulePath: '/in' },
    ],
    ['a wildcard has it', [site('web', {}, { host: '*.example.org' })], undefined],
    ['an alias has it', [site('web', { 'server-alias': '~^web\\.' }, { host: 'main.example.org' })], undefined],
    ['a new host bars it', [site('web', {}, { host: '*.example.org' }), site('x', others, onWeb('/'))], 'address'],
    ['a new host has another path', [site('web', {}, { host: '' }), site('x', others, onWeb('/x'))], undefined],
    [
      'a new wildcard bars it',
      [site('web', {}, { host: '' }), site('x', others, { host: '*.example.org' })],
      'address',
    ],
    ['a wildcard is beside its host', [site('web'), site('x', others, { host: '*.example.org' })], undefined],
    ['no Ingress took it', [], undefined, { namespace: '', name: '' }],
    ['no Ingress took it, and it is blocked', [settings({ 'block-cidrs': '192.0.2.1' })], 'address', { name: '' }],
  ])('%s', (_, objects, cause, more?) => {
    expect(checkSession({ ...ofIngress, ...more }, rulesOf(objects))?.cause).toBe(cause)
  })
})

const grantFor = (kind) =>
  gatewayObject('ReferenceGrant', 'bank/shop', {
    from: [{ group: 'gateway.networking.k8s.io', kind, namespace: 'shop' }],
    to: [{ group: '', kind: 'Service' }],
  })
const to = (name, more = {}) => ({ name, port: 80, ...more })
const split = [to('tea'), to('tea', { namespace: 'bank' })]

describe('a request of a route', () => {
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'rules' } }]
  const asks = [{ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: to('next'), http: {} } }]
  const route = (...rules) => httpRoute('web', { rules: rules.map((rule) => ({ backendRefs: [to('tea')], ...rule })) })
  const barring = configMap('shop/rules', others)
  const byHeader = { matches: [{ headers: [{ name: 'X-Team', value: 'blue' }] }], filters }
  const inBank = { backend: 'bank_tea_80' }
  const withParameters = {
    ...around[1],
    spec: { ...around[1].spec, infrastructure: { parametersRef: filters[0].extensionRef } },
  }

  it.each([
    ['nothing has changed', [route({})], undefined],
    ['its Service is another', [route({ backendRefs: [to('next')] })], undefined],
    ['its Service is gone', [route({ backendRefs: [to('absent')] })], undefined, { backend: 'shop_absent_80' }],
    ['a filter bars it', [route({ filters }), barring], 'address'],
    [
      'the filter of its backend bars it',
      [route({ backendRefs: [to('next'), to('tea', { filters })] }), barring],
      'address',
    ],
    [
      'the filter of another backend would',
      [route({ backendRefs: [to('tea'), to('next', { filters })] }), barring],
      undefined,
    ],
    ['its Gateway bars it', [route({}), withParameters, barring], 'address'],
    ['the filter is missing', [route({ filters })], 'denied'],
    ['ExternalAuth is added', [route({ filters: asks })], 'login'],
    ['it began with that', [route({ filters: asks })], undefined, { logins: ['', 'external'] }],
    [
      'the rule of its header bars it',
      [route(byHeader, {}), barring],
      'address',
      { headers: new Map([['x-team', 'blue']]) },
    ],
    ['it lacks that header', [route(byHeader, {}), barring], undefined],
    [
      'a snippet has rewritten its path',
      [route({ matches: [{ path: { value: '/in' } }] })],
      undefined,
      { rulePath: '/in' },
    ],
    ['its path is gone', [route({ matches: [{ path: { value: '/x' } }] })], 'gone'],
    ['the route is gone', [httpRoute('other', { hostnames: ['web.routes.example'] })], 'gone'],
    ['its listener is gone', [route({}), gateway('shop/edge', [{ hostname: 'x.example' }])], 'gone'],
    ['its grant is there', [route({ backendRefs: split }), grantFor('HTTPRoute')], undefined, inBank],
    ['its grant is gone', [route({ backendRefs: split })], 'grant', inBank],
    ["another backend's grant is gone", [route({ backendRefs: split })], undefined],
    [
      'an Ingress takes its host, and bars it',
      [route({}), site('x', others, { host: 'web.routes.example' })],
      'address',
    ],
  ])('%s', (_, objects, cause, more?) => {
    expect(checkSession({ ...ofRoute, ...more }, rulesOf(objects))?.cause).toBe(cause)
  })

  it('needs the client certificate that its Gateway now requires', () => {
    const edge = gateway('shop/edge', [{ protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'pair' }] } }])
    const validation = { caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] }
    const objects = [
      { ...edge, spec: { ...edge.spec, tls: { frontend: { default: { validation } } } } },
      configMap('shop/ca', { 'ca.crt': pem.certificate }),
      route({}),
    ]
    const rules = rulesOf(objects, ownAddress)
    const causeWith = (hasVerifiedCertificate) =>
      checkSession({ ...ofRoute, protocol: 'https', port: 20_000, hasVerifiedCertificate }, rules)?.cause
    expect([causeWith(false), causeWith(true)]).toEqual(['certificate', undefined])
  })
})

const ownAddress = { gateway: { controllerName: 'kubewire/ingress-ts', assumedClasses: [] } }

describe('a stream', () => {
  const ref = (kind, name, namespace = 'shop') => ({ kind, namespace, name })
  const origin = { object: ref('TCPRoute', 'db'), service: ref('Service', 'tea') }
  const stream = { protocol: 'TCP', port: 20_000, client: '192.0.2.1', host: '', origin }
  const edge = gateway('shop/edge', [{ protocol: 'TCP', port: 5432 }])
  const parametersRef = { group: '', kind: 'ConfigMap', name: 'rules' }
  const route = (name, backendRefs = [to('tea')], kind = 'TCPRoute', more = {}) =>
    gatewayObject(kind, name, { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs }], ...more })
  const inBank = { origin: { ...origin, service: ref('Service', 'tea', 'bank') } }

  it.each([
    ['nothing has changed', [edge, route('db')], undefined],
    ['its Service is another', [edge, route('db', [to('next')])], undefined],
    ['the ConfigMap bars it', [edge, route('db'), settings({ 'block-cidrs': '192.0.2.0/24' })], 'address'],
    [
      'its Gateway bars it',
      [
        { ...edge, spec: { ...edge.spec, infrastructure: { parametersRef } } },
        configMap('shop/rules', others),
        route('db'),
      ],
      'address',
    ],
    ['another route has its port', [edge, route('other')], 'gone'],
    ['its port is now for UDP', [edge, route('db')], 'gone', { protocol: 'UDP' }],
    ['its grant is there', [edge, route('db', split), grantFor('TCPRoute')], undefined, inBank],
    ['its grant is gone', [edge, route('db', split), grantFor('HTTPRoute')], 'grant', inBank],
    [
      'tcp-services has its port',
      [configMap('shop/tcp', { 9000: 'shop/next:80' })],
      undefined,
      { port: 9000, origin: undefined },
    ],
    [
      'tcp-services lacks it',
      [configMap('shop/tcp', { 9001: 'shop/tea:80' })],
      'gone',
      { port: 9000, origin: undefined },
    ],
  ])('%s', (_, objects, cause, more?) => {
    const rules = rulesOf(objects, { ...ownAddress, tcpServices: 'shop/tcp' })
    expect(checkSession({ ...stream, ...more }, rules)?.cause).toBe(cause)
  })

  const tlsEdge = gateway('shop/edge', [
    { protocol: 'TLS', port: 443, hostname: 'web.example.org', tls: { mode: 'Passthrough' } },
  ])
  const tlsRoute = (backendRefs) => route('web', backendRefs, 'TLSRoute', { hostnames: ['web.example.org'] })
  it.each([
    ['Ingress', 'passes it through', [site('web', { 'ssl-passthrough': 'true' })], undefined],
    ['Ingress', 'terminates TLS now', [site('web')], 'gone'],
    ['Ingress', 'has been replaced', [site('other', { 'ssl-passthrough': 'true' }, onWeb('/'))], 'gone'],
    ['TLSRoute', 'has a backend left', [tlsEdge, tlsRoute(split)], undefined],
    ['TLSRoute', 'has lost its only grant', [tlsEdge, tlsRoute(split.slice(1))], 'gone'],
  ])('on the HTTPS port, whose %s %s', (kind, _, objects, cause) => {
    const session = { ...stream, port: 443, host: 'Web.example.org.', origin: { object: ref(kind, 'web') } }
    expect(checkSession(session, rulesOf(objects))?.cause).toBe(cause)
  })
})

describe('the answer to a worker', () => {
  const text = 'socket 80\thttp\t192.0.2.1\tweb.example.org\tGET\tshop\tweb\tshop-tea-80\t \tNONE\t/ws?token=secret\t/'
  const line = {
    pid: 7,
    sessions: [{ text }, { text: 'socket 1\tTCP\t::1\t\tTCPRoute a b' }, { text: 'new' }, 5],
    stuck: {},
  }
  const answerWith = (data, orders = {}) =>
    answerWorker(
      decodeQuestion(line),
      { stop: false, endsShared: false, ...orders },
      rulesOf([site('web', others), settings(data)]),
    )

  it('gives the reasons without the target, and spares what it cannot read', () => {
    expect(answerWith({})).toEqual({
      refusals: [
        'client 192.0.2.1 to web.example.org: the source ranges of Ingress shop/web bar the client',
        'client ::1 to port 1: TCPRoute a/b no longer serves it',
        false,
        false,
      ],
      graceSeconds: 240,
      stop: false,
      endsShared: false,
    })
    expect(decodeQuestion({ sessions: [] })).toBeUndefined()
  })

  it('has worker-shutdown-timeout in place of 240 s, which also ends shared connections', () => {
    expect(answerWith({ 'worker-shutdown-timeout': '2m' }, { stop: true })).toMatchObject({
      graceSeconds: 120,
      timeoutSeconds: 120,
      endsShared: true,
      stop: true,
    })
  })

  it('refuses nothing without end-refused-sessions', () => {
    expect(answerWith({ 'end-refused-sessions': 'false' }).refusals).toEqual([false, false, false, false])
  })

  it('follows every change, like a controller that starts now', () => {
    const cluster = new Cluster(common, { host })
    const causes = () =>
      [cluster.updated(), cluster.newPipeline()].map((pipeline) => {
        pipeline.update()
        return [ofIngress, ofRoute].map((session) => checkSession(session, pipeline.sessionRules())?.cause)
      })
    const both = (...wanted) => [wanted, wanted]
    expect(causes()).toEqual(both('gone', 'gone'))
    cluster.put(site('web'), httpRoute('web'))
    expect(causes()).toEqual(both(undefined, undefined))
    cluster.put(site('web', basic), httpRoute('web', { rules: [{ matches: [{ path: { value: '/x' } }] }] }))
    expect(causes()).toEqual(both('login', 'gone'))
    cluster.remove(site('web')).put(httpRoute('web'))
    expect(causes()).toEqual(both('gone', undefined))
  })
})
