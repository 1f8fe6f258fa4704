import { once } from 'node:events'
import { request } from 'node:http'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished, vi } from 'vitest'
import { serveEndpoints } from './http-endpoints.ts'
import { createStreamingMetrics } from './metrics.ts'

const line = `${'x'.repeat(1023)}\n`

/** Serves `lineCount` lines of 1 KiB after the process metrics. `scrapes` has the progress of each scrape. */
async function serve(lineCount, onLine = () => {}) {
  const metrics = createStreamingMetrics()
  const scrapes = []
  metrics.addStreamedSeries(function* () {
    const scrape = { lines: 0, hasEnded: false }
    scrapes.push(scrape)
    try {
      for (; scrape.lines < lineCount; scrape.lines++) {
        onLine(scrape.lines)
        yield line
      }
    } finally {
      scrape.hasEnded = true
    }
  })
  const log = { warn: vi.fn(), error: vi.fn() }
  const routes = { '/metrics': metrics.scrape, '/healthz': () => ({ body: 'ok' }) }
  const server = await serveEndpoints({ address: '127.0.0.1', port: 0, routes, log })
  onTestFinished(() => server.close())
  const send = async (options = {}) => {
    const sent = request({ host: '127.0.0.1', port: server.port, path: '/metrics', agent: false, ...options }).end()
    const [response] = await once(sent, 'response')
    return response.on('error', () => {})
  }
  return { metrics, scrapes, log, server, send }
}

it.each([
  [undefined, false],
  ['identity', false],
  ['gzip;q=0', false],
  ['gzip; q=0.0, br', false],
  ['gzip', true],
  ['zstd, GZIP;q=0.5', true],
])('sends every line for Accept-Encoding: %s, compressed: %s', async (encoding, isCompressed) => {
  const { send } = await serve(200)
  const response = await send({ headers: encoding === undefined ? {} : { 'accept-encoding': encoding } })
  expect(response.headers['content-encoding']).toBe(isCompressed ? 'gzip' : undefined)
  const body = await buffer(response)
  const text = String(isCompressed ? gunzipSync(body) : body)
  expect(text).toMatch(/^# HELP process_start_time_seconds /)
  expect(text.endsWith(`\n${line.repeat(200)}`)).toBe(true)
})

it('has the streamed series in text() too', async () => {
  const { metrics } = await serve(2)
  expect(await metrics.text()).toMatch(/process_max_fds \d+\nx+\nx+\n$/)
})

it('prints no series for HEAD', async () => {
  const { send, scrapes } = await serve(10)
  expect([(await buffer(await send({ method: 'HEAD' }))).length, scrapes]).toEqual([0, []])
})

it('lets other work run after each 64 KiB, however fast the client is', async () => {
  let [isWaiting, longestRun, run] = [false, 0, 0]
  const { send } = await serve(2000, () => {
    longestRun = Math.max(longestRun, ++run)
    if (isWaiting) return
    isWaiting = true
    void setImmediate().then(() => {
      isWaiting = false
      run = 0
    })
  })
  await buffer(await send())
  expect(longestRun).toBeLessThanOrEqual(128)
})

it('pauses a stalled scrape, which holds up neither another scrape nor shutdown', async () => {
  const { send, scrapes, server, log } = await serve(40_000)
  await send()
  expect((await buffer(await send())).length).toBeGreaterThan(40_000 * 1024)
  expect(scrapes[0].lines).toBeLessThan(20_000)
  await server.close()
  await vi.waitFor(() => expect(scrapes[0].hasEnded).toBe(true), 10_000)
  expect(log.error).not.toHaveBeenCalled()
})

it.each([{}, { 'accept-encoding': 'gzip' }])('stops an abandoned scrape with the headers %j', async (headers) => {
  const { send, scrapes, log } = await serve(Number.POSITIVE_INFINITY)
  ;(await send({ headers })).destroy()
  await vi.waitFor(() => expect(scrapes[0].hasEnded).toBe(true), 10_000)
  expect(log.error).not.toHaveBeenCalled()
})

it.each(['identity', 'gzip'])(
  'sends all of a response in %s to a client that has closed its side',
  async (encoding) => {
    const { server } = await serve(200)
    const socket = connect(server.port, '127.0.0.1').end(
      `GET /metrics HTTP/1.0\r\nAccept-Encoding: ${encoding}\r\n\r\n`,
    )
    const received = await buffer(socket)
    const body = received.subarray(received.indexOf('\r\n\r\n') + 4)
    expect(String(encoding === 'gzip' ? gunzipSync(body) : body).endsWith(line.repeat(200))).toBe(true)
  },
)

it('breaks off the response and logs the error if printing fails', async () => {
  const { send, log } = await serve(2000, (at) => {
    if (at === 1000) throw new Error('no more')
  })
  await expect(buffer(await send())).rejects.toThrow('aborted')
  expect(log.error).toHaveBeenCalledWith('http endpoint /metrics: no more')
  expect(String(await buffer(await send({ path: '/healthz' })))).toBe('ok')
})
