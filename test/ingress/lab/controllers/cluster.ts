// The API client and the HTTP client of the test, inside its network namespace.

import assert from 'node:assert/strict'
import http from 'node:http'
import https from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { poll } from '../../../harness/poll.ts'

/** Every address in it is local, and stands for a Pod. */
export const podNetwork = '10.20.0.0/16'
export const namespace = 'shop'

/** Sends one request to loopback. A failed connection has the status 0. */
export function send({ isTls = false, body = undefined, ...options }) {
  return new Promise((resolve) => {
    const fail = (error) => resolve({ status: 0, text: error.message, headers: {} })
    const defaults = { host: '127.0.0.1', agent: false, rejectUnauthorized: false, timeout: 30_000 }
    const request = (isTls ? https : http).request({ ...defaults, ...options }, async (response) => {
      const certificate = response.socket.getPeerCertificate?.()
      await response.toArray().then((chunks) => {
        const { statusCode: status, headers } = response
        resolve({ status, headers, certificate, text: Buffer.concat(chunks).toString() })
      }, fail)
    })
    request.on('error', fail).on('timeout', () => request.destroy(new Error('timeout')))
    request.end(body)
  })
}

export function visit(url) {
  const { protocol, hostname, pathname } = new URL(url)
  return send({ isTls: protocol === 'https:', servername: hostname, path: pathname, headers: { host: hostname } })
}

const apiAgent = new https.Agent({ keepAlive: true })

/** Resolves to the response's object, or to `undefined` for 404. */
async function callApi(method, path, object = undefined) {
  const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const headers = { authorization: 'Bearer admin', 'content-type': contentType }
  const body = object && JSON.stringify(object)
  const { status, text } = await send({ isTls: true, port: 6443, agent: apiAgent, method, path, headers, body })
  if (status === 404 && method !== 'POST') return undefined
  assert.ok(status >= 200 && status < 300, `${method} ${path}: ${status} ${text}`)
  return JSON.parse(text)
}

const clusterKinds = /^(?:Namespace|ClusterIssuer|\w+Class|ValidatingWebhookConfiguration)$/

/** Returns a client for one kind, in the test's namespace. */
export function resource(apiVersion, kind) {
  const plural = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`
  const scope = clusterKinds.test(kind) ? '' : `/namespaces/${namespace}`
  const path = `${apiVersion === 'v1' ? '/api' : '/apis'}/${apiVersion}${scope}/${plural}`
  return {
    list: async () => (await callApi('GET', path)).items,
    get: (name) => callApi('GET', `${path}/${name}`),
    create: (object) => callApi('POST', path, object),
    patch: (name, change) => callApi('PATCH', `${path}/${name}`, change),
    patchStatus: (name, status) => callApi('PATCH', `${path}/${name}/status`, { status }),
    remove: (name) => callApi('DELETE', `${path}/${name}`),
  }
}

export async function create(...objects) {
  for (const object of objects) await resource(object.apiVersion, object.kind).create(object)
}

/** Waits until `read` gives an accepted value, and otherwise throws with the last one. */
export async function waitFor(what, read, accepts = Boolean, limitMs = 60_000) {
  const value = await poll(read, accepts, { limitMs, intervalMs: 250 })
  assert.ok(accepts(value), `timed out waiting for ${what}: ${JSON.stringify(value)}`)
  return value
}

const maxRequests = 20_000

/** Requests the URLs in turn. `stop` resolves to the distinct results of `describe` for each URL. */
export function startTraffic(urls, describe) {
  const seen = Object.fromEntries(urls.map((url) => [url, new Set()]))
  let isStopped = false
  const finished = (async () => {
    for (let count = 0; count < maxRequests && !(isStopped && count >= urls.length); count++) {
      const url = urls[count % urls.length]
      seen[url].add(describe(await visit(url)))
      await sleep(100)
    }
  })()
  return {
    async stop() {
      isStopped = true
      await finished
      return Object.fromEntries(urls.map((url) => [url, [...seen[url]]]))
    },
  }
}
