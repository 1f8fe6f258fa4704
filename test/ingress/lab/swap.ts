// What users of ingress-nginx must not notice after the swap, and OpenTelemetry.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http2'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { startProgram } from '../../harness/process.ts'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, ingress } from './objects.ts'

const traceId = '4bf92f3577b34da6a3ce929d0e0e4736'
const parent = (flags: string) => ({ traceparent: `00-${traceId}-00f067aa0ba902b7-${flags}`, tracestate: 'shop=1' })
const tracing = {
  'enable-opentelemetry': 'true',
  'otlp-collector-host': '127.0.0.1',
  'otel-schedule-delay-millis': '50',
}

/** Node's WebSocket follows the WHATWG standard: it fails unless `Connection` is exactly `upgrade`. */
const handshakes = `const next = (result) => {
  console.log(result)
  setTimeout(() => {
    const socket = new WebSocket('ws://localhost/')
    socket.onerror = () => next('failed')
    socket.onopen = () => next('opened', (socket.onerror = null))
  }, 20)
}
next('start')`

/** The head of a response, as nginx sent it. */
function headOf(host: string, headers = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(80, '127.0.0.1').on('error', reject)
    socket.write(`GET / HTTP/1.1\r\nHost: ${host}\r\n${headers}\r\n`)
    socket.once('data', (data) => resolve(String(data).split('\r\n\r\n')[0]) ?? socket.destroy())
  })
}

/** The headers that the victim's backend gets. */
async function forwarded(lab: Lab, host: string, headers = {}, path = '/') {
  assert.equal(await get(host, path, headers), '200 victim')
  return lab.seen.victim.at(-1).headers
}

async function spanCount(lab: Lab, result: string): Promise<number> {
  return Number(new RegExp(`spans_total{.*result="${result}"} (\\d+)`).exec(await lab.health('/metrics'))?.[1] ?? 0)
}

export const swapScenarios = {
  'a response has one Connection header while connections are drained': async (lab: Lab) => {
    await settle(lab, ingress('victim', 'block', { 'ssl-ciphers': 'HIGH' }))
    const connection = async (host, headers) => (await headOf(host, headers)).match(/(?<=^connection: ).*/gim).join()
    const upgrade = 'Connection: upgrade\r\nUpgrade: websocket\r\n'
    await until(() => connection('shop.victim.test'), 'keep-alive')
    const headers = { authorization: `Bearer ${lab.token()}` }
    assert.match(
      await ask({ socketPath: lab.socketPath, method: 'POST', path: '/drain', headers }, '{"seconds":3}'),
      /^20/,
    )
    await until(() => connection('shop.victim.test'), 'close')
    for (const host of ['shop', 'menu']) assert.equal(await connection(`${host}.victim.test`), 'close')
    for (const host of ['shop', 'menu', 'block'])
      assert.equal(await connection(`${host}.victim.test`, upgrade), 'upgrade')
    await until(() => connection('shop.victim.test'), 'keep-alive')
  },

  'a strict WebSocket client connects throughout reloads': async (lab: Lab) => {
    await settle(lab, ingress('victim', 'strict', {}, { host: 'localhost' }))
    const client = startProgram({ program: process.execPath, args: ['--experimental-websocket', '-e', handshakes] })
    // Only an open connection has the controller drain before it reloads.
    const idle = []
    try {
      await until(() => client.output().includes('opened'))
      for (const annotations of [
        { 'proxy-next-upstream-timeout': '71' },
        { 'ssl-ciphers': 'HIGH' },
        { 'ssl-ciphers': 'ALL' },
      ]) {
        idle.push(connect(80, '127.0.0.1').on('error', () => {}))
        const before = await lab.control('/generation')
        lab.apply(ingress('victim', 'strict', annotations, { host: 'localhost' }))
        await until(async () => (await lab.control('/generation')) !== before)
      }
    } finally {
      await client.stop()
      for (const socket of idle) socket.destroy()
    }
    assert.doesNotMatch(client.output(), /failed/)
  },

  'a controller replaces an nginx that was told to quit and still has a connection': async (lab: Lab) => {
    const unfinished = connect(80, '127.0.0.1').on('error', () => {})
    unfinished.write('POST / HTTP/1.1\r\nHost: shop.victim.test\r\nContent-Length: 9\r\n\r\n')
    await get('shop.victim.test')
    process.kill(lab.controller.pid, 'SIGKILL')
    process.kill(Number(readFileSync(`${lab.runDir}/nginx.pid`, 'utf8')), 'SIGQUIT')
    await until(() => get('shop.victim.test'), 'ECONNREFUSED')
    lab.controller = lab.start()
    await until(() => get('shop.victim.test'), '200 victim')
    assert.match(lab.controller.output(), /earlier controller is quitting/)
    unfinished.destroy()
  },

  'a log format may name the trace ID while tracing is off': async (lab: Lab) => {
    lab.configure({ 'log-format-upstream': '{"trace":"$opentelemetry_trace_id","uri":"$uri"}' })
    await settle(lab)
    assert.equal((await forwarded(lab, 'shop.victim.test', {}, '/plain')).traceparent, undefined)
    await until(() => /{"trace":"-?","uri":"\/plain"}/.test(lab.controller.output()))
  },

  'Ingresses and routes continue a trace, and its spans reach the collector': async (lab: Lab) => {
    const exports = []
    const collector = createServer().listen(4317, '127.0.0.1')
    collector.on('session', (session) => collector.on('stop', () => session.destroy()))
    collector.on('stream', async (stream) => {
      exports.push(await buffer(stream))
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true })
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(Buffer.alloc(5))
    })
    lab.configure({ ...tracing, 'opentelemetry-operation-name': 'HTTP $request_method $ingress_name' })
    const own = { 'enable-opentelemetry': 'true', 'opentelemetry-trust-incoming-span': 'false' }
    await settle(lab, ingress('victim', 'own', own), ingress('victim', 'off', { 'enable-opentelemetry': 'false' }))
    const unsampled = await forwarded(lab, 'shop.victim.test', parent('00'), '/unsampled')
    assert.match(unsampled.traceparent, new RegExp(`^00-${traceId}-\\w{16}-00$`))
    for (const name of ['shop', 'menu']) {
      const { traceparent, tracestate } = await forwarded(lab, `${name}.victim.test`, parent('01'))
      const [, trace, span, flags] = traceparent.split('-')
      assert.deepEqual([trace, span === '00f067aa0ba902b7', flags, tracestate], [traceId, false, '01', 'shop=1'])
      await until(() => exports.some((one) => one.includes(span, 0, 'hex') && one.includes(`HTTP GET ${name}`)))
    }
    assert.ok(!exports.some((one) => one.includes('/unsampled')))
    for (const [host, headers] of [
      ['own', parent('01')],
      ['shop', { ...parent('01'), traceparent: 'ff-1' }],
    ]) {
      const { traceparent, tracestate } = await forwarded(lab, `${host}.victim.test`, headers)
      assert.match(traceparent, new RegExp(`^00-(?!${traceId})\\w{32}-\\w{16}-01$`))
      assert.equal(tracestate, undefined)
    }
    assert.equal((await forwarded(lab, 'off.victim.test', parent('01'))).traceparent, parent('01').traceparent)
    assert.ok((await spanCount(lab, 'exported')) >= 2)
    collector.close()
    collector.emit('stop')
  },

  'spans that a collector rejects in a partial success count as dropped': async (lab: Lab) => {
    // A gRPC message with ExportTraceServiceResponse { partial_success { rejected_spans: 100 } }.
    const response = Buffer.from([0, 0, 0, 0, 4, 0x0a, 2, 0x08, 100])
    const collector = createServer().on('stream', (stream) => {
      stream.resume().respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true })
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(response)
    })
    collector.listen(4319, '127.0.0.1')
    lab.configure({ ...tracing, 'otlp-collector-port': '4319' })
    await settle(lab)
    const before = await spanCount(lab, 'dropped')
    for (let count = 0; count < 5; count++) await forwarded(lab, 'shop.victim.test', parent('01'))
    await until(async () => (await spanCount(lab, 'dropped')) >= before + 5)
    collector.close()
  },

  'a collector that never answers costs spans and no request': async (lab: Lab) => {
    const silent = createServer().listen(4318, addresses.tenant)
    lab.configure({
      ...tracing,
      'otlp-collector-host': addresses.tenant,
      'otlp-collector-port': '4318',
      'otel-max-queuesize': '10',
    })
    await settle(lab)
    const before = await spanCount(lab, 'dropped')
    for (let count = 0; count < 100; count++) assert.equal(await get('shop.victim.test'), '200 victim')
    await until(async () => (await spanCount(lab, 'dropped')) >= before + 80)
    silent.close()
    lab.configure({})
  },
}
