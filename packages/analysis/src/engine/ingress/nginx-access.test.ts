import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, configMap, ingress, object, policy } from '../../fixtures/objects.ts'

const question = { to: 'http://shop.test/', isComplete: true }
const site = (annotations = {}, backend = 'a') => ingress('x', [`/ Prefix ${backend}`], annotations)
const settings = (data) => configMap('edge/ingress-nginx-controller', data)
const annotation = (name) => `at route: Ingress x metadata.annotations["nginx.ingress.kubernetes.io/${name}"]`
const setting = (key) => `at route: ConfigMap edge/ingress-nginx-controller data.${key}`

describe('source ranges', () => {
  const office = '198.51.100.0/24'
  const [inside, outside] = [{ from: '198.51.100.7' }, { from: '203.0.113.7' }]
  const [allow, white, deny] = ['allowlist', 'whitelist', 'denylist'].map((word) => `${word}-source-range`)

  itAnswers([...app('a'), site()], question, [
    ['admit a client that is listed', [site({ [white]: office })], inside, 'reaches a'],
    [
      'deny another',
      [site({ [allow]: office })],
      outside,
      `fails ${annotation(allow)}`,
      { says: /403 to 203\.0\.113\.7/, path: 'route Ingress x', shows: /refused: 203/ },
    ],
    [
      'are not decided without an address',
      [site({ [white]: office })],
      {},
      `unknown ${annotation(white)}`,
      { says: /198\.51\.100\.0\/24/, backends: ['Deployment a:8080'] },
    ],
    ['of all IPv4 deny IPv6', [site({ [allow]: '0.0.0.0/0' })], { from: '2001:db8::7' }, `fails ${annotation(allow)}`],
    ['of all IPv6 deny IPv4', [site({ [allow]: '::/0' })], outside, `fails ${annotation(allow)}`],
    ['of both admit IPv6', [site({ [allow]: '0.0.0.0/0, ::/0' })], { from: '2001:db8::7' }, 'reaches a'],
    ['nor is a deny list', [site({ [deny]: office })], {}, `unknown ${annotation(deny)}`],
    [
      'hide no certain denial',
      [site({ [deny]: office }), policy('deny', '')],
      {},
      'fails at ingress: NetworkPolicy deny spec.ingress',
    ],
    ['of the ConfigMap deny a client', [settings({ [white]: office })], outside, `fails ${setting(white)}`],
    [
      'of the ConfigMap are not decided without an address',
      [settings({ [white]: `${office},10.0.0.0/8` })],
      {},
      `unknown ${setting(white)}`,
      { says: /8,198\./ },
    ],
    ['nor is its deny list', [settings({ [deny]: office })], {}, `unknown ${setting(deny)}`],
    ['nor are its blocked ranges', [settings({ 'block-cidrs': office })], {}, `unknown ${setting('block-cidrs')}`],
    [
      'of an Ingress replace those of the ConfigMap',
      [settings({ [white]: office }), site({ [allow]: '0.0.0.0/0' })],
      {},
      'reaches a',
    ],
  ])
})

describe('authentication', () => {
  const basic = (name) => site({ 'auth-type': 'basic', 'auth-secret': name })
  const users = object(
    'v1 Secret',
    'users',
    undefined,
    {},
    { stringData: { auth: 'a:{SHA}hvfkN/qlp/zhXR3cuerq6jd2Z7g=' } },
  )
  const verifying = site({ 'auth-tls-secret': 'default/ca' })
  const authority = (text) => object('v1 Secret', 'ca', undefined, {}, { stringData: { 'ca.crt': text } })
  const certificate = '-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n'
  const secure = 'https://shop.test/'
  const global = settings({ 'global-auth-url': 'http://auth.test/' })

  itAnswers(app('a'), question, [
    [
      'by a service',
      [site({ 'auth-url': 'http://auth.test/' })],
      {},
      `unknown ${annotation('auth-url')}`,
      { fix: /credentials/ },
    ],
    ['by a certificate', [verifying, authority(certificate)], secure, `unknown ${annotation('auth-tls-secret')}`],
    [
      'by a CA that does not exist',
      [ingress('a', ['/a Prefix a']), verifying],
      secure,
      `fails ${annotation('auth-tls-secret')}`,
      { says: /Secret default\/ca/ },
    ],
    [
      'by a CA that other files may have',
      [verifying],
      { to: secure, isComplete: false },
      'unknown at route: Secret ca',
    ],
    [
      'by a CA that is no certificate',
      [verifying, authority('text')],
      { to: secure, isComplete: false },
      `unknown ${annotation('auth-tls-secret')}`,
      { says: /403\n.*ca\.crt/ },
    ],
    [
      'by a URL that is none',
      [site({ 'auth-url': 'nowhere' })],
      {},
      `fails ${annotation('auth-url')}`,
      { says: /503/ },
    ],
    ['by a password', [basic('users'), users], {}, `unknown ${annotation('auth-secret')}`],
    [
      'by a Secret that does not exist',
      [basic('users')],
      {},
      `fails ${annotation('auth-secret')}`,
      { says: /Secret default\/users/ },
    ],
    [
      'by one that does not exist in its namespace',
      [basic('far/users'), users],
      {},
      `fails ${annotation('auth-secret')}`,
      { says: /Secret far\/users/ },
    ],
    ['by the service of the ConfigMap', [global, site()], {}, `unknown ${setting('global-auth-url')}`],
    ['from which an Ingress is exempt', [global, site({ 'enable-global-auth': 'false' })], {}, 'reaches a'],
  ])
})

describe('the controller answers by itself', () => {
  const snippets = settings({ 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' })
  const running = (text) => [snippets, site({ 'configuration-snippet': text })]

  itAnswers(app('a'), question, [
    [
      'with 503 for a protection that is invalid',
      [site({ 'allowlist-source-range': 'office' })],
      { from: '198.51.100.7' },
      `fails ${annotation('allowlist-source-range')}`,
      { says: /503\n.*office/ },
    ],
    ['with the status of a snippet', running('return 418;'), {}, 'fails at route: Ingress x', { says: /418/ }],
    [
      'with 403 for a snippet that denies',
      running('deny all;'),
      {},
      'fails at route: Ingress x',
      { says: /403 to this client/ },
    ],
    ['if the subrequest of a snippet says so', running('auth_request /check;'), {}, 'unknown at route: Ingress x'],
  ])
})

describe('names decide nothing', () => {
  itAnswers(
    app('a'),
    { ...question, from: '192.0.2.7' },
    [
      ['proxy-ssl-secret', 'default/portal', {}],
      ['custom-headers', 'default/user-service-headers', {}],
      ['allowlist-source-range', '192.0.2.0/24,support', {}],
      ['permanent-redirect', 'https://asterisk.test/a b;', { isComplete: false }],
    ].map(([name, value, asked]) => [
      `${name}: ${value}`,
      [site({ [name]: value })],
      asked,
      `fails ${annotation(name)}`,
    ]),
  )
})

describe('satisfy any', () => {
  const either = site({ satisfy: 'any', 'auth-url': 'http://auth.test/', 'allowlist-source-range': '192.0.2.0/24' })
  itAnswers([...app('a'), either], question, [
    ['admits a listed client', [], { from: '192.0.2.7' }, 'reaches a'],
    ['asks another for credentials', [], { from: '203.0.113.7' }, `unknown ${annotation('auth-url')}`],
  ])
})
