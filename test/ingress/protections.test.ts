// Sends each source of protection through each user of `readProtections`. The path /admin gains the protection, and
// lies under an open path of another object, to which its requests must never fall through.

import { diff, explain, readManifests } from '@kubewire/analysis'
import { createExtension } from '@kubewire/nginx-gen'
import { reauthorizeSession } from '@kubewire/nginx-gen/internal'
import { describe, expect, it } from 'vitest'
import { controllerOptions, startController } from './lab/in-memory-controller.ts'
import { configMap, gateway, gatewayApi, ingress, route, service } from './lab/objects.ts'

const staffExtension = (invalid) =>
  createExtension(({ at, directive, values }) => {
    const common = { group: 'other', scope: 'location', risk: 'Low', value: values.flag, invalid, tier: 3 }
    const staffOnly = {
      ...common,
      names: ['staff-only'],
      protective: true,
      summary: 'denies everyone',
      fallback: 'open',
    }
    const staffNote = { ...staffOnly, names: ['staff-note'], protective: false }
    const staff = {
      name: 'staff',
      annotations: [staffOnly, staffNote],
      resolve: (read) => {
        read(staffNote)
        return read(staffOnly)
      },
      render: (isOn) => (isOn ? [at('access', directive('deny', 'all'))] : []),
    }
    return { families: [staff] }
  })
const extension = staffExtension('deny')

const host = 'shop.example.org'
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }
const rejected = { 'from-to-www-redirect': 'maybe' }
const quarantined = { 'proxy-next-upstream-timeout': '13' }
const testConfig = (text) => (/proxy_next_upstream_timeout 13/.test(text) ? { message: 'rejected' } : undefined)

const snippetSessions = 'The controller does not evaluate snippets for a session.'
const inherited = 'The last good version inherits the protection too.'
const invalidFilter =
  'A route is never rejected or quarantined as a whole: a filter that cannot be applied answers 500.'

/** A string in the column of a user says why that user does not apply. */
const sources = [
  { name: 'an allow list', annotations: { 'allowlist-source-range': '10.0.0.0/8', 'ssl-ciphers': 'HIGH' } },
  { name: 'basic authentication', annotations: basic },
  { name: 'auth-url', annotations: { 'auth-url': 'http://sso.example.org/check' } },
  { name: 'deny in a snippet', annotations: { 'configuration-snippet': 'deny all;' }, session: snippetSessions },
  {
    name: 'return 403 in a snippet',
    annotations: { 'configuration-snippet': 'if ($http_x_staff = "") { return 403; }' },
    session: snippetSessions,
  },
  ...[
    { 'whitelist-source-range': '10.0.0.0/8' },
    { 'denylist-source-range': '192.0.2.0/24' },
    { 'global-auth-url': 'http://sso.example.org/check' },
  ].map((settings) => ({
    name: `${Object.keys(settings)} in the ConfigMap`,
    settings,
    ...('denylist-source-range' in settings && { rejection: 'The Ingress that gets its requests inherits the list.' }),
    quarantine: inherited,
    rejectedUpdate: inherited,
    reload: 'One change of the ConfigMap must not close every host.',
  })),
  {
    name: 'an ExternalAuth filter',
    filter: {
      type: 'ExternalAuth',
      externalAuth: { protocol: 'HTTP', backendRef: { name: 'sso', port: 80 }, http: {} },
    },
    reload: 'The filter takes effect without a reload.',
    rejection: invalidFilter,
    rejectedUpdate: invalidFilter,
    quarantine: invalidFilter,
  },
  {
    name: 'an ExtensionRef filter',
    filter: { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'login' } },
    rejection: invalidFilter,
    rejectedUpdate: invalidFilter,
    quarantine: invalidFilter,
  },
  {
    name: "an extension's annotation",
    annotations: { 'staff-only': 'true' },
    extension,
    session: 'The controller cannot evaluate the directives of an extension.',
    explain: 'The offline tools load no extension.',
    diff: 'The offline tools load no extension.',
  },
]

/** Builds the cluster with the protection of `source`, or without any for `unprotected(source)`. */
function objectsOf({ annotations, settings, filter, isRoute = filter !== undefined }, moreAnnotations = {}) {
  const backendRefs = [{ name: 'web', port: 80 }]
  const adminRule = { matches: [{ path: { value: '/admin' } }], filters: filter ? [filter] : [], backendRefs }
  const controllerName = controllerOptions.gateway.controllerName
  const paths = isRoute
    ? [
        { apiVersion: gatewayApi, kind: 'GatewayClass', metadata: { name: 'kubewire' }, spec: { controllerName } },
        gateway('shop', 'edge'),
        route('shop', 'admin', {
          parentRefs: [{ name: 'edge' }],
          hostnames: [host],
          rules: [{ backendRefs }, adminRule],
        }),
      ]
    : [
        ingress('shop', 'web', {}, { host }),
        ingress('shop', 'admin', { ...annotations, ...moreAnnotations }, { host, paths: ['/admin'] }),
      ]
  return [
    configMap('shop', 'settings', {
      'allow-snippet-annotations': 'true',
      'annotations-risk-level': 'Critical',
      ...settings,
    }),
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'shop', name: 'users' },
      data: { auth: btoa('ann:{PLAIN}secret') },
    },
    configMap('shop', 'login', basic),
    ...service('shop', 'web', ['10.20.3.4']),
    ...service('shop', 'sso', ['10.20.3.9']),
    ...paths,
  ]
}

const unprotected = ({ filter, extension }) => ({ isRoute: filter !== undefined, extension })

const start = (source, moreAnnotations = {}) =>
  startController(objectsOf(source, moreAnnotations), { extension: source.extension, testConfig })
const servedVersion = ({ pipeline }) => pipeline.outputs.ingressesToTranslate.get('shop/admin')?.version

async function versionAfterUpdate(source, objects) {
  const controller = await start(source)
  await controller.replace(objects)
  expect(servedVersion(controller)).toMatch(/^(?:closed|last-good)$/)
  return servedVersion(controller)
}

const offlineOptions = { ingress: controllerOptions }
const manifestsOf = (source) =>
  readManifests(
    objectsOf(source)
      .map((object) => JSON.stringify(object))
      .join('\n'),
  )

/** Each user reports whether it keeps an anonymous client at 192.0.2.1 away from /admin. */
const users = {
  async rejection(source) {
    return servedVersion(await start(source, rejected)) === 'closed'
  },
  async quarantine(source) {
    return (await versionAfterUpdate(unprotected(source), objectsOf(source, quarantined))) === 'closed'
  },
  async rejectedUpdate(source) {
    return (await versionAfterUpdate(unprotected(source), objectsOf(source, rejected))) === 'closed'
  },
  async reload(source) {
    const controller = await start(unprotected(source))
    controller.isDiskFull = true
    await controller.replace(objectsOf(source))
    return controller.reports.some(
      ({ kind, object, isDenied }) => kind === 'access-pending' && object.name === 'admin' && isDenied,
    )
  },
  async session(source) {
    const isRoute = source.isRoute ?? source.filter !== undefined
    const session = {
      protocol: 'http',
      port: 80,
      clientAddress: '192.0.2.1',
      host,
      method: 'GET',
      uri: '/admin',
      args: '',
      rulePath: '/admin',
      headers: new Map(),
      owner: { kind: isRoute ? 'route' : 'Ingress', namespace: 'shop', name: 'admin' },
      services: [{ kind: 'Service', namespace: 'shop', name: 'web' }],
      backend: isRoute ? 'shop_web_80' : 'shop-web-80',
      authMethods: [],
      appliedAccessChecks: [],
      hasVerifiedCertificate: false,
    }
    const rules = (await start(source)).pipeline.sessionRules()
    return reauthorizeSession(session, rules).refusal !== undefined
  },
  async explain(source) {
    const question = { to: `http://${host}/admin`, from: '192.0.2.1', credentials: ['none'] }
    return (await explain(manifestsOf(source), question, offlineOptions)).verdict === 'fails'
  },
  diff(source) {
    return diff(manifestsOf(source), manifestsOf(unprotected(source)), offlineOptions).lostProtections.length > 0
  },
}

describe.each(Object.entries(users))('%s', (user, keepsClientOut) => {
  it.each(sources.filter((source) => source[user] === undefined))('recognizes $name', async (source) => {
    expect(await keepsClientOut(source)).toBe(true)
  })

  it.each([
    { name: 'a snippet that sets a header', annotations: { 'configuration-snippet': 'add_header X-A b;' } },
    { name: "an extension's annotation that is not protective", annotations: { 'staff-note': 'true' }, extension },
  ])('does not take $name for a protection', async (source) => {
    expect(await keepsClientOut(source)).toBe(false)
  })
})

describe("the value of an extension's protective annotation", () => {
  const withValue = (text) => ({ annotations: { 'staff-only': text, 'proxy-next-upstream-timeout': '61' }, extension })

  it.each(['false', 'maybe'])('does not matter for a rejected Ingress: %s', async (text) => {
    expect(await users.rejection(withValue(text))).toBe(true)
  })

  it.each([
    ['false', false],
    ['maybe', true],
  ])('decides whether a failing reload closes the path: %s', async (text, isClosed) => {
    expect(await users.reload(withValue(text))).toBe(isClosed)
  })
})

describe('a rejected update', () => {
  const allowlist = { 'allowlist-source-range': '10.0.0.0/8' }
  const sourceWith = (annotations) => ({ annotations, extension: staffExtension('refuse') })

  it.each([
    [{}, { 'staff-only': 'maybe' }, 'closed'],
    [{}, { ...basic, 'auth-type': 'maybe' }, 'closed'],
    [{}, { 'auth-tls-secret': 'no name' }, 'closed'],
    [{ 'auth-tls-secret': 'shop/users' }, { 'auth-tls-secret': 'no name' }, 'last-good'],
    [{ 'staff-only': 'true' }, { 'staff-only': 'maybe' }, 'last-good'],
    [{ 'staff-only': 'false' }, { 'staff-only': 'false', ...rejected }, 'last-good'],
    [{ 'auth-url': '' }, { 'auth-url': '', ...rejected }, 'last-good'],
    [basic, { ...basic, 'auth-type': 'maybe' }, 'last-good'],
    [{}, { 'allowlist-source-range': '0.0.0.0/0', ...rejected }, 'last-good'],
    [allowlist, { 'allowlist-source-range': '10.1.0.0/16', ...rejected }, 'last-good'],
    [allowlist, { ...allowlist, ...basic, satisfy: 'any', ...rejected }, 'last-good'],
  ])('from %o to %o is served as %s', async (before, after, version) => {
    expect(await versionAfterUpdate(sourceWith(before), objectsOf(sourceWith(after)))).toBe(version)
  })

  it.each([
    [allowlist, 'closed'],
    [{}, 'last-good'],
  ])('with a forbidden path and %o is served as %s', async (annotations, version) => {
    const update = ingress('shop', 'admin', annotations, { host, paths: ['/admin', '/etc/passwd'] })
    const others = objectsOf({}).filter(({ metadata }) => metadata.name !== 'admin')
    expect(await versionAfterUpdate({}, [...others, update])).toBe(version)
  })
})

it.each([
  [{ 'staff-only': 'maybe' }, true],
  [{ 'staff-only': 'false' }, false],
  [{ 'staff-note': 'maybe' }, false],
  [{ satisfy: 'maybe' }, false],
])("with invalid: 'ignore', %o denies the path: %s", async (annotations, isDenied) => {
  const { pipeline } = await start({ annotations, extension: staffExtension('ignore') })
  const locations = pipeline.model().servers.flatMap((server) => server.locations)
  expect(locations.find(({ route }) => route.path === '/admin').denied !== undefined).toBe(isDenied)
})

it.each([
  ['configuration-snippet', 'satisfy any;', 'reaches'],
  ['server-snippet', 'satisfy any;', 'reaches'],
  ['configuration-snippet', 'satisfy all;', 'fails'],
])('explains a password without a session under the %s "%s" as %s', async (name, text, verdict) => {
  const source = { annotations: { ...basic, 'auth-url': 'http://sso.example.org/check', [name]: text } }
  const question = { to: `http://${host}/admin`, credentials: ['password'] }
  expect((await explain(manifestsOf(source), question, offlineOptions)).verdict).toBe(verdict)
})
