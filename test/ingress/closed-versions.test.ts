// Single cases of a rejected update: those that rejected-updates.test.ts does not generate, and the messages.

import { simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import { describe, expect, it, vi } from 'vitest'
import { startController } from './lab/in-memory-controller.ts'
import { configMap, ingress, times } from './lab/objects.ts'
import { teamObjects, testConfig } from './lab/rejected-updates/cases.ts'
import { snippetsAllowed } from './sites.ts'

const fixed = await teamObjects()
const host = 'a.example.org'
const typo = { 'limit-rps': '10/s' }
const allowlist = { 'allowlist-source-range': '10.0.0.0/8' }
const clientCa = { 'auth-tls-secret': 'shop/tls' }
const admin = (annotations, more) => ingress('shop', 'admin', annotations, { host, paths: ['/admin'], ...more })
const neighbour = ingress('news', 'site', {}, { host })

/** Serves the first version, and then applies the others. */
async function afterUpdates([first, ...updates], { settings = snippetsAllowed, others = [neighbour], options } = {}) {
  const objects = (version) => [...fixed, configMap('shop', 'settings', settings), ...others, version]
  const controller = await startController(objects(first), { testConfig, options })
  for (const update of updates) await controller.replace(objects(update))
  const { pipeline, reports } = controller
  const statusOf = (path, name = host, scheme = 'http') =>
    simulateIngressesOnly(pipeline.model(), { host: name, path, scheme }).decision.status ?? 200
  const answerOf = (path, name = host) => {
    const { status, receivingBackends } = simulateIngressesOnly(pipeline.model(), { host: name, path }).decision
    return status ?? receivingBackends[0].backend.service.namespace
  }
  return {
    ...pipeline.outputs.ingressesToTranslate.get('shop/admin'),
    answerOf,
    statusOf,
    reports,
    model: pipeline.model(),
  }
}

describe('a snippet that rejects its own update', () => {
  const metrics = 'location /admin/metrics { deny all; }'

  it.each([
    ['', 'allow 10.0.0.0/8;\ndeny all', 'closed'],
    ['', 'etag maybe\ndeny all;', 'closed'],
    ['', 'etag maybe deny 192.0.2.1;', 'closed'],
    ['', 'add_header X-A "b;\nauth_basic staff', 'closed'],
    ['', 'auth_request /check', 'closed'],
    ['', 'if ($arg_a) return 401', 'closed'],
    ['', 'include /etc/office.conf;\nreturn "403";', 'closed'],
    ['', 'location /a { expires 1h;\ndeny all;', 'closed'],
    [metrics, `${metrics}\ndeny all`, 'closed'],
    ['', 'add_header X-Frame-Options deny', 'last-good'],
    ['', 'add_header X-Frame-Options\n  deny', 'last-good'],
    ['', 'add_header X-Auth auth_basic', 'last-good'],
    ['', 'add_header X-A "we\n  deny all"; etag maybe;', 'last-good'],
    ['add_header X-Frame-Options\n  deny;', 'deny all', 'closed'],
    ['add_header X-A "we\n  deny all";', 'deny all', 'closed'],
    ['add_header X-Auth auth_basic always;', 'deny all', 'closed'],
    ['auth_basic\n\n  off;', 'deny all', 'closed'],
    ['', 'etag maybe\nauth_basic staff;', 'closed'],
    ['', 'expires 1h;\ndeny office', 'closed'],
    ['', '# deny all;\nexpires 1h', 'last-good'],
    ['', 'add_header X-A "deny all"', 'last-good'],
    ['', 'auth_basic off; auth_request_set $a b; return 404', 'last-good'],
    ['deny 192.0.2.1;', 'deny all', 'last-good'],
    [metrics, metrics.slice(0, -1), 'last-good'],
    [`${metrics}\ndeny all;`, `${metrics.slice(0, -1)}\ndeny all;`, 'last-good'],
  ])('from %j to %j is served as %s', async (before, after, version) => {
    for (const name of ['configuration-snippet', 'server-snippet'])
      expect((await afterUpdates([before, after].map((text) => admin({ [name]: text })))).version, name).toBe(version)
  })

  it.each([
    [{}, 200],
    [{ 'allow-snippet-annotations': 'true' }, 200],
    [snippetsAllowed, 503],
  ])('with `deny all` for the server and the settings %j, gives other paths %i', async (settings, status) => {
    const { statusOf } = await afterUpdates([admin({}), admin({ 'server-snippet': 'deny all' })], { settings })
    expect([statusOf('/admin'), statusOf('/')]).toEqual([503, status])
  })
})

describe('the closed version of an update', () => {
  it('closes the old and the new paths, on the old and the valid new aliases', async () => {
    const update = admin({ ...allowlist, 'server-alias': 'new.test,~^(bad,bad*name' }, { paths: ['/staff'] })
    const { statusOf } = await afterUpdates([admin({ 'server-alias': 'old.test' }), update])
    for (const name of [host, 'old.test', 'new.test'])
      expect(['/admin', '/staff', '/'].map((path) => statusOf(path, name))).toEqual([503, 503, 200])
  })

  it.each([
    ['false', 503],
    ['true', 404],
  ])("does not give a dropped alias's old path to a neighbour (to regexes: %s)", async (toRegexes, answer) => {
    const update = admin({ ...allowlist, ...typo, 'use-regex': toRegexes }, { paths: ['/staff'] })
    const { answerOf } = await afterUpdates([admin({ 'server-alias': 'old.test' }), update])
    expect(answerOf('/admin', 'old.test')).toBe(answer)
  })

  it('gets no alias that the ConfigMap forbids', async () => {
    const settings = { 'annotations-risk-level': 'Medium' }
    const update = admin({ ...allowlist, 'server-alias': 'new.test' })
    const { statusOf } = await afterUpdates([admin({}), update], { settings })
    expect([statusOf('/admin'), statusOf('/', 'new.test')]).toEqual([503, 404])
  })

  it("does not bring the last good snippet to another team's host", async () => {
    const others = [ingress('blog', 'site', {}, { host: 'b.example.org' })]
    const versions = [
      admin({ 'server-snippet': 'deny all;' }),
      admin({ ...allowlist, ...typo }, { host: 'b.example.org' }),
    ]
    const { statusOf } = await afterUpdates(versions, { others })
    expect([statusOf('/admin', 'b.example.org'), statusOf('/', 'b.example.org')]).toEqual([503, 200])
  })

  const [denyAll, botFilter] = ['deny all;', 'if ($http_user_agent ~ bot) { return 403; }']
  it.each([
    { snippet: '', toRegexes: false, rootGoesTo: 'blog', adminStatus: 503 },
    { snippet: botFilter, toRegexes: false, rootGoesTo: 'news', adminStatus: 503 },
    { snippet: botFilter, toRegexes: true, rootGoesTo: 'blog', adminStatus: 503 },
    { snippet: denyAll, toRegexes: false, rootGoesTo: 403, adminStatus: 503 },
    { snippet: denyAll, toRegexes: true, rootGoesTo: 403, adminStatus: 403 },
  ])(
    "after a move to blog's host with the snippet $snippet (to regexes: $toRegexes), gives its alias's / to $rootGoesTo",
    async ({ snippet, toRegexes, rootGoesTo, adminStatus }) => {
      const kept = { 'server-alias': 'old.example.org', 'server-snippet': snippet }
      const others = [neighbour, ingress('blog', 'site', {}, { host: 'b.example.org' })]
      const moved = admin({ ...kept, 'use-regex': String(toRegexes), ...allowlist, ...typo }, { host: 'b.example.org' })
      const { answerOf } = await afterUpdates([admin(kept), moved], { others })
      expect(['/', '/admin'].map((path) => answerOf(path, 'old.example.org'))).toEqual([rootGoesTo, adminStatus])
    },
  )

  it.each([
    { before: '', toRegexes: true, neighbourStatus: 503 },
    { before: '', toRegexes: false, neighbourStatus: 200 },
    { before: botFilter, toRegexes: true, neighbourStatus: 200 },
    { before: '', toRegexes: true, settings: {}, neighbourStatus: 200 },
  ])('with a bot filter in its server-snippet, and %j, closes the host only if both are new', async (row) => {
    const update = admin({ ...allowlist, ...typo, 'server-snippet': botFilter, 'use-regex': String(row.toRegexes) })
    const first = admin(row.before === '' ? {} : { 'server-snippet': row.before })
    const { statusOf } = await afterUpdates([first, update], { settings: row.settings })
    expect([statusOf('/admin'), statusOf('/')]).toEqual([503, row.neighbourStatus])
  })

  it('closes a path that it takes from a deleted, protected Ingress', async () => {
    const objects = (...ingresses) => [...fixed, configMap('shop', 'settings', {}), neighbour, ...ingresses]
    const staff = ingress('shop', 'staff', allowlist, { host, paths: ['/staff'] })
    const { pipeline, replace } = await startController(objects(admin({}), staff), { testConfig })
    pipeline.markChanged({ kind: 'ingresses', key: 'shop/staff' })
    await replace(objects(admin({ ...allowlist, ...typo }, { paths: ['/admin', '/staff'] })))
    expect(simulateIngressesOnly(pipeline.model(), { host, path: '/staff' }).decision.status).toBe(503)
  })

  it('that drops one of two hosts and requires client certificates closes only the other host', async () => {
    const dropped = admin({}, { host: 'b.example.org' })
    const both = { ...dropped, spec: { rules: [...admin({}).spec.rules, ...dropped.spec.rules] } }
    const others = [neighbour, ingress('blog', 'site', {}, { host: 'b.example.org' })]
    const { statusOf } = await afterUpdates([both, admin({ ...clientCa, ...typo })], { others })
    expect([statusOf('/'), statusOf('/', 'b.example.org')]).toEqual([403, 200])
  })

  it('has no host settings if the last good snippet has since become invalid', async () => {
    const unsafe = { 'server-alias': 'old.test', 'server-snippet': 'root /srv;' }
    const objects = (version) => [...fixed, configMap('shop', 'settings', snippetsAllowed), neighbour, version]
    const options = { allowsUnsafeSnippets: true }
    const { pipeline, replace } = await startController(objects(admin(unsafe)), { testConfig, options })
    pipeline.configure({ allowsUnsafeSnippets: false })
    await replace(objects(admin({ ...unsafe, ...allowlist })))
    const { parsed } = pipeline.outputs.ingressesToTranslate.get('shop/admin')
    const statusOn = (name) => simulateIngressesOnly(pipeline.model(), { host: name, path: '/admin' }).decision.status
    expect([parsed.isRejected, statusOn(host), statusOn('old.test')]).toEqual([false, 503, 404])
  })

  it("is not passed to a backend by the snippet's error page", async () => {
    const failover = { 'server-snippet': 'error_page 503 = @spare; location @spare { proxy_pass http://10.20.4.9; }' }
    const { statusOf } = await afterUpdates([admin(failover), admin({ ...failover, ...allowlist, ...typo })])
    expect([statusOf('/admin'), statusOf('/')]).toEqual([503, 200])
  })

  const proxying = 'location /admin/files { proxy_pass http://10.20.4.9; }'

  it.each([
    ['', 503],
    [`# ${proxying}`, 503],
    [proxying.replace('9;', '8'), 200],
  ])('whose proxying snippet becomes %j gives its location %i', async (text, status) => {
    const versions = [admin({ 'server-snippet': proxying }), admin({ 'server-snippet': text, ...allowlist, ...typo })]
    const { statusOf } = await afterUpdates(versions)
    expect([statusOf('/admin'), statusOf('/admin/files'), statusOf('/')]).toEqual([503, status, 200])
  })

  const toSibling = 'rewrite ^/admin /v1 last;'
  it.each([
    [toSibling, '', 503, 404],
    [`if ($uri) { ${toSibling} }`, `# ${toSibling}`, 503, 404],
    [toSibling, 'rewrite ^/admin /v1 permanent;', 503, 404],
    [toSibling, 'rewrite ^/admin/old /v1 last;', 503, 404],
    [toSibling, 'rewrite ^/admin\n  /v1 last; expires 1h;', 'news', 'news'],
    [toSibling, toSibling.slice(0, -1), 'news', 'news'],
    ['rewrite ^/$ /v1 permanent;', '', 503, 301],
  ])('from the snippet %j to %j gives its path %j, and its alias %j', async (before, after, own, ofAlias) => {
    const withSnippet = (text, more) => admin({ 'server-alias': 'old.test', 'server-snippet': text, ...more })
    const { answerOf } = await afterUpdates([withSnippet(before), withSnippet(after, { ...allowlist, ...typo })])
    expect([answerOf('/admin'), answerOf('/', 'old.test')]).toEqual([own, ofAlias])
  })

  it.each([
    [{}, 'shop'],
    [{ 'denylist-source-range': '192.0.2.0/24' }, 503],
  ])('of a version with %j gives a dropped path, which a younger Ingress has too, to %j', async (before, answer) => {
    const paths = ['/admin', '/docs']
    const others = [ingress('shop', 'about', {}, { host, paths })]
    const { answerOf } = await afterUpdates([admin(before, { paths }), admin({ ...allowlist, ...typo })], { others })
    expect(paths.map((path) => answerOf(path))).toEqual([503, answer])
  })

  it.each([
    ['tls', 'deleted'],
    ['deleted', 'tls'],
  ])('from the TLS Secret %s to %s serves the one that exists', async (before, after) => {
    const withTls = (object, secretName) => ({
      ...object,
      spec: { ...object.spec, tls: [{ hosts: [host], secretName }] },
    })
    const { model } = await afterUpdates([withTls(admin({}), before), withTls(admin({ ...allowlist, ...typo }), after)])
    expect(model.tls.certificates.find(({ id }) => id === model.tls.hosts[host])?.secret.name).toBe('tls')
  })

  it.each([
    [{}, 503],
    [{ 'ssl-passthrough': 'false' }, 503],
    [{ 'ssl-passthrough': 'true' }, 200],
  ])('from SSL passthrough to %j gives its path %i', async (annotations, status) => {
    const versions = [admin({ 'ssl-passthrough': 'true' }), admin({ ...annotations, ...allowlist, ...typo })]
    const { statusOf } = await afterUpdates(versions, { options: { sslPassthrough: true } })
    expect([statusOf('/admin', host, 'https'), statusOf('/', host, 'https')]).toEqual([status, 200])
  })

  it('keeps the last good version for a later update', async () => {
    const versions = [admin({}), admin({ ...allowlist, ...typo }), admin(typo)]
    expect((await afterUpdates(versions)).version).toBe('last-good')
  })

  it("keeps the default server from another Ingress's default backend", async () => {
    const catchAll = (object) => ({ ...object, spec: { defaultBackend: object.spec.rules[0].http.paths[0].backend } })
    const versions = [admin({}), admin({ ...allowlist, ...typo })].map(catchAll)
    const { statusOf } = await afterUpdates(versions, { others: [catchAll(neighbour)] })
    expect([statusOf('/'), statusOf('/healthz')]).toEqual([503, 200])
  })
})

it.each([
  [clientCa, '/', 403],
  [{ 'server-snippet': 'deny all;' }, '/admin', 503],
  [{ ...allowlist, 'use-regex': 'true' }, '/.*', 503],
  [allowlist, '/healthz', 404],
])(
  'a rejected Ingress without a host, with %j and the path %s, leaves /healthz open',
  async (annotations, path, rest) => {
    const [open, rejected] = [{}, { ...annotations, ...typo }].map((one) => admin(one, { host: '', paths: [path] }))
    for (const versions of [[open, rejected], [rejected]]) {
      const { statusOf } = await afterUpdates(versions, { others: [] })
      expect([statusOf('/healthz'), statusOf('/other')]).toEqual([200, rest])
    }
  },
)

describe("a younger Ingress's alias", () => {
  const alias = { 'server-alias': 'old.example.org' }
  const others = [ingress('blog', 'site', alias, { host: 'b.example.org' })]
  const statusAfter = async (...versions) =>
    (
      await afterUpdates(
        versions.map((one) => admin(one)),
        { others },
      )
    ).statusOf('/', 'old.example.org')

  it('stays if only a rejected update has that name', async () => {
    expect(await statusAfter({}, { ...alias, ...typo })).toBe(200)
  })

  it('gets no name that a last good version or its closed version still serves', async () => {
    expect([await statusAfter(alias, typo), await statusAfter(alias, { ...allowlist, ...typo })]).toEqual([404, 503])
  })
})

it('a denied Ingress that a ConfigMap edit releases is found again without a search among the served ones', async () => {
  const testsBeside = async (count) => {
    const others = times(count, (at) => ingress('news', `site-${at}`, { 'configuration-snippet': `expires ${at}h;` }))
    const filtered = admin({ 'configuration-snippet': 'if ($outside_office) { return 403; }' })
    const objects = (data) => [
      ...fixed,
      configMap('shop', 'settings', { ...snippetsAllowed, ...data }),
      ...others,
      filtered,
    ]
    const test = vi.fn(testConfig)
    const map = 'map $host $outside_office { default 0; }'
    const controller = await startController(objects({ 'http-snippet': map }), { testConfig: test })
    await controller.replace(objects({}))
    test.mockClear()
    await controller.replace(objects({ 'keep-alive': '10' }))
    expect(controller.pipeline.outputs.ingressesToTranslate.get('shop/admin').version).toBe('closed')
    return test.mock.calls.length
  }
  expect(await testsBeside(40)).toBe(await testsBeside(2))
})

it('a closed version whose host settings nginx rejects is not tested twice', async () => {
  const broken = admin({ ...allowlist, 'server-snippet': 'expires 1h;' })
  const objects = (data) => [...fixed, configMap('shop', 'settings', { ...snippetsAllowed, ...data }), broken]
  const conflicts = (text) => (text.includes('expires 1h') && text.includes('etag off') ? { message: 'no' } : undefined)
  const { pipeline, replace } = await startController(objects({}), { testConfig: conflicts })
  await replace(objects({ 'http-snippet': 'etag off;' }))
  const [{ rejectedVersions }] = pipeline.quarantine.list('ingress')
  expect(rejectedVersions.map(({ version }) => version)).toEqual(['wanted', 'last-good', 'closed'])
  expect(pipeline.outputs.ingressesToTranslate.get('shop/admin').version).toBe('closed')
})

describe('the message about a rejected update', () => {
  const hidden = { 'server-snippet': 'location /metrics { deny all; }' }
  const aliased = { 'server-alias': 'old.test' }

  it.each([
    [{}, {}, /^its last good version is served; a new .* not be served/],
    [allowlist, allowlist, /^its last good version is served; a new .* its paths answer 503$/],
    [{}, allowlist, /^its paths answer 503[^;]*$/],
    [aliased, allowlist, /^its paths answer 503.* a new .* aliases/],
    [hidden, { ...hidden, ...allowlist }, /^its paths answer 503.* a new .* its hosts \(a.example.org\) answer 503/],
    [{}, clientCa, /^its hosts \(a.example.org\) answer 403[^;]*$/],
  ])('from %j to %j says what is closed', async (before, after, message) => {
    expect((await afterUpdates([admin(before), admin({ ...after, ...typo })])).outcome).toMatch(message)
    const quarantined = admin({ ...after, 'configuration-snippet': 'etag maybe;' })
    const { reports } = await afterUpdates([admin(before), quarantined])
    expect(reports.find(({ kind }) => kind === 'quarantined').entry.outcome).toMatch(message)
  })

  it('is repeated when a later update with the same error closes more', async () => {
    const { reports } = await afterUpdates([admin({}), admin(typo), admin({ ...typo, ...allowlist })])
    expect(reports.filter(({ problems = [] }) => problems.some(({ effect }) => effect === 'rejects'))).toHaveLength(2)
  })
})
