// Route settings that must not get between a client and the application. They need `prepareTransparency`.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { get, type Lab } from '../lab.ts'
import { addresses, configMap, route, service } from '../objects.ts'
import { openWebSocket, sendHttp1, viaNginx } from './clients.ts'
import { extensionRef } from './compare.ts'

const ruleTo = (name, rule = {}) => ({ backendRefs: [{ name, port: 80 }], ...rule })

export function routeWith(name, data, rule = {}, to = 'app') {
  const rules = [ruleTo(to, { ...rule, filters: data ? [extensionRef(name)] : [] })]
  return [configMap('victim', name, data), route('victim', name, { rules })]
}

export const routeCases = {
  'only the rule with service-upstream goes to the cluster IP': async (lab: Lab) => {
    // The tenant's backend stands in for the service proxy.
    const [meshed, slice] = service('victim', 'meshed', [addresses.victim])
    meshed.spec = { clusterIP: addresses.tenant, ports: [{ port: 8080 }] }
    const backendRefs = [{ name: 'meshed', port: 8080 }]
    const on = (value) => ({ matches: [{ path: { value } }], filters: [extensionRef('mesh')] })
    const rules = [{ backendRefs }, { backendRefs, ...on('/mesh') }, ruleTo('web', on('/headless'))]
    lab.configure({ 'service-upstream': 'true' })
    lab.apply(
      meshed,
      slice,
      configMap('victim', 'mesh', { 'service-upstream': 'true' }),
      route('victim', 'mesh', { rules }),
    )
    await lab.synced()
    const responses = await Promise.all(['/', '/mesh', '/headless'].map((path) => get('mesh.victim.test', path)))
    assert.deepEqual(responses, ['200 victim', '200 tenant', '200 victim'])
  },

  'only a rule with proxy-redirect-from and proxy-redirect-to rewrites Location': async (lab: Lab) => {
    const data = { 'proxy-redirect-from': 'http://pod.internal/', 'proxy-redirect-to': 'https://shop.test/' }
    const timeouts = { request: '30s' }
    lab.configure(data)
    lab.apply(
      ...routeWith('public', data),
      ...routeWith('timed', data, { timeouts }),
      ...routeWith('default', { 'proxy-redirect-from': 'default' }, { timeouts }),
      ...routeWith('unset'),
    )
    await lab.synced()
    const hosts = {
      public: 'https://shop.test',
      timed: 'https://shop.test',
      default: 'http://pod.internal',
      unset: 'http://pod.internal',
    }
    for (const [name, origin] of Object.entries(hosts))
      assert.equal((await sendHttp1(viaNginx(name), { path: '/redirect' })).headers.location, `${origin}/next`)
  },

  "a rule's timeout ends a slow request, and only proxy-read-timeout ends a quiet WebSocket": async (lab: Lab) => {
    const timeouts = { request: '700ms' }
    lab.apply(
      ...routeWith('request', undefined, { timeouts }),
      ...routeWith('attempt', { 'proxy-read-timeout': '3600' }, { timeouts: { backendRequest: '700ms' } }),
      ...routeWith('idle', { 'proxy-read-timeout': '1' }, { timeouts }),
      ...routeWith('longer', { 'proxy-read-timeout': '1' }, { timeouts: { request: '30s' } }),
    )
    await lab.synced()
    const staysOpen = async (name) => Boolean((await openWebSocket(viaNginx(name), { quietMs: 2500 })).text)
    // A 504 has `x-protocol` only if nginx waited for the application's response.
    const slowRequest = async (upgrade) => {
      const request = { path: '/slow', headers: upgrade && { connection: 'upgrade', upgrade } }
      const { status, headers } = await sendHttp1(viaNginx('request'), request)
      return `${status} ${headers['x-protocol'] ? 'late' : 'on time'}`
    }
    const sockets = Promise.all(['request', 'attempt', 'idle', 'longer'].map(staysOpen))
    const requests = Promise.all([undefined, 'h2c', 'TLS/1.2', 'websocket'].map(slowRequest))
    assert.deepEqual(await Promise.all([sockets, requests]), [
      [true, true, false, true],
      ['504 on time', '504 on time', '504 on time', '504 late'],
    ])
  },

  'a regex with a repeated group matches a cookie of 30,000 bytes': async (lab: Lab) => {
    const matches = [{ headers: [{ name: 'Cookie', type: 'RegularExpression', value: '((?!admin).)*' }] }]
    lab.apply(...routeWith('cookie', undefined, { matches }))
    await lab.synced()
    const statusOf = async (end) =>
      (await sendHttp1(viaNginx('cookie'), { headers: { cookie: 'c'.repeat(30_000) + end } })).status
    assert.deepEqual([await statusOf(''), await statusOf('admin')], [200, 404])
  },

  'a WSGI application reads a chunked body behind an Ingress or a route that buffers it': async (lab: Lab) => {
    lab.apply(...routeWith('buffered', { 'proxy-request-buffering': 'on', 'proxy-body-size': '1m' }, {}, 'gunicorn'))
    await lab.synced()
    const body = 'a'.repeat(50_000)
    const readBy = async (name) =>
      JSON.parse((await sendHttp1(viaNginx(name), { path: '/by-length', parts: [body] })).text).body
    assert.equal(await readBy('ingress-http-gunicorn'), hash('sha1', body))
    assert.equal(await readBy('buffered'), hash('sha1', body))
    assert.equal(await readBy('httproute-http-gunicorn'), hash('sha1', ''))
  },
}
