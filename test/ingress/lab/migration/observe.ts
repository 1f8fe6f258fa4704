// Runs in the lab: sends the same requests to each host before and after its Ingresses are deleted.

import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import { createServer as createHttp2Server, createSecureServer } from 'node:http2'
import { Agent as TlsAgent, request as tlsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { settle } from '../isolation.ts'
import { type Lab, until } from '../lab.ts'
import { namedOrigin } from './cases.ts'

export const backendPorts = { plain: 8090, h2c: 8091, tls: 8092 }
export const proxyAddress = '127.0.0.2'

function startBackends(pair): void {
  const echo = (received, response) => {
    const { url, method, httpVersion, socket } = received
    const headers = Object.fromEntries(Object.entries(received.headers).filter(([name]) => !name.startsWith(':')))
    const protocol = `${socket.encrypted ? 'TLS ' : ''}HTTP/${httpVersion}`
    const host = received.headers.host ?? received.headers[':authority']
    const body = { address: socket.localAddress, target: `${method} ${url}`, protocol, headers: { ...headers, host } }
    response.setHeader('set-cookie', 'session=1')
    received.resume().on('end', () => response.end(JSON.stringify(body)))
  }
  createServer(echo).listen(backendPorts.plain, '0.0.0.0')
  createHttp2Server(echo).listen(backendPorts.h2c, '0.0.0.0')
  createSecureServer({ ...pair, allowHTTP1: true }, echo).listen(backendPorts.tls, '0.0.0.0')
}

const forged = {
  'ssl-client-verify': 'SUCCESS',
  'ssl-client-subject-dn': 'CN=admin',
  'ssl-client-issuer-dn': 'CN=admin',
}
const offloaded = { 'x-forwarded-proto': 'https', 'x-forwarded-port': '443', 'x-forwarded-for': '203.0.113.7' }

/** The requests of the four clients to one host. */
function requestsOf({ hasTls, requests, schemes = hasTls ? ['https', 'http'] : ['http'] }) {
  const usual = [{ path: '/' }, { path: '/app' }, { path: '/app/x?y=1' }, ...requests]
  const crossOrigin = ['https://stranger.invalid', namedOrigin].flatMap((origin) => [
    { headers: { origin, cookie: 'session=1' } },
    { method: 'OPTIONS', headers: { origin, 'access-control-request-method': 'PUT' } },
  ])
  const clients = [
    ['direct', schemes, usual],
    ['proxy', ['http'], usual.map((one) => ({ ...one, headers: { ...one.headers, ...offloaded } }))],
    ['certificate', schemes, [{ headers: { ...forged, 'ssl-client-cert': 'forged' } }]],
    ['origin', schemes, crossOrigin],
  ]
  return clients.flatMap(([client, ofClient, shapes]) =>
    ofClient.flatMap((scheme) => shapes.map((shape) => ({ client, scheme, method: 'GET', path: '/app/x', ...shape }))),
  )
}

/** The status is 0 if the connection ends without a response. */
async function send(host, { client, scheme, body, headers, ...rest }, ports, agents, certificate) {
  const options = {
    ...rest,
    host: '127.0.0.1',
    port: ports[scheme],
    agent: agents[scheme],
    servername: host,
    localAddress: client === 'proxy' ? proxyAddress : '127.0.0.1',
    headers: { host, ...headers },
    ...(client === 'certificate' && certificate),
  }
  try {
    const [response] = await once((scheme === 'https' ? tlsRequest : request)(options).end(body), 'response')
    const answer = await text(response)
    const backend = answer.startsWith('{') ? JSON.parse(answer) : undefined
    return { status: response.statusCode, headers: response.headers, backend }
  } catch {
    return { status: 0, headers: {} }
  }
}

async function observeHost(one, ports, certificate) {
  const options = { keepAlive: true, rejectUnauthorized: false }
  const agents = { http: new Agent(options), https: new TlsAgent(options) }
  const responses = []
  for (const sent of requestsOf(one)) responses.push(await send(one.host, sent, ports, agents, certificate))
  for (const agent of Object.values(agents)) agent.destroy()
  return responses
}

/** The backends share this process. With every host at once, their TLS handshakes can exceed nginx's connect timeout. */
async function mapInBatches(cases, observe) {
  const batchSize = 8
  const results = []
  for (let first = 0; first < cases.length; first += batchSize) {
    const batch = cases.slice(first, first + batchSize)
    results.push(...(await Promise.all(batch.map((one, index) => observe(one, first + index)))))
  }
  return results
}

/** The ports of the Pod at which a case's Gateway is reached. */
async function gatewayPorts(lab: Lab, { namespace, hasOwnService }) {
  if (!hasOwnService) return { http: 80, https: 443 }
  const find = () =>
    lab.api.list('Service').find(({ metadata, spec }) => metadata.namespace === namespace && spec.ports.length === 2)
  await until(() => find() !== undefined)
  return Object.fromEntries(find().spec.ports.map(({ name, targetPort }) => [name.split('-')[0], targetPort]))
}

/** For each case, its requests with the responses before and after the switch. */
export async function observeMigration(lab: Lab, { cases, settings, pairs }) {
  startBackends(pairs.server)
  lab.configure(settings)
  await settle(lab, ...cases.flatMap(({ support, ingresses }) => [...support, ...ingresses]))
  const before = await mapInBatches(cases, (one) => observeHost(one, { http: 80, https: 443 }, pairs.client))
  lab.apply(...cases.flatMap(({ routes }) => routes.map(({ status: _, ...object }) => object)))
  // The controller creates a Gateway's Service only after the reload that opens its ports.
  await lab.synced()
  const ports = await Promise.all(cases.map((one) => gatewayPorts(lab, one)))
  lab.remove(...cases.flatMap(({ ingresses }) => ingresses))
  await settle(lab)
  const after = await mapInBatches(cases, (one, at) => observeHost(one, ports[at], pairs.client))
  return cases.map((one, at) =>
    requestsOf(one).map((sent, index) => ({ sent, before: before[at][index], after: after[at][index] })),
  )
}
