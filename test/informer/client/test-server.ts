// A server whose responses a test writes, and a client of it. Both end with the test.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectCluster } from '@kubewire/informer/connect'
import { ConfigMaps } from '@kubewire/informer/resources'
import { onTestFinished } from 'vitest'
import { keyPair, kubeconfigWith } from '../../harness/cluster-pki.ts'
import { listen } from '../../harness/listen.ts'
import { pollUntil } from '../../harness/poll.ts'

export const json = { 'content-type': 'application/json' }
export const added = (name, data = '') => `${JSON.stringify({ type: 'ADDED', object: { metadata: { name }, data } })}\n`

export async function until(condition) {
  await pollUntil(() => Boolean(condition()), true, { limitMs: 180_000, intervalMs: 2 })
}

/** Returns a function that writes a file and returns its path. */
export function testFiles() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-client-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return (name, text) => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
}

/** Watches stay open. Other requests get the functions in `script` in turn, and then their HTTP version. */
export async function startTestServer({ version = '2.0', settings = {}, user = {}, ...options } = {}) {
  const [requests, watches, sessions, script, links] = [[], [], [], [], []]
  const tls = { ...keyPair('server'), requestCert: true, rejectUnauthorized: false }
  const server = createSecureServer(
    { ...tls, allowHTTP1: true, settings, maxSessionMemory: 100 },
    (request, response) => {
      const { method, url, headers, socket } = request.resume()
      requests.push({ method, url, headers, user: socket.getPeerCertificate().subject?.CN })
      if (script.length > 0) return script.shift()(response, request)
      if (!url.includes('watch=1')) return response.end(request.httpVersion)
      watches.push(response)
      return response.writeHead(200, json).write('\n')
    },
  ).on('session', (session) => sessions.push(session))
  const inner = await listen(server, 'https')
  const balancer = await listen(
    createServer((client) => {
      const upstream = connect({ port: inner.port, host: '127.0.0.1', noDelay: true }).on('error', () =>
        client.destroy(),
      )
      client
        .on('close', () => upstream.destroy())
        .pipe(upstream)
        .pipe(client)
      links.push({ client, upstream })
    }),
    'https',
  )
  const text = JSON.stringify(
    kubeconfigWith({ server: balancer.url, 'certificate-authority-data': btoa(keyPair('ca').cert) }, user),
  )
  const cluster = await connectCluster({ text, env: version === '2.0' ? {} : { DISABLE_HTTP2: '1' }, ...options })
  onTestFinished(async () => {
    balancer.close()
    inner.close()
    await cluster.close()
  })
  return {
    ...{ cluster, text, balancer, requests, watches, sessions, script, links },
    ask: (more = {}) => cluster.request({ method: 'GET', path: '/version', ...more }),
    /** Returns a function that reads the name in the next event. */
    async watch(signal = new AbortController().signal) {
      const frames = await cluster.source(ConfigMaps).watch({}, signal)
      return async () => (await frames.next()).value?.object.metadata.name
    },
    cutConnections() {
      for (const { client } of links) client.destroy()
    },
  }
}
