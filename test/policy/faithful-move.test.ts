// A move to Gateway API that keeps every behaviour comes clean, and one that widens CORS does not.

import { audit, diff, diffIngress } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { application, configMap, ingressWith, routeWith } from './closed/objects.ts'
import { object } from './referee-cluster.ts'

const web = application('web')
const withFilters = (filters) => {
  const [gateway, route] = routeWith('web', {})
  return [gateway, { ...route, spec: { ...route.spec, rules: [{ ...route.spec.rules[0], filters }] } }]
}

function corsSides(origin, allowCredentials = true) {
  const keys = { 'cors-allow-methods': 'GET', 'cors-allow-headers': 'Range', 'cors-max-age': '60' }
  const cors = { allowOrigins: [origin], allowCredentials, allowMethods: ['GET'], allowHeaders: ['Range'], maxAge: 60 }
  const annotations = {
    ...keys,
    'enable-cors': 'true',
    'cors-allow-origin': origin,
    'cors-allow-credentials': `${allowCredentials}`,
  }
  return [
    [...web, ingressWith('web', annotations)],
    [...web, ...withFilters([{ type: 'CORS', cors }])],
  ]
}

it.each([
  ['https://*.example.org', true],
  ['https://*.example.org:8443', false],
])('reports the wildcard origin %s as widened on a route, but not on the way back', (origin, hasCredentials) => {
  const [ingress, route] = corsSides(origin, hasCredentials)
  expect(diff(ingress, route).lostProtections).not.toEqual([])
  expect(diff(route, ingress).lostProtections).toEqual([])
})

it('reports nothing for an exact origin, but does for a preflight that only the route answers', () => {
  const [ingress, route] = corsSides('https://app.example.org')
  expect(diffIngress(ingress, route).changes).toEqual([])
  expect(diffIngress([...web, ingressWith('web', {})], route).changes).toContainEqual(
    expect.objectContaining({ question: expect.stringContaining('OPTIONS') }),
  )
})

it('reports nothing for an ExternalName that the routes borrow', () => {
  const alias = object('v1 Service', 'shop', 'web', {
    spec: { type: 'ExternalName', externalName: 'docs.example.net' },
  })
  expect(diffIngress([alias, ingressWith('web', {})], routeWith('web', {})).changes).toEqual([])
})

it('lends the Services to routes beside an Ingress that stays, but not to a side that has others', () => {
  const staying = ingressWith('cart', {})
  const before = [...web, ...application('cart'), ingressWith('web', {}), staying]
  const ofWeb = (...more) =>
    diffIngress(before, [staying, ...routeWith('web', {}), ...more]).changes.filter((one) =>
      JSON.stringify(one).includes('web'),
    )
  expect(
    ofWeb()
      .map(({ after }) => after)
      .join(),
  ).not.toMatch(/does not exist|500/)
  expect(
    ofWeb(...application('cart'))
      .map(({ after }) => after)
      .join(),
  ).toMatch(/does not exist|500/)
})

it('lends no deleted ConfigMap between files that never had Services', () => {
  const settings = configMap('ingress-nginx', 'ingress-nginx-controller', { 'whitelist-source-range': '10.0.0.0/8' })
  const staying = ingressWith('cart', {})
  const lossesWith = (...more) =>
    diff([settings, staying, ingressWith('web', {})], [staying, ...routeWith('web', {}), ...more]).lostProtections
  expect(lossesWith()).toContainEqual(expect.objectContaining({ subject: 'host cart.test' }))
  expect(lossesWith(settings)).toEqual([])
})

describe('an unsimulated setting that moves to a route', () => {
  const login = { 'auth-url': 'https://login.example.org/check' }
  const keys = { ...login, 'auth-method': 'POST' }
  const [settings, gateway, route] = routeWith('web', keys)
  const [rule] = route.spec.rules
  const plain = {
    ...rule,
    filters: [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'plain' } }],
  }
  const at = (type, value, one) => ({ ...one, matches: [{ path: { type, value } }] })
  const [api] = JSON.parse(JSON.stringify([ingressWith('web', login)]).replace('"path":"/"', '"path":"/api"'))
  const apiIngress = { ...api, metadata: { ...api.metadata, name: 'api' } }
  it.each([
    ['passes if it applies to the same paths', [], [rule], false],
    ['passes if the same path lacks it', [apiIngress], [rule, at('PathPrefix', '/api', plain)], false],
    ['fails if a new rule lacks it', [], [rule, at('PathPrefix', '/api', plain)], true],
    ['fails if only an exact path keeps it', [], [at('Exact', '/', rule), plain], true],
    ['fails if another path gains it', [apiIngress], [rule], true],
  ])('%s', (_, ingresses, rules, isUncompared) => {
    const common = [...web, settings, configMap('shop', 'plain', login)]
    const { uncomparedChanges = [] } = diff(
      [...common, ingressWith('web', keys), ...ingresses],
      [...common, gateway, { ...route, spec: { ...route.spec, rules } }],
    )
    expect(uncomparedChanges).toEqual(isUncompared ? [expect.stringContaining('auth-method')] : [])
  })
})

it("passes a new timeout in a filter's ConfigMap whose name has ingress, unless no route uses it", () => {
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'web-ingress' } }]
  const side = (used, seconds) => [
    ...web,
    ...withFilters(used),
    configMap('shop', 'web-ingress', { 'proxy-read-timeout': seconds }),
  ]
  expect(diff(side(filters, '90'), side(filters, '600')).hasUncomparedChanges).toBe(false)
  expect(diff(side([], '90'), side([], '600')).hasUncomparedChanges).toBe(true)
})

it('audits auth-secret as supported if the files lack its Secret, and as refused if that has no passwords', () => {
  const site = ingressWith('web', { 'auth-type': 'basic', 'auth-secret': 'staff' })
  const statusWith = (...more) => audit([site, ...more]).entries.find(({ name }) => name === 'auth-secret').here
  expect([statusWith(), statusWith(object('v1 Secret', 'shop', 'staff', { data: {} }))]).toEqual([
    'supported',
    'refused',
  ])
})
