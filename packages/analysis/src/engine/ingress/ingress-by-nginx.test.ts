import { describe, expect, it } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  configMap,
  deployment,
  gateway,
  ingress,
  object,
  policy,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'
import { explain } from '../../index.ts'

const apps = [...app('a'), ...app('b')]
const question = { to: 'http://shop.test/', isComplete: true }
const site = (annotations = {}, backend = 'a', more = {}) => ingress('x', [`/ Prefix ${backend}`], annotations, more)
const annotation = (name) => `Ingress x metadata.annotations["nginx.ingress.kubernetes.io/${name}"]`

describe('a canary', () => {
  const canary = (more, backend = 'b') => ingress('y', [`/ Prefix ${backend}`], { canary: 'true', ...more })
  const weighing = (weight, backend) => canary({ 'canary-weight': weight }, backend)
  const byHeader = canary({ 'canary-by-header': 'x-new' })

  itAnswers([...apps, site()], question, [
    ['gets its share', [weighing('30')], {}, 'reaches a b', { shows: /Service a \(70%\) and Service b \(30%\)\n/ }],
    ['gets everything', [weighing('100')], {}, 'reaches b'],
    ['gets nothing without its header', [byHeader], {}, 'reaches a'],
    ['gets a request with its header', [byHeader], { headers: ['x-new: always'] }, 'reaches b'],
    [
      'fails partly if only it is denied',
      [weighing('30'), policy('deny', 'b')],
      {},
      'partly at ingress: NetworkPolicy deny spec.ingress',
      { says: /1 of 2 backends/ },
    ],
    ['needs no endpoint of the main backend', [service('idle'), site({}, 'idle'), weighing('100')], {}, 'reaches b'],
    [
      'does not stand in for a main backend without endpoints',
      [service('idle'), site({}, 'idle'), byHeader],
      {},
      'fails at backend: Service idle spec.selector',
    ],
  ])
})

describe('another Ingress with the path', () => {
  const other = (pathType, annotations = {}, more = {}) => ingress('w', [`/ ${pathType} b`], annotations, more)
  const dated = (one, year) => ({ ...one, metadata: { ...one.metadata, creationTimestamp: `${year}-01-01T00:00:00Z` } })
  const [named, unnamed] = [{ says: /older of Ingress \S*w/ }, { notes: /^public DNS.*$/ }]

  itAnswers(apps, question, [
    ['is named, since it may be older', [site(), other('Prefix')], {}, 'unknown at route', named],
    ['is named with another type of prefix', [site(), other('ImplementationSpecific')], {}, 'unknown at route', named],
    ['is not named if it has the same backend', [site(), ingress('w', ['/ Prefix a'])], {}, 'reaches a', unnamed],
    [
      'is not named if the ages are known',
      [dated(site(), 2020), dated(other('Prefix'), 2021)],
      {},
      'reaches a',
      unnamed,
    ],
    [
      'decides nothing if it fails',
      [site(), other('Prefix'), policy('p', 'b')],
      {},
      'unknown at ingress: NetworkPolicy p spec.ingress',
      { says: /older/ },
    ],
    [
      'nor if it lies between two that work',
      [site(), other('Prefix'), ingress('v', ['/ Prefix a']), policy('p', 'b')],
      {},
      'unknown at ingress: NetworkPolicy p spec.ingress',
    ],
    [
      'and nor does another route',
      [gateway('edge'), route('v', [routeRuleTo('a')]), route('w', [routeRuleTo('b')]), policy('p', 'b')],
      {},
      'unknown at ingress: NetworkPolicy p spec.ingress',
    ],
    ['is not named if it is a canary', [site(), other('Prefix', { canary: 'true' })], {}, 'reaches a', unnamed],
    [
      'is not named if its host is a wildcard',
      [site(), other('Prefix', {}, { host: '*.test' })],
      {},
      'reaches a',
      unnamed,
    ],
    ['is not named if only one path is exact', [site(), other('Exact')], {}, 'reaches b', unnamed],
  ])
})

describe('a backend', () => {
  const two = service('a', {
    ports: [
      { name: 'admin', port: 8080, targetPort: 9090 },
      { name: 'http', port: 80, targetPort: 8080 },
      { name: 'alt', port: 81, targetPort: 8081 },
    ],
  })
  const at = (port) => ({ backends: [`Deployment a:${port}`] })
  const undeclared = 'unknown at backend: Service a spec.ports'

  itAnswers(apps, question, [
    [
      'is shown with the directives that lead to it',
      [site()],
      {},
      'reaches a',
      {
        path: 'route Ingress x > service Service a > ingress > backend Deployment a',
        shows: /leads to Service a\n[\s\S]*location/,
        notes: /^public DNS.*$/,
      },
    ],
    [
      'is shown with the rewritten path',
      [site({ 'rewrite-target': '/new' })],
      {},
      'reaches a',
      { shows: /leads to Service a, as \/new\n/ },
    ],
    [
      'is shown by its name if it does not exist',
      [site({}, 'gone')],
      {},
      'fails at service: Ingress x spec.rules[0].http.paths[0].backend.service',
      { shows: /leads to Service gone\n/ },
    ],
    ['is found by an alias', [site({ 'server-alias': 'x.test, y.test' })], 'http://y.test/', 'reaches a'],
    ["is found whatever port the controller's Service has", [site()], 'http://shop.test:8000/', 'reaches a'],
    ["may be named by its port's name", [two, site({}, 'a http')], {}, 'reaches a', at(8080)],
    ['may be named by its targetPort', [two, site({}, 'a 8081')], {}, `${undeclared}[2].targetPort`, at(8081)],
    [
      'is named by its port before a targetPort',
      [two, site({}, 'a 8080')],
      {},
      `${undeclared}[0].targetPort`,
      at(9090),
    ],
    [
      'whose selector matches nothing fails despite a default-backend',
      [service('idle'), site({ 'default-backend': 'b' }, 'idle')],
      {},
      'fails at backend: Service idle spec.selector',
    ],
    [
      'without endpoints gives way to the default-backend annotation',
      [service('idle'), deployment('idle', { spec: { replicas: 0 } }), site({ 'default-backend': 'b' }, 'idle')],
      {},
      'reaches b',
      { notes: /Ingress default\/x.*default-backend/ },
    ],
    [
      'is blamed on the Ingress that serves the path',
      [ingress('a', ['/a Prefix gone']), ingress('x', ['/b Prefix gone'], { 'server-alias': 'y.test' })],
      'http://shop.test/b',
      'fails at service: Ingress x spec.rules[0].http.paths[0].backend.service',
    ],
  ])
})

describe('a redirect', () => {
  itAnswers(apps, question, [
    [
      'to another host ends the path',
      [ingress('a', ['/a Prefix a']), site({ 'permanent-redirect': 'https://other.test/' })],
      {},
      'reaches',
      { path: 'route Ingress x', says: /301 to https:\/\/other\.test\// },
    ],
    ['to itself fails', [site({ 'temporal-redirect': 'http://shop.test/' })], {}, 'fails at route: Ingress x'],
    [
      'to the host without a path fails too',
      [site({ 'temporal-redirect': 'http://shop.test' })],
      {},
      'fails at route: Ingress x',
      { path: 'route Ingress x > route Ingress x' },
    ],
    ['to HTTPS is followed', [site({ 'force-ssl-redirect': 'true' })], {}, 'reaches a'],
    ['to the app-root is followed', [site({ 'app-root': '/home' })], {}, 'reaches a'],
  ])
})

describe('an Ingress that the controller rejects', () => {
  const snippet = site({ 'configuration-snippet': 'add_header X-A b;' })
  const cause = `at route: ${annotation('configuration-snippet')}`
  const incomplete = { isComplete: false }

  itAnswers(apps, question, [
    ['for a snippet', [snippet], {}, `fails ${cause}`, { says: /Ingress default\/x\n.*risk/ }],
    [
      'for a snippet, beside another Ingress of the host',
      [snippet, ingress('a', ['/a Prefix a'])],
      {},
      `fails ${cause}`,
    ],
    [
      'for a snippet that settings in other files may allow',
      [snippet],
      incomplete,
      `unknown ${cause}`,
      { fix: /ConfigMap/ },
    ],
    [
      'for a snippet that the settings in the files do not allow',
      [snippet, configMap('edge/ingress-nginx-controller', {})],
      incomplete,
      `fails ${cause}`,
    ],
    [
      'for a value, whatever the settings',
      [site({ 'auth-url': 'http://a b;' })],
      incomplete,
      `fails at route: ${annotation('auth-url')}`,
    ],
    [
      'is not the cause for another host',
      [snippet, ingress('y', ['/a Prefix a'], {}, { host: 'y.test' })],
      'http://y.test/',
      'fails at route: Ingress y spec.rules',
    ],
  ])
})

describe('a TLS Secret that does not exist', () => {
  const secure = site({}, 'a', {
    tls: [
      { secretName: 'any' },
      { hosts: ['other.test'], secretName: 'other' },
      { hosts: ['a.test', 'shop.test'], secretName: 'tls' },
    ],
  })
  const silent = { notes: /^(?![\s\S]*Secret)/ }

  itAnswers([...apps, secure], { ...question, to: 'https://shop.test/' }, [
    ['is noted', [], {}, 'reaches a', { notes: /Secret default\/tls does not exist/ }],
    ['is not noted once it exists', [object('v1 Secret', 'tls')], {}, 'reaches a', silent],
    ['nor if other files may have it', [], { isComplete: false }, 'reaches a', silent],
    [
      'nor for plain HTTP',
      [site({ 'ssl-redirect': 'false' }, 'a', secure.spec)],
      'http://shop.test/',
      'reaches a',
      silent,
    ],
    ['nor if the Ingress names none', [site()], {}, 'reaches a', silent],
  ])
})

it('says what lint knows about this Ingress, and not about others', async () => {
  const secure = service('secure', { selector: { app: 'a' }, ports: [{ port: 443, targetPort: 8080 }] })
  const objects = [
    ...apps,
    secure,
    site({}, 'secure 443'),
    ingress('y', ['/ Prefix secure 443'], {}, { host: 'y.test' }),
  ]
  expect((await explain(objects, question)).notes.filter((note) => note.startsWith('lint'))).toEqual([
    expect.stringMatching(/https-port-as-http: Ingress default\/x/),
  ])
})

describe('the paths listed for a 404', () => {
  const named = ingress('x', ['/tea Prefix a'])
  const other = ingress('y', ['/cups Prefix b'])
  const hostless = { ...other, spec: { ...other.spec, rules: other.spec.rules.map(({ http }) => ({ http })) } }

  itAnswers([...apps, named], { ...question, to: 'http://shop.test/mugs' }, [
    [
      'include those of another Ingress of the host',
      [other],
      {},
      'fails at route: Ingress x spec.rules',
      { shows: /\/cups/ },
    ],
    [
      'exclude those of rules without a host',
      [hostless],
      {},
      'fails at route: Ingress x spec.rules',
      { shows: /there is \/tea \(Prefix\)\n/ },
    ],
  ])
})
