// An Ingress and a route's ExtensionRef with the same keys get the same verdicts and the same warnings about logins.

import { diff, explain, lint, printDiff } from '@kubewire/analysis'
import { assertThat, loadCluster } from '@kubewire/testing'
import { expect, it } from 'vitest'
import { application, configMap, ingressWith, passwords, routeWith } from './closed/objects.ts'
import { forSeeds } from './for-seeds.ts'

const sso = 'http://sso.shop.svc.cluster.local'
/** For each row of the table in docs/reference/gateways-and-routes.md, some valid settings. */
const settingsByPurpose = {
  externalAuthentication: [
    { 'auth-url': `${sso}:4180/check` },
    { 'auth-url': `${sso}/check` },
    { 'auth-url': 'https://login.example.org/check', 'auth-method': 'GET', 'auth-response-headers': 'X-User' },
    { 'auth-url': `${sso}:4180/check`, 'auth-signin': 'http://web.test/start' },
    { 'auth-url': `${sso}:4180/check`, 'auth-signin': 'https://login.example.org/start', 'auth-cache-key': '$host' },
    { 'enable-global-auth': 'false' },
  ],
  basicAuthentication: [
    { 'auth-type': 'basic', 'auth-secret': 'staff', 'auth-realm': 'Staff' },
    { 'auth-type': 'basic', 'auth-secret': 'sealed' },
  ],
  sourceRanges: [
    { 'allowlist-source-range': '10.0.0.0/8' },
    { 'whitelist-source-range': '198.51.100.0/24', satisfy: 'any' },
    { 'denylist-source-range': '198.51.100.0/24' },
    { 'allowlist-source-range': '0.0.0.0/0', 'denylist-source-range': '203.0.113.0/24' },
  ],
  rateLimits: [{ 'limit-rps': '20' }, { 'limit-connections': '5' }],
  affinity: [{ affinity: 'cookie', 'session-cookie-name': 'pod' }],
  bodies: [{ 'proxy-body-size': '8m' }, { 'proxy-buffering': 'on', 'proxy-buffer-size': '16k' }],
  timeouts: [{ 'proxy-read-timeout': '600' }, { 'proxy-connect-timeout': '2', 'proxy-send-timeout': '90' }],
  rewrites: [{ 'rewrite-target': '/app' }, { 'x-forwarded-prefix': '/shop' }, { 'rewrite-target': 'https://a.test/' }],
  clusterIp: [{ 'service-upstream': 'true' }],
  backendTls: [{ 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }],
}
const globalSettings = [{}, {}, { 'whitelist-source-range': '10.0.0.0/8' }, { 'global-auth-url': `${sso}:4180/all` }]
const to = 'http://web.test/'

async function outcomeOf(assertion) {
  try {
    await assertion()
    return 'passes'
  } catch (error) {
    return error.name
  }
}

async function resultsOf(objects, isComplete) {
  const cluster = loadCluster(objects, { isComplete })
  const results = {}
  for (const from of ['', '10.1.2.3', '198.51.100.7', '203.0.113.9']) {
    for (const credentials of [undefined, ['none'], ['all']]) {
      const { verdict } = await explain(cluster.input, { from, to, credentials }, { isComplete })
      results[`explain from ${from} with ${credentials}`] = verdict
    }
    results[`login from ${from}`] = await outcomeOf(() => assertThat(cluster).toRequireLogin(to, { from }))
    if (from) results[`reach from ${from}`] = await outcomeOf(() => assertThat(cluster).toReach(from, to))
  }
  const { findings } = lint(objects, { isComplete, only: ['auth-service-unreachable', 'auth-signin-loop'] })
  return { ...results, warnings: findings.map(({ message }) => message).sort() }
}

it('judges a route as the Ingress with the same keys', () =>
  forSeeds(async (random) => {
    const keys = Object.assign({}, ...random.some(Object.values(settingsByPurpose), 0.3).map(random.pick))
    const settings = random.pick(globalSettings)
    const isComplete = random.chance(0.3)
    const common = [
      ...(isComplete || random.chance(0.85) ? application('web') : []),
      ...application('sso', 4180),
      passwords,
      configMap('ingress-nginx', 'ingress-nginx-controller', settings),
    ]
    const [ingress, route] = [
      [...common, ingressWith('web', keys)],
      [...common, ...routeWith('web', keys)],
    ]
    const input = JSON.stringify({ keys, settings, isComplete })
    expect(await resultsOf(route, isComplete), input).toEqual(await resultsOf(ingress, isComplete))
    const result = diff(ingress, route)
    const { exposed, lostProtections, cut, opened, uncomparedChanges = [] } = result
    expect([exposed, lostProtections, cut, opened, uncomparedChanges].flat(), input + printDiff(result)).toEqual([])
  }, 20))

it('reports an unsimulated key as not compared if its value or host changes in the move', () => {
  const cached = (key) => ({ 'auth-url': `${sso}:4180/check`, 'auth-cache-key': key })
  const common = [...application('web'), ...application('sso', 4180)]
  const isUncompared = (...route) =>
    diff([...common, ingressWith('web', cached('$http_cookie'))], [...common, ...route]).hasUncomparedChanges
  expect(isUncompared(...routeWith('web', cached('$http_cookie')))).toBe(false)
  expect(isUncompared(...routeWith('web', cached('$host')))).toBe(true)
  expect(isUncompared(...routeWith('other', cached('$http_cookie')))).toBe(true)
})
