// No client of an HTTP port takes more than its share of kubeadm's memory limit, or locks out other clients.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:http2'
import { buffer } from 'node:stream/consumers'
import { queryOf } from '@kubewire/dns-core'
import { decodeMessage, encodeQuery } from '@kubewire/dns-core/internal'
import { describe, expect, it, onTestFinished } from 'vitest'
import { bodyLoads, commonLoads, flood, imitateMemoryLimit, streamLoads } from '../harness/flood.ts'
import { startDaemonWorld } from './daemon-world.ts'
import { makeCertificate } from './other-servers.ts'

const queryFor = (name) => encodeQuery(queryOf(name, 1))
const pathFor = (name) => `/dns-query?dns=${Buffer.from(queryFor(name)).toString('base64url')}`
const dnsMessage = { 'content-type': 'application/dns-message' }
const hostsOf = (name, length) => Array.from({ length }, (_, i) => `198.18.${i >> 8}.${i & 255} ${name}\n`).join('')
const hosts = hostsOf('small.test', 1) + hostsOf('large.test', 900) + hostsOf('largest.test', 4000)
const webConfig = `tls_server_config: { cert_file: cert, key_file: key }
basic_auth_users: { ann: '$2b$04$sfrQq55REdlxw5yT/1H9see0lUeGUSuGjr5.PcoV8D15necGK1NcC' }`
const authorization = `Basic ${btoa('ann:secret')}`

async function start(workers = 1, lines = '') {
  const { cert, key } = makeCertificate()
  const zone = `hosts {{dir}}/hosts test\n${lines}\ntimeouts {\nidle 60s\n}`
  const world = await startDaemonWorld(
    `.:{{port}} {\nhealth :{{other0}}\nready :{{other1}}\nprometheus :{{other2}}\nwhoami\n}
https://.:{{other3}} {\ntls {{dir}}/cert {{dir}}/key\n${zone}\n}
https://.:{{other4}} {\n${zone}\n}
other.test:{{port}} {\nprometheus :{{other5}} {\ntls {{dir}}/web.yaml\n}\n}`,
    {
      files: { cert, key, hosts, 'web.yaml': webConfig },
      args: workers > 1 ? ['-workers', String(workers)] : [],
      // The image's setting for the young generation.
      env: { NODE_OPTIONS: `--max-semi-space-size=4 ${imitateMemoryLimit(workers * 170)}` },
    },
  )
  onTestFinished(world.close)
  const [health, ready, metrics, doh, plainDoh, tlsMetrics] = world.others.map((port) => `://127.0.0.1:${port}`)
  const { pid } = world.daemon
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number)
  const urls = {
    health: `http${health}/health`,
    ready: `http${ready}/ready`,
    metrics: `http${metrics}/metrics`,
    'metrics with TLS and a password': `https${tlsMetrics}/metrics`,
    DoH: `https${doh}${pathFor('small.test.')}`,
    'DoH with large replies': `https${doh}${pathFor('large.test.')}`,
    'DoH without TLS': `http${plainDoh}${pathFor('small.test.')}`,
  }
  return { world, urls, pids: [pid, ...children] }
}

const on = (port, loads, workers = 1) => loads.map((load) => [port, workers, load])

describe.skipIf(process.platform !== 'linux')('under 170Mi', () => {
  it.each([
    ...on('metrics', commonLoads),
    ...on('metrics', commonLoads, 2),
    ...on('metrics with TLS and a password', commonLoads),
    ...on('health', ['600 unfinished heads']),
    ...on('ready', ['250 connections of 30 pipelined requests'], 2),
    ...on('DoH', [...commonLoads, ...bodyLoads, ...streamLoads]),
    ...on('DoH with large replies', ['unread HTTP/2 responses']),
    ...on('DoH without TLS', ['250 connections of 30 pipelined requests']),
  ])('%s, with %i workers, serves others during %s', async (port, workers, load) => {
    const { world, urls, pids } = await start(workers)
    const probes = [urls[port], urls.health, urls.ready, urls.metrics]
    const headers = { authorization, ...dnsMessage }
    const { statuses, grownMiB } = await flood(pids, { load, url: urls[port], probes, headers, bodyBytes: 60_000 })
    expect(statuses).toEqual([200, 200, 200, 200])
    expect(grownMiB).toBeLessThan(60)
    expect((await world.ask('a.test.'))?.rcode).toBe('NOERROR')
  })

  it('answers a probe from an address that has abandoned 600 DoH queries to a silent upstream', async () => {
    const silent = createSocket('udp4').bind(0, '127.0.0.1')
    onTestFinished(() => void silent.close())
    await once(silent, 'listening')
    const { world, urls } = await start(1, `forward . 127.0.0.1:${silent.address().port} {\nprefer_udp\n}`)
    const sessions = [0, 1, 2].map(() => connect(urls.DoH, { rejectUnauthorized: false }))
    for (const [at, session] of sessions.entries()) {
      for (let index = 0; index < 200; index++)
        session.request({ ':path': pathFor(`${at}-${index}.example.`) }).on('error', () => {})
      // The answer shows that the server has read the earlier requests.
      await buffer(session.request({ ':path': pathFor('small.test.') }))
    }
    await Promise.all(sessions.map((session) => new Promise((resolve) => session.once('close', resolve).destroy())))
    // The server sees the closed connections before this query.
    await world.ask('a.test.')
    expect((await world.get(world.others[0], '/health')).status).toBe(200)
  })

  it('counts the connections that it closes', async () => {
    const { world, urls, pids } = await start()
    for (const url of [urls.metrics, urls.DoH])
      await flood(pids, { load: '1,000 pipelined requests', url, probes: [url] })
    const { body } = await world.get(world.others[2], '/metrics')
    expect(body).toMatch(/^kubewire_http_shed_total 1$/m)
    expect(body).toMatch(/^kubewire_dns_shed_total\{kind="connection"\} 1$/m)
  })

  it.each([
    ['GET', 'small.test.', 1],
    ['POST', 'small.test.', 1],
    ['POST', 'largest.test.', 4000],
  ])('answers 200 streams of %s %s on one connection, again and again', async (method, name, records) => {
    const { urls } = await start()
    const session = connect(urls.DoH, { rejectUnauthorized: false, maxSessionMemory: 100 })
    onTestFinished(() => session.destroy())
    await once(session, 'remoteSettings')
    const ask = async () => {
      const stream = session.request({ ':method': method, ':path': pathFor(name), ...dnsMessage })
      if (method === 'POST') stream.end(queryFor(name))
      return decodeMessage(await buffer(stream))?.answer.length
    }
    for (let round = 0; round < (records === 1 ? 10 : 2); round++)
      expect(await Promise.all(Array.from({ length: 200 }, ask))).toEqual(Array(200).fill(records))
  })
})
