// Every key of the controller's ConfigMap that changes the configuration of an Ingress changes that of a route in the same
// way, or is a documented exception.

import { readFileSync } from 'node:fs'
import { snapshotOf } from '@kubewire/kube-model'
import { translateIngresses } from '@kubewire/nginx-gen'
import {
  httpDirectives,
  parseSettings,
  renderRouted,
  routeExceptions,
  settings,
  sourceTree,
} from '@kubewire/nginx-gen/internal'
import { expect, it } from 'vitest'
import { configMap, ingress, route } from './lab/objects.ts'
import { around, options } from './lab/one-gateway.ts'

const candidates = [
  'true',
  'false',
  'on',
  'off',
  '7',
  '418',
  '301',
  '48k',
  '7s',
  '/sample',
  '10.1.0.0/16',
  '192.0.2.1',
  'http://sample.test/',
  '8 64k',
  '$host',
  'ingress/sample',
]
const samples = {
  'annotations-risk-level': 'Critical',
  'error-log-level': 'warn',
  'global-auth-method': 'POST',
  'global-auth-cache-duration': '200 7s',
  'load-balance': 'ewma',
  'lua-shared-dicts': 'sample: 3',
  'no-auth-locations': '/sample',
  'otel-sampler': 'AlwaysOff',
  'proxy-busy-buffers-size': '12k',
  'proxy-http-version': '1.0',
  'ssl-protocols': 'TLSv1.3',
  'access-log-params': 'buffer=16k',
  'worker-cpu-affinity': 'auto',
}
/** The keys without which others have no effect. */
const prerequisites = [
  [
    /^(?:global-auth-(?!url)|no-auth)/,
    { 'global-auth-url': 'http://192.0.2.7/', 'global-auth-signin': 'http://login.test/' },
  ],
  [/^proxy-buffers-number/, { 'proxy-buffer-size': '8k' }],
  [/^proxy-redirect/, { 'proxy-redirect-from': 'http://a/', 'proxy-redirect-to': 'http://b/' }],
  [/^(?:otel|opentelemetry)/, { 'enable-opentelemetry': 'true' }],
  [/^(?:compute-full|forwarded|proxy-real-ip)/, { 'use-forwarded-headers': 'true' }],
]

function sampleFor(key) {
  if (key.endsWith('-snippet')) return 'send_timeout 7s;'
  const isOtherValue = (text) =>
    JSON.stringify(parseSettings({ [key]: text }).value[key]) !== JSON.stringify(settings[key].fallback)
  return samples[key] ?? candidates.find(isOtherValue)
}

const cluster = [
  ...around.map((one) => (one.kind === 'Service' ? { ...one, spec: { ...one.spec, clusterIP: '10.96.0.7' } } : one)),
  configMap('ingress', 'sample', { 'X-Sample': '1' }),
  ingress('ingress', 'before', {}, { paths: ['/sample'] }),
  route('ingress', 'after', {
    rules: [{ matches: [{ path: { value: '/sample' } }], backendRefs: [{ name: 'web', port: 80 }] }],
  }),
]

const print = ({ name, args, children }) => [name, ...args, ...children.map(print)].join(' ')

/** Returns the backend and the location of the Ingress and of the route. They share the enclosing blocks. */
function configurationsWith(data) {
  const snapshot = snapshotOf([...cluster, configMap('ingress', 'main', data)])
  const model = translateIngresses(snapshot, { ...options, configMap: 'ingress/main' }).value
  const { tree, table } = renderRouted(model)
  const locations = httpDirectives(sourceTree(tree)).flatMap(({ children }) => children)
  const targets = Object.values(table)
    .map((text) => JSON.parse(text))
    .flatMap((entry) => entry.targets ?? entry.routes ?? [])
  return ['ingress-web-80', 'ingress_web_80'].map((backend) => {
    const locationName = targets.find(({ set }) => set?.includes(backend)).class
    const { children } = locations.find(({ args }) => args[0] === locationName)
    const { endpoints, balancing } = model.backends.find(({ name }) => name === backend)
    const lines = children.map((node) => print(node).replaceAll(/[\da-f]{32}/g, ''))
    return [JSON.stringify([endpoints, balancing]), ...lines]
  })
}

const byDefault = configurationsWith({})
// `ssl-reject-handshake` gives each host a server block, and gateway.kernel.ts tests it.
const exceptions = [...routeExceptions[0].keys, 'ssl-reject-handshake']

function lostOnRoute(key) {
  const base = prerequisites.find(([pattern]) => pattern.test(key))?.[1]
  const data = { ...base, [key]: sampleFor(key) }
  expect(data[key], 'a sample value').toBeDefined()
  const [without] = base ? configurationsWith(base) : byDefault
  const [onIngress, onRoute] = configurationsWith(data)
  return [
    ...onIngress.filter((line) => !without.includes(line) && !onRoute.includes(line)),
    ...without.filter((line) => !onIngress.includes(line) && onRoute.includes(line)),
  ]
}

it.each(Object.keys(settings).filter((key) => !exceptions.includes(key)))(
  '%s applies to a route as to an Ingress',
  (key) => {
    expect(lostOnRoute(key)).toEqual([])
  },
)

it.each(['service-upstream', 'proxy-body-size', 'proxy-redirect-to'])('%s applies only to an Ingress', (key) => {
  expect(lostOnRoute(key)).not.toEqual([])
})

it('the reference names each exception', () => {
  const page = readFileSync(new URL('../../docs/reference/gateways-and-routes.md', import.meta.url), 'utf8')
  const section = page.split("### The controller's ConfigMap")[1].split('\n#')[0]
  expect(routeExceptions.flatMap(({ keys }) => keys).filter((key) => !section.includes(`\`${key}\``))).toEqual([])
})
