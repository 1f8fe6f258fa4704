import { snapshotOf } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { incrementalAndFullOutputs } from '../../fixtures/sync-checks.ts'
import { SimulatedCluster, simulatedOptions } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gatewayBaseObjects,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  withDefaultBackend,
} from '../../fixtures/sync-objects.ts'
import { renderConfig } from '../../generate/nginx-conf/render.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { checkConfig } from '../../language/syntax/check.ts'
import { simulateController } from '../../simulate/simulate-controller.ts'

const host = 'www.shop.test'
const token = '/.well-known/acme-challenge/a_B-9'
const baseObjects = [
  ...gatewayBaseObjects,
  ...backend('shop/solver', '10.20.3.9'),
  settingsConfigMap({ ...snippetSettings, 'block-cidrs': '203.0.113.0/24' }),
  secret('shop/pair', { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate }),
]

const solver = (annotations = {}) => simpleIngress('solver', annotations, { host, path: token, serviceName: 'solver' })
const editedInPlace = (one) => ({ ...one, spec: { ...one.spec, rules: [...one.spec.rules, ...solver().spec.rules] } })
const site = (name, annotations = {}, options = {}) =>
  simpleIngress('site', annotations, { host: name, creationMinute: 1, ...options })
const aliased = (annotations = {}) => site('shop.test', { 'server-alias': host, ...annotations })

/** Returns a function that simulates a request, and gives the backend or else the status. */
function serve(...objects) {
  const { value: model } = translateCluster(snapshotOf([...baseObjects, ...objects]), simulatedOptions)
  expect(checkConfig(renderConfig(model))).toEqual([])
  return (name, path, request = {}) => {
    const [{ decision, trace }] = simulateController(model, {
      host: name,
      path,
      clientAddress: '192.0.2.1',
      ...request,
    }).branches
    const { kind, location } = trace.outcome
    return kind === 'proxy'
      ? trace.variables.proxy_upstream_name
      : `${decision.kind} ${decision.status} ${location ?? ''}`.trim()
  }
}

function otherResponses(...objects) {
  const request = serve(...objects)
  const names = [host, 'shop.test', 'other.shop.test', 'own.test', 'second.test']
  const paths = ['/', '/Page', '/page', `${token}x`, `${token}x/`]
  return ['http', 'https'].flatMap((scheme) =>
    names.flatMap((name) => paths.map((path) => `${scheme}://${name}${path} ${request(name, path, { scheme })}`)),
  )
}

const serverChecks = [
  { 'server-snippet': 'return 301 https://shop.test$request_uri;' },
  { 'server-snippet': 'rewrite ^ /index.php last;' },
  { 'server-snippet': 'allow 10.0.0.0/8; deny all;' },
  { 'server-snippet': 'auth_request /check; location = /check { return 401; }' },
  { 'server-snippet': 'auth_basic staff; auth_basic_user_file /etc/staff;' },
  { 'server-snippet': 'location ~ /\\. { deny all; }', 'use-regex': 'true' },
  { 'server-snippet': 'if ($server_name) { return 403; }' },
  { 'auth-tls-secret': 'shop/pair', 'auth-tls-match-cn': 'CN=ann' },
]

describe.each([
  ['an alias', aliased],
  ['a name under a wildcard', (annotations) => site('*.shop.test', annotations)],
  ['a name that an Ingress without a host serves', (annotations) => site('', annotations)],
])('a separate solver for %s', (_, provider) => {
  it.each(serverChecks)('passes %o, and changes no other response', (annotations) => {
    const request = serve(provider(annotations), solver())
    expect(request(host, token)).toBe('shop-solver-80')
    expect(request(host, token, { clientAddress: '203.0.113.1' })).toBe('denied 403')
    expect(otherResponses(provider(annotations), solver())).toEqual(otherResponses(provider(annotations)))
  })
})

describe('the checks of a server stay in force', () => {
  const closed = { 'server-snippet': 'if ($server_name) { return 403; }' }

  it.each([
    ['on its other names', 'shop.test', [aliased(closed), solver()]],
    ['for its own host', host, [site(host, closed), solver()]],
    ['for a challenge that is edited into its Ingress', host, [editedInPlace(aliased(closed))]],
    ['for a solver with a snippet', host, [aliased(closed), solver({ 'configuration-snippet': 'rewrite ^ / last;' })]],
  ])('%s', (_, name, objects) => {
    expect(serve(...objects)(name, token)).toMatch(/403/)
  })
})

describe('an edited-in challenge', () => {
  const hostSettings = {
    'server-snippet': 'add_header X-Own yes; location = /page { return 410; }',
    'server-alias': 'second.test',
    'from-to-www-redirect': 'true',
    'use-regex': 'true',
    'app-root': '/app',
  }
  const other = withDefaultBackend(simpleIngress('own', hostSettings, { host: 'own.test', tlsSecretName: 'pair' }))

  it.each([
    ['its own alias', aliased({ 'server-alias': `${host},second.test` }), []],
    ['its own www redirect', site('shop.test', { 'from-to-www-redirect': 'true', 'app-root': '/app' }), []],
    ['its own wildcard', site('*.shop.test', {}, { tlsSecretName: 'pair' }), []],
    ['its own rule without a host', site(''), []],
    ["a newer Ingress's host", other, [site(host, {}, { path: '/page' })]],
    ["another Ingress's alias", other, [aliased()]],
    ["another Ingress's www redirect", other, [site('shop.test', { 'from-to-www-redirect': 'true' })]],
    ["a route's hostname", other, [httpRoute('r', { hostnames: [host] })]],
  ])('changes only its path on %s', (_, edited, others) => {
    expect(serve(editedInPlace(edited), ...others)(host, token)).toBe('shop-solver-80')
    expect(otherResponses(editedInPlace(edited), ...others)).toEqual(otherResponses(edited, ...others))
    const cluster = new SimulatedCluster([...baseObjects, edited, ...others])
    cluster.updatePipeline()
    for (const version of [editedInPlace(edited), edited]) {
      const [incremental, full] = incrementalAndFullOutputs(cluster.put(version))
      expect(incremental).toEqual(full)
    }
  })

  describe.each([
    [{ 'use-regex': 'true' }, '/.*'],
    [{ 'rewrite-target': '/' }, '/.*'],
    [{ 'rewrite-target': '/' }, '/'],
  ])('in a rule with %o and the path %s', (annotations, sitePath) => {
    const original = site(host, annotations, { path: sitePath })
    const withPath = (path, pathType) => {
      const edited = structuredClone(original)
      edited.spec.rules[0].http.paths.unshift({ ...solver().spec.rules[0].http.paths[0], path, pathType })
      return edited
    }

    it.each(['Exact', 'ImplementationSpecific'])('is not a regex as %s', (pathType) => {
      const [before, during] = [serve(original), serve(withPath(token, pathType))]
      expect(during(host, token)).toBe('shop-solver-80')
      for (const path of ['/', `${token}x`, token.replace('.', 'x'), token.toUpperCase()])
        expect(during(host, path), path).toBe(before(host, path))
    })

    it('leaves a handwritten regex for all tokens a regex', () => {
      const request = serve(withPath('/.well-known/acme-challenge/(.*)', 'ImplementationSpecific'))
      expect(request(host, token)).toBe('shop-solver-80')
    })
  })

  it("has its Ingress's allow list", () => {
    expect(serve(editedInPlace(aliased({ 'allowlist-source-range': '10.0.0.0/8' })))(host, token)).toBe('denied 403')
  })

  it("brings its Ingress's settings to a name that nothing else serves", () => {
    expect(serve(editedInPlace(other))(host, '/page')).toMatch(/410/)
  })
})
