import { expect, it } from 'vitest'
import { controllerSettings, secret, summarizeChanges } from '../../fixtures/changes.ts'
import { inferMainController } from '../../fixtures/main-controller.ts'
import { configMap, endpointSlice, ingress, service } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { toInput } from '../../input/to-input.ts'
import { diffEffects } from '../report/effect.ts'
import { settingEffects } from './setting-effects.ts'

const base = [
  ...['tea', 'next'].flatMap((name) => [service(name), endpointSlice(name, ['10.0.0.1'])]),
  secret('tls', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
]
const front = (annotations, more, path = '/ Prefix') =>
  ingress('front', [`${path} tea`], annotations, { host: 'tea.example', ...more })
const canary = (annotations) => [
  front(),
  ingress('next', ['/ Prefix next'], { canary: 'true', ...annotations }, { host: 'tea.example' }),
]
const tls = { tls: [{ hosts: ['tea.example', 'www.tea.example'], secretName: 'tls' }] }

function effectsOf(objects, options) {
  const { snapshot, translation } = inferMainController(toInput([...base, objects].flat()), options)
  return settingEffects(snapshot, translation.value)
}
const changes = (before, after, options) => diffEffects(effectsOf(before, options), effectsOf(after, options))

it.each([
  [
    'a timeout',
    front({ 'proxy-read-timeout': '90', 'proxy-send-timeout': '5' }),
    front({ 'proxy-read-timeout': '120', 'proxy-send-timeout': '5' }),
    {
      question: '/: proxy.readTimeout',
      before: '90',
      after: '120',
      because: ['Ingress default/front proxy-read-timeout'],
    },
  ],
  [
    'an external authentication, in one line',
    front({ 'auth-url': 'https://login.example.org/' }),
    front(),
    {
      question: '/: external-auth',
      before: expect.stringContaining('url https://login.example.org/, '),
      because: ['Ingress default/front auth-url'],
    },
  ],
  [
    'a limit that was not there',
    front(),
    front({ 'limit-rps': '5' }),
    {
      question: '/: rate-limit.perSecond',
      before: '0 (the default)',
      after: '5',
      because: ['Ingress default/front limit-rps'],
    },
  ],
  [
    'the weight of a canary',
    canary({ 'canary-weight': '10' }),
    canary({ 'canary-weight': '30' }),
    {
      question: '/: canary.weight',
      before: '10',
      after: '30',
      because: ['Ingress default/next canary, canary-weight'],
    },
  ],
  [
    'an alias',
    front(),
    front({ 'server-alias': 'b.test' }),
    { question: 'every path: aliases', before: 'none (the default)', after: 'b.test' },
  ],
  [
    'regex matching',
    front(),
    front({ 'use-regex': 'true' }),
    { question: 'every path: usesRegex', before: 'false (the default)', after: 'true' },
  ],
  [
    'a path that is denied',
    front(),
    front({ 'auth-type': 'basic', 'auth-secret': 'absent' }),
    { question: '/: every request', after: expect.stringMatching(/^503: .*absent/) },
  ],
  [
    'a certificate',
    front(),
    front({}, tls),
    { question: 'certificate', after: expect.stringMatching(/^for tea\.example.* \(\w{8}\)$/) },
  ],
])('a host tells %s', (_, before, after, change) => {
  expect(changes(before, after)).toContainEqual({ subject: 'host tea.example', ...change })
})

it('an Exact path is told apart from the prefix', () => {
  const sides = ['1', '2'].map((value) => front({ 'proxy-read-timeout': value }, {}, '/a Exact'))
  expect(changes(...sides)).toMatchObject([{ question: '/, = /a: proxy.readTimeout' }])
})

it('a new canary names its backend, and no Ingress that only looks like it', () => {
  const annotations = { canary: 'true', 'canary-weight': '10' }
  const others = [
    ingress('far/next', ['/ Prefix next'], annotations, { host: 'far.test' }),
    ingress('other', ['/ Prefix other'], annotations, { host: 'other.test' }),
    ingress('empty', [], {}, { rules: [{ host: 'empty.test' }] }),
  ]
  const rules = [
    { host: 'x.test' },
    ...ingress('x', ['/ Prefix next', '/b Prefix b'], {}, { host: 'tea.example' }).spec.rules,
  ]
  const found = changes([front(), ...others], [front(), ...others, ingress('next', [], annotations, { rules })])
  expect(summarizeChanges(found)).toContain('host tea.example | /: canary.backend | – → default-next-80')
  expect(found.find(({ question }) => question.endsWith('weight')).because).toEqual([
    'Ingress default/next canary, canary-weight',
  ])
})

it('names the annotations of a canary that has only a defaultBackend as the cause of its new weight', () => {
  const catchAll = (name, annotations) =>
    ingress(name, [], annotations, { rules: [], defaultBackend: { service: { name, port: { number: 80 } } } })
  const weighted = (weight) => [catchAll('tea'), catchAll('next', { canary: 'true', 'canary-weight': weight })]
  expect(changes(weighted('10'), weighted('30'))).toMatchObject([
    { question: '/: canary.weight', because: ['Ingress default/next canary, canary-weight'] },
  ])
})

it('the name of an Ingress is no setting', () => {
  const named = (name) => ingress(name, ['/ Prefix tea'], { 'limit-rps': '5', 'mirror-target': 'http://copy.test/' })
  expect(changes(named('a'), named('b')).filter(({ question }) => question.endsWith('.id'))).toEqual([])
})

it.each([
  [{}, /^redirects to tea\.example$/],
  [tls, /^redirects to tea\.example, certificate \w{8}$/],
])('a redirect from www is told for its own host (%#)', (more, answer) => {
  expect(changes(front({}, more), front({ 'from-to-www-redirect': 'true' }, more))).toContainEqual({
    subject: 'host www.tea.example',
    question: 'any path',
    after: expect.stringMatching(answer),
  })
})

it('a key of the ConfigMap that every location follows is one difference', () => {
  expect(changes(front(), [front(), controllerSettings({ 'proxy-read-timeout': '90' })])).toEqual([
    {
      subject: 'every host',
      question: 'proxy-read-timeout',
      before: '60 (the default)',
      after: '90',
      because: ['ConfigMap ingress-nginx/ingress-nginx-controller'],
    },
  ])
})

it('headers of another ConfigMap are told by their values', () => {
  const adding = (value) => [
    controllerSettings({ 'add-headers': 'default/headers' }),
    configMap('headers', { 'X-A': value }),
  ]
  expect(summarizeChanges(changes(adding('1'), adding('2')))).toEqual([
    'every host | responseHeaders | [["X-A","1"]] → [["X-A","2"]]',
  ])
})

it.each([
  [{ sslPassthrough: true }, /^every host \| controller\.sslPassthrough \| false → true$/],
  [{ defaultCertificate: 'default/tls' }, /^every host \| default certificate \| – → \w+/],
])('the flag %j is told', (options, line) => {
  expect(summarizeChanges(diffEffects(effectsOf([]), effectsOf([], options)))).toContainEqual(
    expect.stringMatching(line),
  )
})

it('a TCP service is told with its Service and endpoints', () => {
  expect(
    summarizeChanges(changes([], configMap('tcp', { 9000: 'default/tea:80' }), { tcpServices: 'default/tcp' })),
  ).toEqual([expect.stringMatching(/^port 9000\/TCP \| goes to \| – → tea: servicePort 80, .*10\.0\.0\.1/)])
})
