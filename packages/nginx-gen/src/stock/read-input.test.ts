// One case for each way in which an access rule could be lost. The corresponding property test is in test/libraries.

import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { secret } from '../fixtures/objects.ts'
import { pem } from '../fixtures/pem.ts'
import { generateNginx, parseConfig, simulateRequest } from '../index.ts'

const prefix = 'nginx.ingress.kubernetes.io'
const office = { 'whitelist-source-range': '198.51.100.0/24' }
const backend = { service: { name: 'web', port: { number: 80 } } }
const rule = (host, path, pathType = 'Prefix') => ({ host, http: { paths: [{ path, pathType, backend }] } })

function site(key, annotations, spec) {
  const prefixed = Object.entries(annotations).map(([name, value]) => [`${prefix}/${name}`, value])
  return ingress(key, { ingressClassName: 'nginx', ...spec }, Object.fromEntries(prefixed))
}

const admin = (annotations = office, spec = {}) =>
  site('shop/admin', annotations, { rules: [rule('a.test', '/admin')], ...spec })
const withRule = (one) => admin(office, { rules: [one] })
const withMetadata = (more) => ({ ...admin(), metadata: { ...admin().metadata, ...more } })
const main = (data) => ({ kind: 'ConfigMap', metadata: { name: 'main', namespace: 'edge' }, data })
const ingressClass = (name, controller) => ({ kind: 'IngressClass', metadata: { name }, spec: { controller } })
const snippetsOn = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }

/**
 * Runs `generateNginx`. `statuses` lists the responses for a.test/admin, the rest of a.test, another host of the same
 * namespace, and a host of another namespace.
 */
function generate(objects, options = {}, openHost = 'a.test') {
  const open = [
    site('shop/open', {}, { rules: [rule(openHost, '/'), rule('b.test', '/')] }),
    site('blog/open', {}, { rules: [rule('c.test', '/')] }),
    ['shop/web', 'blog/web'].map((key) => [service(key), endpointSlice(key, ['10.244.0.1'])]),
  ]
  const { files, problems } = generateNginx([open, objects], options)
  const text = files.at(-1).content
  const tree = parseConfig(text).value
  const statusOf = (host, path) => {
    const { outcome } = simulateRequest(tree, { host, path })
    return outcome.status ?? (outcome.upstream === 'upstream-default-backend' ? 404 : 200)
  }
  const statuses = [
    statusOf('a.test', '/admin'),
    statusOf('a.test', '/'),
    statusOf('b.test', '/admin'),
    statusOf('c.test', '/admin'),
  ]
  return { statuses: statuses.join(' '), statusOf, problems, text }
}

describe('an Ingress that cannot be used', () => {
  const [pathDenied, hostClosed, untouched] = ['503 200 200 200', '403 403 200 200', '200 200 200 200']
  const unquoted = { ...office, 'ssl-redirect': false }
  const misplaced = { [`${prefix}/whitelist-source-range`]: '198.51.100.0/24' }

  it.each([
    ['whitelist-source-range', hostClosed],
    ['proxy-body-size', untouched],
  ])('with the key of %s split at its dots gives %s', (name, statuses) => {
    const annotations = { nginx: { ingress: { kubernetes: { [`io/${name}`]: '1' } } } }
    expect(generate(withMetadata({ annotations })).statuses).toBe(statuses)
  })

  it.each([
    ['an unquoted annotation', admin(unquoted), pathDenied],
    ['a list as an annotation', admin({ 'whitelist-source-range': ['10.0.0.0/8'] }), pathDenied],
    ['an allow list that is undefined', admin({ 'whitelist-source-range': undefined }), pathDenied],
    ['an auth-url that is undefined', admin({ 'auth-url': undefined }), pathDenied],
    ['an allow list next to its annotations', withMetadata({ annotations: null, ...misplaced }), hostClosed],
    ['an allow list among its labels', withMetadata({ annotations: {}, labels: misplaced }), hostClosed],
    ['a removed API version', { ...admin(), apiVersion: 'extensions/v1beta1' }, pathDenied],
    ['a misspelt kind', { ...admin(), kind: 'ingress' }, pathDenied],
    ['no kind', { ...admin(), kind: undefined }, pathDenied],
    ['no name', withMetadata({ name: undefined }), pathDenied],
    ['a malformed name that resembles another Ingress', withMetadata({ name: ['open'] }), pathDenied],
    ['rules that are not a list', admin(office, { rules: rule('a.test', '/admin') }), pathDenied],
    ['a list of hosts', withRule(rule(['a.test'], '/admin')), pathDenied],
    ['a URL as host', withRule(rule('https://a.test/\n', '/admin')), pathDenied],
    ['a path without a backend', withRule({ host: 'a.test', http: { paths: [{ path: '/admin' }] } }), pathDenied],
    ['an unknown class', admin(office, { ingressClassName: 'ngnix' }), pathDenied],
    ['an empty class', admin(office, { ingressClassName: '' }), pathDenied],
    [
      'a misspelt field for its class',
      admin(office, { ingressClassName: undefined, ingressClassname: 'nginx' }),
      pathDenied,
    ],
    ...[
      ['http', { paths: [] }, { host: 'a.test' }],
      ['path', '/admin', rule('a.test', undefined)],
    ].map(([name, value, rest]) => [
      `${name} among its annotations`,
      { ...withMetadata({ annotations: { ...misplaced, [name]: value } }), spec: withRule(rest).spec },
      hostClosed,
    ]),
    ['use-regex under spec', admin(office, { [`${prefix}/use-regex`]: 'true' }), hostClosed],
    ['annotations at the top', { ...admin({}), annotations: misplaced }, hostClosed],
    [
      'annotations in a rule',
      admin({}, { rules: [{ ...rule('a.test', '/admin'), annotations: misplaced }] }),
      hostClosed,
    ],
    ['a space in the name of an auth annotation', admin({ 'auth-url ': 'http://10.0.0.1/' }), hostClosed],
    ['hosts in place of host', withRule({ ...rule(undefined, '/admin'), hosts: ['a.test'] }), hostClosed],
    ['a path that can match no request', withRule(rule('a.test', '//admin')), hostClosed],
    ['a class that is not a string', admin(office, { ingressClassName: 5 }), pathDenied],
    ['a host that is a number', withRule(rule(5, '/admin')), '503 200 503 200'],
    ['a path without its slash', withRule(rule('a.test', 'admin')), hostClosed],
    ['a path with a line break', withRule(rule('a.test', '/admin\n')), hostClosed],
    ['a path that is not a string', withRule(rule('a.test', 5)), hostClosed],
    ['paths that are text', withRule({ host: 'a.test', http: { paths: '/admin' } }), hostClosed],
    ['http that is text', withRule({ host: 'a.test', http: '/admin' }), hostClosed],
    ['annotations that are text', withMetadata({ annotations: 'a=b' }), hostClosed],
    ['metadata that is text', { ...admin(), metadata: 'admin' }, hostClosed],
    ['a snippet that is not a string', admin({ 'server-snippet': 5 }), hostClosed],
    ['broken YAML', 'kind: Ingress\nspec:\n  rules:\n  - host: a.test\n   http: [', hostClosed],
    ['broken JSON', JSON.stringify(admin()).slice(0, -1), hostClosed],
    [
      'one of two paths that is not a string',
      withRule({ host: 'a.test', http: { paths: [{ path: '/x', backend }, { path: 5 }] } }),
      hostClosed,
    ],
    [
      'one of two rules whose path is not a string',
      admin(office, { rules: [rule('a.test', '/x'), rule('a.test', 5)] }),
      hostClosed,
    ],
    ['a path that looks like configuration', withRule(rule('a.test', '/admin root x;')), hostClosed],
    [
      'a snippet that is not a string, next to a valid annotation',
      admin({ 'app-root': '/a', 'server-snippet': 5 }),
      hostClosed,
    ],
    ['rules that are text', admin(office, { rules: 'a' }), '403 403 403 200'],
    ['a spec that is text', { ...admin(), spec: 'a' }, '403 403 403 200'],
  ])('with %s denies what it may have protected', (_, object, statuses) => {
    const result = generate(object)
    expect(result.statuses).toBe(statuses)
    expect(result.problems).toMatchObject([
      { effect: 'denies', fallback: expect.stringMatching(/get [45]03 \(a\.test/) },
    ])
  })

  it.each([
    ['has no access rules', admin({ 'ssl-redirect': false })],
    ...['nginx2', 'nginx-internal', undefined].map((name) => [
      `has the class ${name}`,
      admin(office, { ingressClassName: name }),
    ]),
    ['is broken, and of another class', admin(unquoted, { ingressClassName: 'alb' })],
    [
      'is of another group',
      { ...withMetadata({ name: 'open' }), apiVersion: 'networking.internal.knative.dev/v1alpha1' },
    ],
    ['is a canary', admin({ ...office, canary: true })],
    ['belongs to another controller', [admin(unquoted, { ingressClassName: 'b' }), ingressClass('b', 'example.org/b')]],
    [
      'has a mistyped class and the same path as a served Ingress',
      admin(office, { ingressClassName: 'ngnix', rules: [rule('a.test', '/')] }),
    ],
    [
      'has a mistyped class and a host that is not served',
      admin(office, { ingressClassName: 'ngnix', rules: [rule('d.test', '/')] }),
    ],
    ['is a broken document of another kind', 'kind: Role\nrules: [\nhost: a.test'],
    ['is a broken document without rules', 'kind: Ingress\nhost: a.test\na: ['],
    ['is another kind with rules', { ...admin(), kind: 'Secret', data: 5 }],
    [
      'has a mistyped class and would win the path of a served Ingress',
      site('shop/twin', office, { ingressClassName: 'ngnix', rules: [rule('a.test', '/')] }),
    ],
    [
      'has no access rules, and a path that cannot be read',
      admin({ 'configuration-snippet': 'expires 1h;' }, { rules: [rule('a.test', 5)] }),
    ],
    ['has neither a kind nor rules', { metadata: 'a' }],
  ])('changes nothing if it %s', (_, objects) => {
    const { statuses, text } = generate(objects)
    expect([statuses, text]).toEqual([untouched, generate([]).text])
  })

  it.each([
    ['*.test', '503 503 200 200'],
    ['', '503 503 200 200'],
    ['*.example', '404 404 200 200'],
  ])('with a mistyped class does not fall through to an Ingress for the host "%s"', (openHost, statuses) => {
    expect(generate(admin(office, { ingressClassName: 'ngnix' }), {}, openHost).statuses).toBe(statuses)
  })

  it.each([
    ['Exact', 200, 200],
    ['Prefix', 503, 200],
    ['exact', 503, 200],
  ])('denies exactly the requests that the pathType %s matches', (pathType, ...statuses) => {
    const { statusOf } = generate(admin(unquoted, { rules: [rule('a.test', '/admin', pathType)] }))
    expect([statusOf('a.test', '/admin/x'), statusOf('a.test', '/admins')]).toEqual(statuses)
  })

  it('denies its paths on the catch-all host, and on a host that no other Ingress has', () => {
    const { statusOf } = generate(admin(unquoted, { rules: [rule(undefined, '/admin'), rule('localhost', '/')] }))
    expect([statusOf('d.test', '/admin'), statusOf('localhost', '/')]).toEqual([503, 503])
  })

  it('with a mistyped class denies its path, even if another host has the same path', () => {
    const other = site('blog/more', {}, { rules: [rule('c.test', '/admin'), { host: 'a.test' }] })
    expect(generate([admin(office, { ingressClassName: 'ngnix' }), other]).statuses).toBe(pathDenied)
  })

  it('with a mistyped class does not fall through to a default backend', () => {
    const rest = site('blog/rest', {}, { defaultBackend: backend })
    const unknown = admin(office, { ingressClassName: 'ngnix', rules: [rule('d.test', '/admin')] })
    expect(generate([unknown, rest]).statusOf('d.test', '/admin')).toBe(503)
  })

  it('in a broken document without a host gives 403 on the catch-all host', () => {
    expect(generate('kind: Ingress\nrules: [', {}, '').statusOf('d.test', '/')).toBe(403)
  })

  it('is denied even if it is the only Ingress', () => {
    const tree = parseConfig(generateNginx(admin(unquoted)).files[0].content).value
    expect(simulateRequest(tree, { host: 'a.test', path: '/admin' }).outcome.status).toBe(503)
  })

  it('has a problem for each of its mistakes', () => {
    const { problems } = generate([admin(unquoted, { tsl: [] }), site('shop/b', unquoted, {})])
    expect(problems.map(({ code, object }) => `${code} ${object.name}`)).toEqual([
      'MODEL_FIELD_TYPE admin',
      'MODEL_FIELD_UNKNOWN admin',
      'MODEL_FIELD_TYPE b',
    ])
  })

  it('keeps its creation time, so it wins its path only against newer Ingresses', () => {
    const aged = (one, year) => ({
      ...one,
      metadata: { ...one.metadata, creationTimestamp: `${year}-01-01T00:00:00Z` },
    })
    const rival = aged(site('shop/rival', {}, { rules: [rule('a.test', '/admin')] }), 2020)
    expect(generate([aged(admin(unquoted), 2019), rival]).statuses).toBe(pathDenied)
    expect(generate([aged(admin(unquoted), 2021), rival]).statuses).toBe(untouched)
  })

  it('keeps the certificate and HTTPS redirect of its host', () => {
    const tls = [{ hosts: ['tea.example'], secretName: 'pair' }]
    const pair = secret('shop/pair', { 'tls.crt': pem.certificate, 'tls.key': pem.key })
    const { statusOf, text } = generate(
      [admin(unquoted, { tls, rules: [rule('tea.example', '/admin')] }), pair],
      {},
      'tea.example',
    )
    expect([statusOf('tea.example', '/'), statusOf('b.test', '/'), text.includes('ssl_certificate ')]).toEqual([
      308,
      200,
      true,
    ])
  })

  it.each([
    [
      { 'server-snippet': 'location /m { deny all; }', 'configuration-snippet': 'more_set_input_headers "A: b";' },
      '503 503 200 200',
      'hosts get 503',
    ],
    [{ 'server-snippet': 'dney all;' }, '503 503 200 200', 'hosts get 503'],
    [{ 'configuration-snippet': 'dney all;' }, pathDenied, 'paths get 503'],
    [{ 'configuration-snippet': 'more_set_input_headers "A: b";' }, untouched, /not served$/],
  ])('because of the snippets %j denies only what they may have protected', (annotations, statuses, effect) => {
    const result = generate([admin(annotations), main(snippetsOn)], { configMap: 'edge/main' })
    expect(result).toMatchObject({ statuses, problems: [{ fallback: expect.stringMatching(effect) }] })
  })
})

describe('the main ConfigMap', () => {
  const allDenied = {
    statuses: '503 503 503 503',
    problems: [{ severity: 'error', effect: 'denies', fallback: 'every request gets 503' }],
  }

  it.each(['edge/mian', 'egde/main', 'main', 'edge/main/', '/edge/main', 5])(
    'denies every request if the option configMap is the wrong name %s',
    (configMap) => {
      expect(generate(main(office), { configMap })).toMatchObject(allDenied)
    },
  )

  it.each([
    'text',
    { 'whitelist-source-range': ['10.0.0.0/8'] },
    { 'whitelist-source-range': undefined },
    { 'use-proxy-protocol': {}, 'use-gzip': 'true' },
    { 'block-cidrs': '10.0.0.0/8,192.0.2.1/33' },
    { 'denylist-source-range': '10.0.0.0/8,192.0.2.1/33' },
    { 'block-user-agents': 'a,~(' },
    { 'block-referers': 'a,~(' },
    ...['allow-snippet-annotations', 'enable-modsecurity', 'enable-real-ip', 'use-forwarded-headers'].map((key) => ({
      [key]: 'ture',
    })),
  ])('denies every request if its data is %j', (data) => {
    expect(generate(main(data), { configMap: 'edge/main' })).toMatchObject(allDenied)
  })

  it.each([
    [{ 'use-gzip': true, 'keep-alive': 7 }, true],
    [{ 'use-gzip': ['true'] }, false],
    [{ 'use-gzip': 'ture' }, false],
  ])('still applies its other keys if it has %j', (data, isCompressed) => {
    const { statuses, problems, text } = generate(main({ ...office, ...data }), { configMap: 'edge/main' })
    expect([statuses, problems.length, text.includes('gzip on')]).toEqual(['403 403 403 403', 1, isCompressed])
  })

  it('is not confused with a Secret of the same name, and may be in the default namespace', () => {
    const objects = [
      { ...main({}), kind: 'Secret', metadata: { name: 'main' } },
      { ...main({ ...office, a: 1 }), metadata: { name: 'main' } },
    ]
    expect(generate(objects, { configMap: 'default/main' }).statuses).toBe('403 403 403 403')
  })

  it('is reported as missing if only other objects are malformed', () => {
    const other = { ...main({ a: 1 }), metadata: { name: 'other', namespace: 'edge' } }
    const { statuses, problems } = generate([other, 'a: [', { kind: 'ConfigMap' }], { configMap: 'edge/main' })
    expect([statuses, problems.at(-1)]).toMatchObject([
      allDenied.statuses,
      { code: 'NGX_NEEDS_OPTION', object: { kind: 'ConfigMap', name: 'main' } },
    ])
  })

  it('is not read if the option configMap is empty', () => {
    expect(generate(main(office), { configMap: '' })).toMatchObject({ statuses: '200 200 200 200', problems: [] })
  })
})

it.each([
  [admin({ 'whitelist-source-ranges': 'a' }), {}, 'NGX_ANNOTATION_UNKNOWN', `mean ${prefix}/whitelist-source-range?`],
  [admin({ colour: 'a' }), {}, 'NGX_ANNOTATION_UNKNOWN', /unknown annotation$/],
  [
    withMetadata({ annotations: { 'nginx.org/auth-url': 'a' } }),
    {},
    'NGX_ANNOTATION_UNKNOWN',
    `mean ${prefix}/auth-url?`,
  ],
  [
    admin({ 'auth-url': 'http://10.0.0.1/', 'auth-signin': 'https://a.test/in' }),
    {},
    'NGX_NEEDS_MODULE',
    'return address',
  ],
  [[], { configmap: 'edge/main' }, 'NGX_NEEDS_OPTION', 'mean configMap?'],
  [[], { resolver: [] }, 'NGX_NEEDS_OPTION', 'mean resolvers?'],
  [[], { ispreview: true }, 'NGX_NEEDS_OPTION', 'mean isPreview?'],
  [[], { defaultCertificate: 'pair' }, 'NGX_NEEDS_OPTION', 'namespace/name'],
  [[], { defaultBackendService: 'a/b/c' }, 'NGX_NEEDS_OPTION', 'namespace/name'],
  [ingressClass('b', 'example.org/b'), {}, 'MODEL_ASSUMED', 'not this one'],
])('warns about the objects %j with the options %j', (objects, options, code, text) => {
  const message = typeof text === 'string' ? expect.stringContaining(text) : expect.stringMatching(text)
  expect(generate(objects, options).problems).toContainEqual(
    expect.objectContaining({ code, severity: 'warning', message }),
  )
})

it('does not warn about annotations of other controllers or unrelated options', () => {
  const annotations = {
    ...admin().metadata.annotations,
    'b.org/whitelist-source-range': 'a',
    'alb.ingress.kubernetes.io/auth-type': 'oidc',
    'b.org/app-root': 'a',
    'b.org/c': null,
  }
  const options = {
    isPreview: false,
    resolvers: [],
    defaultCertificate: '',
    defaultBackendService: 'shop/web',
    colour: 1,
  }
  expect(
    generate([withMetadata({ annotations }), ingressClass('nginx', 'k8s.io/ingress-nginx')], options).problems,
  ).toEqual([])
})

it('does not warn about an assumed class that no Ingress uses', () => {
  expect(generateNginx([ingressClass('b', 'example.org/b'), admin({}, { ingressClassName: 'b' })]).problems).toEqual([])
})

it.each([
  ['next to data', { ...main({ 'use-gzip': 'true' }), ...office }],
  ['under spec', { ...main(undefined), spec: office }],
])('denies every request if the main ConfigMap has an allow list %s', (_, configMap) => {
  const { statuses, problems } = generate([configMap], { configMap: 'edge/main' })
  expect(statuses).toBe('503 503 503 503')
  expect(problems).toMatchObject([{ message: 'expected it under data', effect: 'denies' }])
})

it.each([{ 'auth-secret': 'users' }, { 'auth-secret': 'users', 'auth-type': '' }, { 'auth-url': '' }])(
  'warns that %j does not enable authentication',
  (annotations) => {
    expect(generate([admin(annotations)]).problems).toMatchObject([{ fallback: 'it asks nobody to log in' }])
  },
)

it.each([
  ['a blank annotation', admin({ ...office, 'limit-rps': null, 'proxy-body-size': undefined })],
  ['a label named like a setting', withMetadata({ labels: { 'enable-modsecurity': 'true' } })],
  ['a field of a newer Kubernetes', admin(office, { newer: { host: 'b.test' } })],
  ['a copy of its annotations', { ...admin(), annotations: admin().metadata.annotations }],
  [
    'a former auth-url in managedFields',
    withMetadata({ managedFields: [{ fieldsV1: { [`f:${prefix}/auth-url`]: {} } }] }),
  ],
  ['no pathType', withRule(rule('a.test', '/admin', null))],
  ['a later version that is rejected', [admin(), admin({ 'ssl-redirect': false })]],
])('serves an Ingress with %s and enforces its allow list', (_, object) => {
  const settings = main({ 'http-snippet': null, 'block-cidrs': null, 'server-snippet': undefined })
  expect(generate([object, settings], { configMap: 'edge/main' }).statuses).toBe('403 200 200 200')
})

it.each([
  [admin({ 'whitelist-source-range': null }), main({})],
  [admin({ 'auth-url': null }), main({})],
  [admin({ 'auth-type': ' ' }), main({})],
  [admin(office, { ingressClassName: null }), main({})],
  [[], main({ 'whitelist-source-range': null })],
  [[], main({ 'global-auth-url': '' })],
])('admits all clients with a warning for a blank access rule or class, as a cluster does (case %#)', (...objects) => {
  expect(generate(objects, { configMap: 'edge/main' })).toMatchObject({
    statuses: '200 200 200 200',
    problems: [{ severity: 'warning' }],
  })
})

it.each([
  ['allowlist-source-range', null],
  ['denylist-source-range', null],
  ['denylist-source-range', ''],
])('denies the paths of an Ingress whose %s is %j, as ingress-nginx does', (key, value) => {
  expect(generate([admin({ [key]: value })]).statuses).toBe('503 200 200 200')
})

it.each([
  ['nginx-b', 200],
  ['ngix-a', 503],
])(
  'if the served class is nginx-a, the path of a protected Ingress of class %s gives %i',
  (ingressClassName, status) => {
    const objects = [ingressClass('nginx', 'k8s.io/ingress-nginx'), admin(office, { ingressClassName })]
    expect(generate(objects, { ingressClass: 'nginx-a' }).statusOf('a.test', '/admin')).toBe(status)
  },
)

it('gives the line of an invalid annotation in a text', () => {
  const text = JSON.stringify(admin({ 'proxy-body-size': 'big' }), null, 1)
  expect(text.split('\n')[generate(text).problems[0].position.line - 1]).toContain('proxy-body-size')
})
