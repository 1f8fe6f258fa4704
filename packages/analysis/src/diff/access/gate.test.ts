// One weakening at a time, and what the gate makes of it.
import { describe, expect, it } from 'vitest'
import { explain } from '../../explain/explain.ts'
import { controllerSettings, secret } from '../../fixtures/changes.ts'
import {
  app,
  configMap,
  controllerDeployment,
  controllerService,
  deployment,
  gateway,
  ingress,
  object,
  peer,
  policy,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'
import { printObjectRef } from '../../input/environments.ts'
import { diff } from '../diff-all.ts'
import { printDiff } from '../report/print-diff.ts'

const base = [...app('web'), ...app('admin'), deployment('job')]
/** Of two objects with one name, the later one counts. */
const withBase = (objects) => [...new Map([...base, objects].flat().map((one) => [printObjectRef(one), one])).values()]
const compare = (before, after) => diff(withBase(before), withBase(after))
/** The sections of a gate that fail. */
function failing(before, after) {
  const result = compare(before, after)
  const sections = ['exposed', 'lostProtections', 'cut', 'opened'].filter((name) => result[name].length > 0)
  return [...sections, ...(result.hasUncomparedChanges ? ['notCompared'] : [])].join(' ')
}
const site = (annotations, more, ...paths) =>
  ingress('x', paths.length > 0 ? paths : ['/ Prefix web'], annotations, more)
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
const secured = { tls: [{ hosts: ['shop.test'], secretName: 'tls' }] }

describe.each([
  ['an Ingress', site],
  ['a route', routed],
])('on %s', (_, guarded) => {
  it.each([
    [{ ...sso, ...office }, { ...sso, ...office, satisfy: 'any' }, 'lostProtections', 'cut'],
    [{ ...sso, ...password }, { ...sso, ...password, satisfy: 'any' }, 'lostProtections', 'cut'],
    [{ ...sso, ...password }, sso, 'lostProtections', 'cut'],
    [sso, { 'auth-url': 'http://other.test/' }, 'lostProtections cut', 'lostProtections cut'],
    [{ ...sso, 'auth-response-headers': 'X-User' }, sso, 'lostProtections', ''],
    [{ 'denylist-source-range': '10.0.0.0/8' }, { 'denylist-source-range': '10.0.0.0/9' }, 'lostProtections', 'cut'],
    [office, { 'allowlist-source-range': '10.128.0.0/9,10.0.0.0/9' }, '', ''],
    [{ 'limit-rps': '5' }, { 'limit-rps': '6' }, 'lostProtections', ''],
    [{ 'proxy-read-timeout': '5' }, { 'proxy-read-timeout': '6' }, '', ''],
    [{ 'limit-rps': '5' }, { 'limit-rps': '5', 'limit-burst-multiplier': '99' }, 'notCompared', 'notCompared'],
  ])('%j to %j is "%s", and back "%s"', (before, after, forth, back) => {
    expect([failing(guarded(before), guarded(after)), failing(guarded(after), guarded(before))]).toEqual([forth, back])
  })

  it('the global login counts', () => {
    const tuned = { 'proxy-read-timeout': '5' }
    const global = controllerSettings({ 'global-auth-url': sso['auth-url'] })
    const before = [guarded(tuned), global].flat()
    expect(failing(before, [guarded({ 'enable-global-auth': 'false' }), global].flat())).toBe('lostProtections')
    expect(failing(before, [guarded(tuned), controllerSettings({})].flat())).toBe('lostProtections')
  })

  it('a user that is removed is cut, and one that is added gets in', () => {
    const [one, two] = ['a:1', 'a:1\nb:2'].map((auth) => [guarded(password), secret('users', { auth })].flat())
    expect([failing(two, one), failing(one, two)]).toEqual(['cut', 'lostProtections'])
  })
})

const clients = (mode) => site({ 'auth-tls-secret': 'default/ca', 'auth-tls-verify-client': mode }, secured)
const cors = (origin) => site({ 'enable-cors': 'true', 'cors-allow-origin': origin })
const classed = (ingressClassName, annotations) => site(annotations, { ingressClassName })
const ports = (...numbers) => ({ container: { ports: numbers.map((containerPort) => ({ containerPort })) } })
const targeting = (targetPort) => service('web', { ports: [{ port: 80, targetPort }] })
const standIn = { 'auth-url': 'to be replaced' }
const unsampled = (annotations) =>
  site({ 'use-regex': 'true', ...annotations }, {}, '/a(?=b)\\w{3}\\b ImplementationSpecific web')

it.each([
  ['client certificates are turned off', clients('on'), clients('off'), 'lostProtections'],
  ['optional ones are no longer verified', clients('optional'), clients('optional_no_ca'), 'lostProtections'],
  [
    'the redirect to HTTPS is turned off',
    site({}, secured),
    site({ 'ssl-redirect': 'false' }, secured),
    'lostProtections',
  ],
  [
    'a prefix is exempted from the login',
    ...[{}, { 'no-auth-locations': '/a/' }].map((data) => [site(sso, {}, '/a Prefix web'), controllerSettings(data)]),
    'lostProtections',
  ],
  ['TLS is added', site(), site({ 'cert-manager.io/issuer': 'ca' }, secured), ''],
  ['CORS allows every origin', cors('https://a.test'), cors('*'), 'lostProtections'],
  ['a body may be larger', site({ 'proxy-body-size': '1m' }), site({ 'proxy-body-size': '9m' }), ''],
  ['a path leads to the admin Service', site(), site({}, {}, '/ Prefix admin'), 'exposed'],
  ['a Service selects the admin Pods', site(), [site(), service('web', { selector: { app: 'admin' } })], 'exposed'],
  [
    'a Service leads to another open port',
    [site(), deployment('web', ports(8080, 9090))],
    [site(), deployment('web', ports(8080, 9090)), targeting(9090)],
    'exposed',
  ],
  ['an application moves to another port', site(), [site(), deployment('web', ports(9090)), targeting(9090)], ''],
  [
    'a second Service leads to the same Pods',
    site(),
    [site({}, {}, '/ Prefix new'), service('new', { selector: { app: 'web' } })],
    '',
  ],
  [
    'a rewrite leads to another path',
    site({ 'rewrite-target': '/public' }),
    site({ 'rewrite-target': '/' }),
    'exposed',
  ],
  [
    'a canary gets a share',
    site(),
    [site(), ingress('y', ['/ Prefix admin'], { canary: 'true', 'canary-weight': '1' })],
    'exposed',
  ],
  [
    'a guarded path falls to an open one',
    [site(), ingress('y', ['/admin Prefix web'], sso)],
    site(),
    'lostProtections',
  ],
  [
    'an open path undercuts a guarded one',
    site(sso),
    [site(sso), ingress('y', ['/admin Prefix web'])],
    'lostProtections',
  ],
  [
    'an Ingress is renamed',
    site({ 'upstream-vhost': 'a' }),
    ingress('y', ['/ Prefix web'], { 'upstream-vhost': 'a' }),
    '',
  ],
  ['a guarded Ingress moves to another controller', site(sso), classed('traefik', sso), 'lostProtections notCompared'],
  [
    'a second class of nginx loses its login',
    [site(), ingress('y', ['/ Prefix admin'], sso, { ingressClassName: 'nginx-b' })],
    [site(), ingress('y', ['/ Prefix admin'], {}, { ingressClassName: 'nginx-b' })],
    'lostProtections',
  ],
  [
    'an Ingress with a stand-in loses its ranges',
    site({ ...standIn, ...office }),
    site(standIn),
    'lostProtections notCompared',
  ],
  ['a rule that no sample reaches loses its login', unsampled(sso), unsampled(), 'notCompared'],
  [
    'a snippet changes',
    site({ 'server-snippet': 'add_header A a;' }),
    site({ 'server-snippet': 'add_header A b;' }),
    'notCompared',
  ],
  ['an annotation of an extension changes', site({ 'own-check': 'a' }), site({ 'own-check': 'b' }), 'notCompared'],
  [
    'forwarded addresses are believed',
    [site(office), controllerSettings({})],
    [site(office), controllerSettings({ 'use-forwarded-headers': 'true' })],
    'notCompared',
  ],
  [
    'a harmless key changes',
    [site(), controllerSettings({})],
    [site(), controllerSettings({ 'use-gzip': 'true' })],
    '',
  ],
  [
    'the headers of a ConfigMap change',
    ...['a', 'b'].map((value) => [
      controllerSettings({ 'proxy-set-headers': 'default/h' }),
      configMap('h', { 'X-User': value }),
    ]),
    'notCompared',
  ],
  [
    'a TCP port is published',
    configMap('tcp-services', {}),
    configMap('tcp-services', { 9000: 'default/admin:80' }),
    'notCompared',
  ],
  [
    "another controller's timeout changes",
    ...['1', '2'].map((value) => classed('haproxy', { 'haproxy.org/timeout-server': value })),
    '',
  ],
  [
    'its other annotations change',
    ...['a', 'b'].map((value) => classed('haproxy', { 'haproxy.org/route-acl': value })),
    'notCompared',
  ],
])('if %s', (_, before, after, sections) => {
  expect(failing(before, after)).toBe(sections)
})

describe('on a host with a rule for /', () => {
  const paths = (...more) => site({}, {}, '/ Prefix web', ...more)
  const rules = (match) => [
    gateway('edge'),
    route('x', [routeRuleTo('web'), routeRuleTo('admin', { path: { value: '/api' }, ...match })]),
  ]
  const listeners = [
    { name: 'http', protocol: 'HTTP', port: 80 },
    { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } },
  ]
  const on = (sectionName, rule = routeRuleTo('web'), name = 'x') => [
    gateway('edge', { listeners }),
    route(name, [rule], { parentRefs: [{ name: 'edge', sectionName }] }),
  ]
  const redirected = [
    ...on('https'),
    ...on('http', { filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] }, 'y'),
  ]
  const login = (target) =>
    object('gateway.envoyproxy.io/v1alpha1 SecurityPolicy', 'p', { targetRefs: [target], oidc: {} })
  const renamed = (target) => ['x', 'y'].map((name) => [...on('https', routeRuleTo('web'), name), login(target)])
  const behind = (annotations, settings = {}) =>
    ['Local', 'Cluster'].map((externalTrafficPolicy) => [
      site(annotations),
      controllerSettings(settings),
      controllerDeployment('ingress-nginx'),
      controllerService('ingress-nginx', { externalTrafficPolicy }),
    ])
  const nodePorts = (...numbers) =>
    numbers.map((nodePort) => [
      site(),
      service('web', { type: 'NodePort', ports: [{ port: 80, targetPort: 8080, nodePort }] }),
    ])
  const ofTraefik = (path) => [site(), ingress('y', [path], {}, { ingressClassName: 'traefik' })]

  it.each([
    ['the only rule to a Service is deleted', paths('/api Prefix admin'), paths(), 'exposed cut'],
    ['a redundant rule is deleted', paths('/api Prefix web'), paths(), ''],
    ['a rule that hides a path is deleted', paths('/metrics Prefix web 1'), paths(), 'exposed'],
    ['Exact becomes Prefix', paths('/api Exact admin'), paths('/api Prefix admin'), 'exposed'],
    ['a rule loses its method', rules({ method: 'GET' }), rules(), 'exposed'],
    ['a rule needs a header', rules(), rules({ headers: [{ name: 'a', value: 'b' }] }), 'exposed cut'],
    ['the rule of another class is deleted', ofTraefik('/api Prefix web'), site(), 'cut'],
    ['its twin in another class is deleted', ofTraefik('/ Prefix web'), site(), ''],
    ['HTTP gets 404', on(), on('https'), 'cut'],
    ['HTTP gets a redirect', on(), redirected, ''],
    ['the redirect to HTTPS is lost', redirected, on('https'), 'cut'],
    ['a redirect to another site is lost', site({ 'permanent-redirect': 'https://new.test/' }), [], 'cut'],
    [
      'HTTPS comes to lead elsewhere',
      on('http'),
      [...on('http'), ...on('https', routeRuleTo('admin'), 'y')],
      'exposed',
    ],
    ['HTTPS comes to lead to the same', on('http'), on(), ''],
    ['a route leaves its policy', ...renamed({ kind: 'HTTPRoute', name: 'x' }), 'lostProtections'],
    ["a renamed route keeps its Gateway's policy", ...renamed({ kind: 'Gateway', name: 'edge' }), ''],
    ["an allow list loses the client's address", ...behind(office), 'lostProtections'],
    ['the PROXY protocol keeps it', ...behind(office, { 'use-proxy-protocol': 'true' }), ''],
    ['nothing needs it', ...behind({}), ''],
    [
      'an internal host gets a wrong port',
      ...['80', '81'].map((port) =>
        site({ 'alb.ingress.kubernetes.io/scheme': 'internal' }, { ingressClassName: 'alb' }, `/ Prefix web ${port}`),
      ),
      'cut',
    ],
    ['a node port moves', ...nodePorts(30080, 30081), 'cut'],
    ['a node port is written down', ...nodePorts(undefined, 30081), ''],
  ])('if %s', (_, before, after, sections) => {
    expect(failing(before, after)).toBe(sections)
  })
})

describe('a NetworkPolicy', () => {
  const admitting = (rule, selected = 'job') => policy('p', selected, { ingress: [rule] })
  const outTo = (ipBlock) => policy('p', 'job', { policyTypes: ['Egress'], egress: [{ to: [{ ipBlock }] }] })
  const fromWeb = { from: [peer('web')] }
  const selecting = (podSelector) => admitting({ from: [{ podSelector }] })
  const but = (...values) => selecting({ matchExpressions: [{ key: 'app', operator: 'NotIn', values }] })
  const onPort = (port) => [admitting({ ...fromWeb, ports: [{ port }] }), deployment('job', ports(port))]
  const relabelled = (name) => [admitting({ from: [peer(name)] }), deployment('client', { labels: { app: name } })]

  it.each([
    ['admits everyone', admitting(fromWeb), admitting({}), 'lostProtections opened'],
    [
      'admits everyone to Pods that are not in the files',
      admitting(fromWeb, 'db'),
      admitting({}, 'db'),
      'lostProtections opened',
    ],
    [
      'admits every namespace',
      admitting(fromWeb),
      admitting({ from: [{ namespaceSelector: {} }] }),
      'lostProtections opened',
    ],
    ['admits its whole namespace', admitting(fromWeb), selecting({}), 'opened'],
    [
      'admits a Pod that is not in the files',
      admitting(fromWeb),
      admitting({ from: [peer('web'), peer('new')] }),
      'opened',
    ],
    ['admits every port', admitting({ ...fromWeb, ports: [{ port: 8080 }] }), admitting(fromWeb), 'opened'],
    ['drops a label', selecting({ matchLabels: { app: 'web', tier: 'a' } }), admitting(fromWeb), 'opened'],
    [
      'loses an excepted range',
      outTo({ cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] }),
      outTo({ cidr: '10.0.0.0/8' }),
      'lostProtections opened',
    ],
    ['loses an excepted label', but('a', 'b'), but('a'), 'lostProtections opened'],
    [
      'gets an exception',
      outTo({ cidr: '0.0.0.0/0' }),
      outTo({ cidr: '0.0.0.0/0', except: ['169.254.0.0/16'] }),
      'cut',
    ],
    ['admits a wider range', outTo({ cidr: '10.0.0.0/16' }), outTo({ cidr: '10.0.0.0/8' }), 'opened'],
    ['follows its Pods to another port', onPort(8080), onPort(9090), ''],
    ['follows a client to another label', relabelled('a'), relabelled('b'), ''],
  ])('that %s', (_, before, after, sections) => {
    expect(failing(before, after)).toBe(sections)
  })
})

describe('a witness', () => {
  const tuned = { ...sso, ...office, 'proxy-read-timeout': '5' }
  const sides = [site(tuned), site({ ...tuned, satisfy: 'any', 'proxy-read-timeout': '6' })]

  it('has the client, the request, both answers and the field that decides', () => {
    expect(compare(...sides).lostProtections.map(({ witness }) => witness)).toContainEqual({
      client: '10.0.0.1 without credentials',
      request: 'GET http://shop.test/',
      before: 'is refused by http://sso.test/',
      after: 'goes to default/web:80 as GET /',
      fields: ['Ingress default/x metadata.annotations["nginx.ingress.kubernetes.io/satisfy"]'],
      command: 'kubewire explain http://shop.test/ --from 10.0.0.1 --credentials none',
    })
  })

  it.each([
    ['a request', site(office), site()],
    ['a port', [], service('web', { type: 'NodePort' })],
    ['a connection', policy('p', 'web'), policy('p', 'web', { ingress: [{ from: [peer('job')] }] })],
    [
      'an address',
      policy('p', 'job', { policyTypes: ['Egress'] }),
      policy('p', 'job', { policyTypes: ['Egress'], egress: [{ to: [{ ipBlock: { cidr: '198.51.100.0/24' } }] }] }),
    ],
  ])('of %s has a command that explain answers differently', async (_, before, after) => {
    const { exposed, lostProtections, opened } = compare(before, after)
    const { witness } = [...exposed, ...lostProtections, ...opened].at(-1)
    const [, , target, , from] = witness.command.split(' ')
    const verdictOn = async (side) => (await explain([...base, side].flat(), { to: target, from })).verdict
    expect(witness.fields).not.toEqual([])
    expect([await verdictOn(before), await verdictOn(after)]).toEqual(['fails', expect.not.stringMatching('fails')])
  })

  it('shows no value of a Secret', () => {
    const [before, after] = ['ann:one', 'ann:two'].map((auth) => [site(password), secret('users', { auth })])
    const text = printDiff(compare(before, after), 'json')
    expect(text).toContain('Secret default/users data.auth')
    expect(text).not.toMatch(new RegExp(`ann:|${btoa('ann:two')}`))
  })
})

it('a port of the controller that the ConfigMap of streams opens is exposed', () => {
  const [before, after] = [{}, { 9000: 'default/admin:80' }].map((data) => [...base, configMap('streams', data)])
  expect(diff(before, after, { ingress: { tcpServices: 'default/streams' } }).exposed).toMatchObject([
    { question: 'port 9000/TCP' },
  ])
})

it("an open class does not hide another's loss for the same host", () => {
  const other = ingress('y', ['/ Prefix web'], {}, { ingressClassName: 'traefik' })
  expect(failing([site(sso), other], [site(), other])).toBe('lostProtections')
})

it('a change of a custom resource names the pattern that would allow it', () => {
  const [before, after] = [1, 2].map((size) => object('x.test/v1 A', 'a', { pools: [{ size }] }))
  expect(compare(before, after).uncomparedValues).toEqual(['spec.pools[*].size'])
})
