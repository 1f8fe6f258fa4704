// Route settings that must not get between a client and the application. They need `prepareTransparency`.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import type { Lab } from '../lab.ts'
import { configMap, route } from '../objects.ts'
import { openWebSocket, sendHttp1, viaNginx } from './clients.ts'
import { extensionRef } from './compare.ts'

const ruleTo = (name, rule = {}) => ({ backendRefs: [{ name, port: 80 }], ...rule })

function routeWith(name, data, rule = {}, to = 'app') {
  const rules = [ruleTo(to, { ...rule, filters: data ? [extensionRef(name)] : [] })]
  return [configMap('victim', name, data), route('victim', name, { rules })]
}

export const routeCases = {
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
