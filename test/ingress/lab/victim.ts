// A namespace that uses what a neighbour could disturb: TLS, client certificates, cached authentication, sticky sessions,
// an HTTPS backend and a route.

import { createServer, request } from 'node:http'
import { createServer as createTlsServer, request as tlsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import { makePair } from '../../deploy/canaries.ts'
import { ask, type Lab } from './lab.ts'
import { addresses, ingress, service } from './objects.ts'

export const victimHosts = ['shop', 'menu', 'tls', 'clients', 'cached', 'sticky', 'secure'].map(
  (name) => `${name}.victim.test`,
)

export function pairSecret(namespace, name, { cert, key }) {
  const data = { 'tls.crt': btoa(cert), 'tls.key': btoa(key), 'ca.crt': btoa(cert) }
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, data }
}

export function withTls(one, secretName) {
  return {
    ...one,
    spec: { ...one.spec, tls: [{ secretName, hosts: one.spec.rules.flatMap(({ host }) => host ?? []) }] },
  }
}

/** The status, the body and the name on the server's certificate; or the error's code. */
export function askTls(host: string, options = {}): Promise<string> {
  return new Promise((resolve) => {
    const common = { host: '127.0.0.1', servername: host, headers: { host }, agent: false, rejectUnauthorized: false }
    const sent = tlsRequest({ ...common, timeout: 10_000, ...options }, async (response) => {
      const name = (response.socket as TLSSocket).getPeerCertificate().subject?.CN
      const body = await text(response).catch(() => 'truncated')
      resolve(`${response.statusCode} ${body.startsWith('<html') ? '' : `${body} `}from ${name}`)
    })
    sent.on('timeout', () => sent.destroy(new Error('timeout')))
    sent.on('error', (error) => resolve(error.code ?? error.message)).end()
  })
}

let started: ReturnType<typeof start> | undefined

/** Creates the victim, once. Each of its checks gives what it saw and what is right. */
export function victimChecks(lab: Lab) {
  started ??= start(lab)
  return started
}

function start(lab: Lab) {
  const [pair, client] = ['tls.victim.test', 'clients.victim.test'].map((name) => makePair(name))
  createTlsServer({ ...pair, requestCert: true, rejectUnauthorized: false }, ({ socket }, response) =>
    response.end(`client ${(socket as TLSSocket).getPeerCertificate().subject?.CN ?? 'unknown'}`),
  ).listen(8443, addresses.victim)
  createServer(({ headers }, response) => response.writeHead(headers['x-token'] ? 200 : 401).end()).listen(
    8081,
    addresses.victim,
  )
  createServer(({ socket }, response) => response.end(socket.localAddress)).listen(8082)
  const auth = { 'auth-url': `http://${addresses.victim}:8081/`, 'auth-cache-key': '$cookie_session' }
  lab.apply(
    pairSecret('victim', 'pair', pair),
    pairSecret('victim', 'client', client),
    ...service('victim', 'secure', [addresses.victim], 8443),
    ...service('victim', 'sticky', Object.values(addresses), 8082),
    withTls(ingress('victim', 'tls'), 'pair'),
    withTls(ingress('victim', 'clients', { 'auth-tls-secret': 'victim/client' }), 'client'),
    ingress('victim', 'cached', auth),
    ingress('victim', 'sticky', { affinity: 'cookie', 'session-cookie-name': 'route' }, { service: 'sticky' }),
    ingress('victim', 'secure', { 'backend-protocol': 'HTTPS' }, { service: 'secure' }),
  )
  const get = (name, headers = {}) =>
    ask({ port: 80, headers: { host: `${name}.victim.test`, ...headers }, timeout: 60_000 })
  const session = async () => {
    const cookie = await cookieOf('sticky.victim.test')
    const pods = new Set()
    for (let left = 4; left > 0; left--) pods.add(await get('sticky', { cookie }))
    return `${pods.size} ${[...pods][0].slice(0, 3)}`
  }
  const slow = { timeout: 60_000 }
  return {
    Ingress: [() => get('shop'), '200 victim'],
    route: [() => get('menu'), '200 victim'],
    'TLS 1.2': [
      () => askTls('tls.victim.test', { ...slow, maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }),
      '200 victim from tls.victim.test',
    ],
    'a client certificate': [
      () => askTls('clients.victim.test', { ...slow, ...client }),
      '200 victim from clients.victim.test',
    ],
    'no client certificate': [() => askTls('clients.victim.test', slow), '400 from clients.victim.test'],
    'a signed-in user': [() => get('cached', { cookie: 'session=alice', 'x-token': 'alice' }), '200 victim'],
    'an anonymous user': [() => get('cached'), '401'],
    'a sticky session': [session, '1 200'],
    'an HTTPS backend': [() => get('secure'), '200 client unknown'],
  }
}

function cookieOf(host: string): Promise<string> {
  return new Promise((resolve) => {
    request({ host: '127.0.0.1', port: 80, agent: false, headers: { host } }, (response) =>
      resolve(response.resume().headers['set-cookie']?.[0].split(';')[0] ?? ''),
    )
      .on('error', () => resolve(''))
      .end()
  })
}
