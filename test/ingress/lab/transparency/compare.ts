// Sends each exchange directly to an application and through nginx, and returns the differences.

import assert from 'node:assert/strict'
import { inspect, isDeepStrictEqual } from 'node:util'
import { makePair } from '../../../deploy/canaries.ts'
import type { Lab } from '../lab.ts'
import { addresses, configMap, gateway, ingress, route, service } from '../objects.ts'
import { pairSecret } from '../victim.ts'
import { startApplication, startGunicorn } from './backends.ts'
import { direct, sendHttp1, sendHttp2, viaNginx } from './clients.ts'
import { exchanges, observe } from './exchanges.ts'
import { fastcgi, startPhp } from './php.ts'

export const sharedPort = 9000
const gunicornPort = 9001
export const phpPort = 9002

const forms = [
  ...['HTTP', 'HTTPS', 'AUTO_HTTP', 'GRPC', 'GRPCS'].map((protocol) => ({ kind: 'Ingress', protocol })),
  ...['HTTP', 'HTTPS', 'GRPC', 'GRPCS'].map((protocol) => ({ kind: 'HTTPRoute', protocol, isRoute: true })),
  ...['GRPC', 'GRPCS'].map((protocol) => ({ kind: 'GRPCRoute', protocol, isRoute: true })),
  // A filter or a timeout makes Lua handle a route's headers.
  ...['HTTP', 'GRPC'].map((protocol) => ({ kind: 'HTTPRoute', protocol, isRoute: true, timeouts: { request: '30s' } })),
]

function targetOf(form, suffix, port, more = {}) {
  const name = `${form.kind}-${form.protocol}-${form.timeouts ? 'timed-' : ''}${suffix}`.toLowerCase().replace('_', '-')
  return { ...form, name, port, serviceName: name, ...more }
}

const alone = forms.map((form, at) => targetOf(form, 'alone', 9100 + at))
const gunicorn = forms
  .filter(({ protocol }) => protocol === 'HTTP')
  .map((form) => targetOf(form, 'gunicorn', gunicornPort, { isGunicorn: true, serviceName: 'gunicorn' }))
/** No HTTP client can reach php-fpm directly, so the same application on Node gives the expected result. */
const php = { name: 'php', protocol: 'FCGI', port: sharedPort }
const onOnePort = [
  ...forms.filter(({ timeouts }) => !timeouts).map((form) => targetOf(form, 'same-port', sharedPort)),
  ...forms
    .filter(({ isRoute }) => !isRoute)
    .map((form) => targetOf(form, 'same-service', sharedPort, { serviceName: 'app' })),
]
const served = (targets, hasLua) => targets.filter(({ isRoute }) => hasLua || !isRoute)

export const extensionRef = (name) => ({ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name } })

function objectsOf({ name, kind, protocol, port, serviceName, timeouts }) {
  const backend = service('victim', serviceName, [addresses.victim], port)
  if (kind === 'Ingress')
    return [...backend, ingress('victim', name, { 'backend-protocol': protocol }, { service: serviceName })]
  if (protocol.startsWith('GRPC')) backend[0].spec.ports[0].appProtocol = 'kubernetes.io/h2c'
  const filters = protocol.endsWith('S') ? [extensionRef('backend-tls')] : []
  const rules = [{ backendRefs: [{ name: serviceName, port: 80 }], filters, timeouts }]
  return [...backend, { ...route('victim', name, { rules }), kind }]
}

const failure = (error) => ({ status: error.code ?? error.message, headers: {}, trailers: {} })
const print = (value) =>
  inspect(value, { depth: 4, maxStringLength: 60, breakLength: Number.POSITIVE_INFINITY, compact: true })

async function differencesOf(target, { name, client, needs = () => true, allow = (same) => same, ...request }) {
  if (!needs(target)) return []
  // gunicorn speaks only HTTP/1.1.
  const directClient = target.isGunicorn && client === sendHttp2 ? sendHttp1 : client
  const reference = observe(await directClient(direct(target.name, target.port), request))
  assert.ok([101, 200, 302, 404].includes(reference.status), `${name} fails on a direct connection`)
  const expected = allow(reference, target)
  const found = observe(await client(viaNginx(target.name), request).catch(failure))
  return isDeepStrictEqual(found, expected)
    ? []
    : [`${target.name}, ${name}: expected ${print(expected)}, got ${print(found)}`]
}

/** Returns a sender for each protocol with which the target reaches the application. */
function sendersOf({ name, protocol }) {
  const clients =
    protocol === 'AUTO_HTTP' ? { http: sendHttp1, https: sendHttp2 } : { [protocol.toLowerCase()]: sendHttp1 }
  // nginx would hide a wrong connection by retrying a GET.
  return Object.entries(clients).map(([expected, client]) => ({
    name,
    expected,
    send: () => client(viaNginx(name), { method: 'POST' }).catch(failure),
  }))
}

export const transparencyScenarios = {
  prepareTransparency: async (lab: Lab, hasLua) => {
    const pair = makePair('*.victim.test')
    startApplication([sharedPort, ...alone.map(({ port }) => port)], pair)
    const allowedRoutes = { namespaces: { from: 'All' } }
    const https = { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'edge' }] }, allowedRoutes }
    lab.apply(
      pairSecret('ingress', 'edge', pair),
      gateway('ingress', 'edge', [{ allowedRoutes }, https]),
      configMap('victim', 'backend-tls', { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }),
      ...served([...alone, ...gunicorn, ...onOnePort], hasLua).flatMap(objectsOf),
      ...(await startPhp(phpPort, lab.runDir)),
      ingress('victim', 'php', fastcgi, { service: 'php' }),
    )
    await startGunicorn(gunicornPort, lab.runDir)
  },

  setUpstreamKeepalive: async (lab: Lab, isOn) => {
    lab.configure(isOn ? {} : { 'upstream-keepalive-connections': '0' })
    await lab.synced()
  },

  compareWithDirect: async (_: Lab, hasLua) => {
    const differences = []
    for (const target of served([...alone, ...gunicorn, php], hasLua))
      for (const exchange of exchanges) differences.push(...(await differencesOf(target, exchange)))
    return differences
  },

  alternateProtocols: async (_: Lab, hasLua) => {
    const senders = served(onOnePort, hasLua).flatMap(sendersOf)
    const pairs = senders.flatMap((a, at) =>
      senders
        .slice(0, at)
        .filter((b) => a.expected !== b.expected)
        .map((b) => [a, b]),
    )
    for (const [a, b] of pairs)
      for (const { name, expected, send } of [a, b, a]) {
        const { status, headers } = await send()
        const found = `${status} ${headers['x-protocol']}`
        assert.equal(found, `200 ${expected}`, `${name} gives ${found} when ${a.name} and ${b.name} alternate`)
      }
  },

  checkConnectionReuse: async (_: Lab, [hasLua, isReused]) => {
    for (const { name, send } of served(onOnePort, hasLua).flatMap(sendersOf)) {
      const [first, second] = [await send(), await send()]
      const isSame = first.headers['x-connection'] === second.headers['x-connection']
      assert.deepEqual([name, first.status, second.status, isSame], [name, 200, 200, isReused])
    }
  },
}
