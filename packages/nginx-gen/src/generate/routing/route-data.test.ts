import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import {
  backend,
  settingsConfigMap,
  simpleIngress,
  snippetSettings,
  teaServiceObjects,
} from '../../fixtures/sync-objects.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { dynamicRoutingLua } from '../../simulate/model-lua.ts'
import { simulateRequest } from '../../simulate/run.ts'
import { translateCluster } from '../translate-cluster.ts'
import { renderRouted } from './render-routed.ts'
import { lookupIn } from './table/table.ts'

const options = {
  routeData: true,
  watchWithoutClass: true,
  configMap: 'shop/settings',
  host: { addresses: [], hasResolver: true },
}
const modelOf = (...objects) => translateCluster(snapshotOf(objects), options).value
const textOf = (...objects) => printConfig(renderRouted(modelOf(...objects)).tree)
const office = { 'allowlist-source-range': '10.1.0.0/16' }
const application = (at, more = {}) =>
  simpleIngress(`app${at}`, {
    'allowlist-source-range': `10.${at}.0.0/16`,
    'denylist-source-range': `10.${at}.0.9`,
    'enable-cors': 'true',
    'cors-allow-origin': `https://ui${at}.example`,
    'cors-allow-headers': `X-App-${at}`,
    'auth-url': `http://sso${at}.example/check/${at}?host=$host`,
    'auth-signin': `https://sso${at}.example/start`,
    'auth-cache-key': '$http_authorization',
    'proxy-read-timeout': `${100 + at}`,
    'limit-rps': '10',
    ...more,
  })

it('Ingresses with different source ranges, CORS origins, auth URLs and timeouts give the same nginx.conf', () => {
  expect(textOf(application(2), application(3))).toBe(textOf(application(1)))
})

it.each(['route_limit', 'route_auth_cache', 'route_auth_url'])(
  'two Ingresses that share a settings class each get their own $%s in the routing table',
  (name) => {
    const lookup = lookupIn(renderRouted(modelOf(application(1), application(2))).table)
    const values = [1, 2]
      .map((at) => lookup(`app${at}.example.org`).routes[0].set)
      .map((set) => set[set.indexOf(name) + 1])
    expect(new Set(values).size).toBe(2)
  },
)

it.each([
  ['satisfy: any', { ...office, satisfy: 'any' }, {}, 'allow 10.1.0.0/16'],
  [
    'a snippet with access rules',
    { ...office, 'configuration-snippet': 'allow 10.9.9.9;' },
    snippetSettings,
    'allow 10.1.0.0/16',
  ],
  [
    'an allow list with both the PROXY protocol and forwarded headers',
    office,
    { 'use-proxy-protocol': 'true', 'use-forwarded-headers': 'true' },
    'allow 10.1.0.0/16',
  ],
  ['a timeout of 0', { 'proxy-read-timeout': '0' }, {}, 'proxy_read_timeout 0s'],
  ['FastCGI', { 'proxy-read-timeout': '7', 'backend-protocol': 'FCGI' }, {}, 'proxy_read_timeout 7s'],
  [
    'a snippet with a timeout',
    { 'proxy-read-timeout': '7' },
    { 'location-snippet': 'proxy_send_timeout 9s;' },
    'proxy_read_timeout 7s',
  ],
  [
    'an auth URL with a variable directly after the host',
    { 'auth-url': 'http://10.0.0.1$request_uri' },
    {},
    'http://10.0.0.1$request_uri',
  ],
  ['an auth URL with an IP address', { 'auth-url': 'http://10.0.0.1/' }, {}, 'set $auth_target $route_auth_direct_url'],
])('%s needs its own directive in nginx.conf', (_, annotations, data, line) => {
  expect(textOf(simpleIngress('a', annotations), settingsConfigMap(data))).toContain(line)
})

it.each([
  ['10.1.0.1', true, 'proxy'],
  ['10.1.0.9', true, 403],
  ['10.2.0.1', true, 403],
  ['10.1.0.1', false, 503],
])('a simulated request from %s (route data in the table: %s) results in %s', (clientAddress, hasData, answer) => {
  const model = modelOf(application(1), ...teaServiceObjects)
  const { tree, table } = renderRouted(model)
  const lua = dynamicRoutingLua(model, (key) => (hasData || !key.startsWith('S') ? lookupIn(table)(key) : undefined))
  const request = { host: 'app1.example.org', clientAddress, headers: { origin: 'https://UI1.example' } }
  const { outcome, responseHeaders } = simulateRequest(tree, request, { lua })
  expect(outcome.status ?? outcome.kind).toBe(answer)
  expect(responseHeaders['access-control-allow-headers']).toBe(hasData ? 'X-App-1' : undefined)
})

it.each([{}, { 'custom-http-errors': '503' }])(
  'with default-backend and %j, the settings classes do not depend on endpoints',
  (more) => {
    const states = [[], ['10.0.0.1']]
    const one = simpleIngress('a', { 'default-backend': 'sorry', ...more })
    const classes = states.flatMap((own) =>
      states.map((other) =>
        renderRouted(modelOf(one, ...backend('shop/tea', ...own), ...backend('shop/sorry', ...other))).classes.join(),
      ),
    )
    expect(new Set(classes).size).toBe(1)
  },
)

it('without the routeData option, the routing table has only host entries', () => {
  const { value } = translateCluster(snapshotOf([application(1)]), { watchWithoutClass: true })
  expect(Object.keys(renderRouted(value).table).sort()).toEqual(['_', 'app1.example.org'])
})
