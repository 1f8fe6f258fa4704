// One table of requests through canary.lua in nginx, and through the simulator's copy of it.
import { createHash } from 'node:crypto'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { servingBackends } from '@kubewire/nginx-gen'
import { dynamicData } from '@kubewire/nginx-gen/internal'
import { ingressOf } from '@kubewire/nginx-gen/testing'
import { expect, it } from 'vitest'
import { hasLua, runLua } from './run-lua.ts'

const app = (name) => [service(`default/${name}`), endpointSlice(`default/${name}`, ['10.244.1.5'])]
const ingress = (name, given) => {
  const annotations = Object.fromEntries(
    Object.entries(given).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }]
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name, annotations },
    spec: { ingressClassName: 'nginx', rules: [{ host: 'shop.test', http: { paths } }] },
  }
}
const md5 = (text) => createHash('md5').update(text).digest('hex')
const sticky = (name) => `INGRESSCOOKIE=1|${md5(`${md5(`default-${name}-80`)}default-${name}-80`)}`
const header = { 'canary-by-header': 'X-New' }
const cookie = { 'canary-by-cookie': 'new' }

it.skipIf(!hasLua).each(
  [
    ['the weight', {}, {}, 30],
    ['another total', { 'canary-weight-total': '200' }, {}, 15],
    ['always', header, { 'x-new': 'always' }, 100],
    ['never', header, { 'x-new': 'never' }, 0],
    ['another value', header, { 'x-new': 'yes' }, 30],
    ['its own value', { ...header, 'canary-by-header-value': 'yes' }, { 'x-new': 'yes' }, 100],
    ['never, beside its own value', { ...header, 'canary-by-header-value': 'yes' }, { 'x-new': 'never' }, 30],
    ['a pattern', { ...header, 'canary-by-header-pattern': '^y' }, { 'x-new': 'yes' }, 100],
    ['a pattern that misses', { ...header, 'canary-by-header-pattern': '^y' }, { 'x-new': 'always' }, 30],
    ['a cookie', cookie, { cookie: 'a=b; new=always' }, 100],
    ['a header before a cookie', { ...header, ...cookie }, { 'x-new': 'never', cookie: 'new=always' }, 0],
    ['affinity to the main backend', header, { 'x-new': 'always', cookie: sticky('main') }, 0],
    ['affinity to the canary', header, { 'x-new': 'never', cookie: sticky('next') }, 100],
    ['legacy affinity', { 'affinity-canary-behavior': 'legacy' }, { cookie: sticky('next') }, 30],
    ['affinity to neither', {}, { cookie: sticky('old') }, 30],
    ['no endpoints', header, { 'x-new': 'always' }, 0, 'idle'],
    ['an idle main backend', {}, { cookie: sticky('idle') }, 30, 'next', 'idle'],
  ].map(([title, annotations, headers, percent, canary = 'next', main = 'main']) => ({
    title,
    annotations,
    headers,
    percent,
    canary,
    main,
  })),
)('the share of a canary with $title', async ({ annotations, headers, percent, canary, main }) => {
  const { model } = ingressOf([
    ...app('main'),
    ...app('next'),
    service('default/idle'),
    ingress(main, { affinity: 'cookie' }),
    ingress(canary, { canary: 'true', 'canary-weight': '30', ...annotations }),
  ])
  const simulated = servingBackends(model, `default-${main}-80`, { host: 'shop.test', headers }).find(
    ({ backend }) => backend.canary,
  )
  const variables = Object.fromEntries([
    ['proxy_upstream_name', `default-${main}-80`],
    ['http_x_new', headers['x-new']],
    ...(headers.cookie?.split('; ') ?? []).map((pair) => `cookie_${pair}`.split('=')),
  ])
  const table = (value) => `require("cjson").decode([==[${JSON.stringify(value)}]==])`
  const output = await runLua(`
        ngx.shared.configuration_data = ngx.shared.route_table
        rawset(ngx, "var", ${table(variables)})
        local backends, texts = require("kubewire.backends"), ${table(dynamicData(model).backends)}
        for name, text in pairs(texts) do ngx.shared.route_table:set(backends.prefix .. name, text) end
        local main, count = backends.of_request(), 0
        for draw = 1, 200 do
          math.random = function(total) return draw % total + 1 end
          if require("kubewire.canary").choose() ~= main then count = count + 1 end
        end
        io.write(count / 2)`)
  expect([output, Math.round(100 * (simulated?.probability ?? 0))]).toEqual([String(percent), percent])
})
