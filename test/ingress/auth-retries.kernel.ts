// How often nginx tries an authentication service that hangs, or that resets a reused connection.

import { namespace } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import type { RunningProgram } from '../harness/process.ts'
import { configMap, gateway, gatewayApi, ingress, route, service } from './lab/objects.ts'
import { startWorld, type World } from './world.ts'

const addresses = [1, 2, 3, 4].map((last) => `10.20.5.${last}`)

/** Logs each request. `X-Test` says whether to hang, to hang on the first address only, or to reset a reused connection. */
const authService = `
require('node:http').createServer(({ headers, socket }, response) => {
  const test = headers['x-test'] ?? ''
  console.log(test, socket.localAddress)
  if (test.startsWith('hang') || (test.startsWith('first') && socket.localAddress === '${addresses[0]}')) return
  if (test.startsWith('reset') && socket.isReused) return socket.resetAndDestroy()
  socket.isReused = true
  response.end()
}).listen(9000, '0.0.0.0')
`

function filteredRoute(name, count, timeouts) {
  const externalAuth = { protocol: 'HTTP', backendRef: { name, port: 80 }, http: { allowedHeaders: ['X-Test'] } }
  const rule = { filters: [{ type: 'ExternalAuth', externalAuth }], backendRefs: [{ name: 'web', port: 80 }], timeouts }
  return [
    ...service('shop', name, addresses.slice(0, count), 9000),
    route('shop', name, { parentRefs: [{ name: 'edge' }], rules: [rule] }),
  ]
}

describe.skipIf(whyNoIngress() !== undefined)('an authentication service', () => {
  let world: World
  let answering: RunningProgram
  const ask = (name, test) => world.ask(`${name}.shop.test`, '/', '-H', `X-Test: ${test}`, '--max-time', '20')
  const triesOf = (test) =>
    answering
      .output()
      .split('\n')
      .filter((line) => line.startsWith(`${test} `))

  beforeAll(async () => {
    const controllerName = 'kubewire/ingress-ts'
    world = await startWorld({
      label: 'auth-retries',
      flags: ['--enable-gateway-api', '--shared-gateways=shop/edge', '--configmap=shop/settings'],
      objects: [
        ...['shop', 'ingress'].map((name) => namespace(name)),
        ...gatewayApiDefinitions(),
        { apiVersion: gatewayApi, kind: 'GatewayClass', metadata: { name: 'kubewire' }, spec: { controllerName } },
        gateway('shop', 'edge'),
        configMap('shop', 'settings', {
          'use-http2': 'false',
          'worker-processes': '1',
          'proxy-read-timeout': '2',
          'http-snippet': 'proxy_read_timeout 2s;',
        }),
        ...service('shop', 'web', ['10.20.3.4']),
        ingress('shop', 'keepalive', { 'auth-url': `http://${addresses[0]}:9000/`, 'auth-keepalive': '4' }),
        ...filteredRoute('one', 1),
        ...filteredRoute('two', 2),
        ...filteredRoute('four', 4),
        ...filteredRoute('limited', 1, { request: '1s' }),
      ],
    })
    await world.netns.addAddresses(addresses)
    answering = world.netns.start({ program: process.execPath, args: ['-e', authService] })
    for (const name of ['keepalive', 'one', 'two', 'four']) await world.until('200 one', `${name}.shop.test`)
  })
  afterAll(() => world?.close())

  it.concurrent.each([
    ['keepalive', 1, '500'],
    ['one', 1, '500'],
    ['two', 2, '500'],
    ['four', 3, '500'],
    ['limited', 1, '504'],
  ])('that hangs for the host %s is tried on %i addresses, once each, and gives %s', async (name, count, status) => {
    expect(await ask(name, `hang-${name}`)).toBe(status)
    const tries = triesOf(`hang-${name}`)
    expect([tries.length, new Set(tries).size]).toEqual([count, count])
  })

  it('that hangs on one address is tried on the other', async () => {
    expect([await ask('two', 'first'), await ask('two', 'first')]).toEqual(['200 one', '200 one'])
    expect(triesOf('first')).toContain(`first ${addresses[0]}`)
  })

  it.each(['keepalive', 'one'])('that resets a reused connection for the host %s is tried again', async (name) => {
    await ask(name, 'opens')
    expect(await ask(name, `reset-${name}`)).toBe('200 one')
    await answering.waitUntil(() => triesOf(`reset-${name}`).length > 1)
  })
})
