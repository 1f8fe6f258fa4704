// The client's address and the access rules on every way in.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { makePair } from '../../deploy/canaries.ts'
import { podPort } from './gateways.ts'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { configMap, gateway, ingress, route } from './objects.ts'
import { pairSecret } from './victim.ts'

const [balancer, cdn, good, bad, stranger] = [1, 2, 10, 11, 20].map((last) => `198.51.100.${last}`)
const ranges = { 'allowlist-source-range': `${good}/31,${balancer},${cdn}`, 'denylist-source-range': bad }
const allowedRoutes = { namespaces: { from: 'All' } }
const backendRefs = [{ name: 'web', port: 80 }]
const listeners = [
  { allowedRoutes },
  { allowedRoutes, protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'pair' }] } },
  { allowedRoutes, protocol: 'TLS', port: 443, hostname: 'vault.victim.test', tls: { mode: 'Passthrough' } },
]
const parentRefs = [{ namespace: 'ingress', name: 'edge' }, { name: 'own' }]

/** The status of one request. `named` is the address in a PROXY header. */
export async function send(
  protocol,
  port,
  host,
  { from = good, named = '', headers = {}, servername = host, path = '/' },
) {
  const plain = connect({ port, host: '127.0.0.1', localAddress: from })
  await once(plain, 'connect')
  if (named) await new Promise((sent) => plain.write(`PROXY TCP4 ${named} 192.0.2.9 40000 ${port}\r\n`, sent))
  const options = {
    socket: plain,
    servername,
    rejectUnauthorized: false,
    ALPNProtocols: [protocol === 'h2' ? 'h2' : 'http/1.1'],
  }
  const socket = protocol === 'http' ? plain : connectTls(options)
  // Node 26's HTTP client closes a socket that has unread bytes, even those of the handshake.
  if (socket !== plain) await once(socket, 'secureConnect')
  const createConnection = () => socket
  if (protocol !== 'h2')
    return Number.parseInt(await ask({ agent: undefined, createConnection, path, headers: { host, ...headers } }), 10)
  const session = connectHttp2(`https://${host}`, { createConnection })
  const [response] = await once(session.request({ ':path': path, ...headers }), 'response')
  session.destroy()
  return response[':status']
}

/** Creates the objects, and returns the HTTP and HTTPS ports of the Gateway with a Service. */
export async function prepare(lab: Lab, hasPassthrough: boolean) {
  execFileSync('ip', ['route', 'replace', 'local', '198.51.100.0/24', 'dev', 'lo'])
  const lists = { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'ranges' } }
  const marks = { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'X-Mark', value: '1' }] } }
  const used = listeners.slice(0, hasPassthrough ? 3 : 2)
  const pair = makePair('victim.test')
  lab.configure({})
  await settle(
    lab,
    ...['ingress', 'victim'].map((namespace) => pairSecret(namespace, 'pair', pair)),
    gateway('ingress', 'edge', used),
    gateway('victim', 'own', used),
    configMap('victim', 'ranges', ranges),
    ingress('victim', 'data', ranges),
    ingress('victim', 'block', { ...ranges, 'ssl-ciphers': 'HIGH' }),
    route('victim', 'rule', { parentRefs, rules: [{ backendRefs, filters: [lists] }] }),
    route('victim', 'filter', { parentRefs, rules: [{ backendRefs, filters: [lists, marks] }] }),
    { ...route('victim', 'vault', { parentRefs }), kind: 'TLSRoute' },
  )
  await podPort(lab, 'own', 'http-80')
  await settle(lab)
  return [await podPort(lab, 'own', 'http-80'), await podPort(lab, 'own', 'https-443')]
}

const forwarded = (address) => ({ 'x-forwarded-for': address })

/** For each setting, the requests whose client is `who`. Whatever is not to be believed names `other`. */
export const waysIn = {
  'no proxy': [{}, (who, other) => [{ from: who, headers: forwarded(other) }]],
  'forwarded headers': [
    { 'use-forwarded-headers': 'true' },
    (who, other) => [
      { from: who },
      { from: who, headers: forwarded(other) },
      { from: balancer, headers: forwarded(`${other}, ${who}, ${cdn}`) },
    ],
  ],
  'forwarded headers from everywhere': [
    { 'enable-real-ip': 'true', 'proxy-real-ip-cidr': '0.0.0.0/0' },
    (who, other) => [
      { from: who },
      { from: who, headers: forwarded('unknown') },
      { from: other, headers: forwarded(who) },
    ],
  ],
  'the PROXY protocol': [
    { 'use-proxy-protocol': 'true' },
    (who, other) => [
      { from: balancer, named: who, headers: forwarded(other) },
      { from: who, named: other },
    ],
  ],
  both: [
    { 'use-proxy-protocol': 'true', 'use-forwarded-headers': 'true' },
    (who, other) => [
      { from: balancer, named: cdn, headers: forwarded(who) },
      { from: balancer, named: who, headers: { ...forwarded(other), 'x-forwarded-for-proxy-protocol': other } },
      { from: who, named: cdn, headers: forwarded(other) },
    ],
  ],
}

let ownPorts: number[]

export const clientAddressScenarios = {
  prepareWaysIn: async (lab: Lab, hasPassthrough: boolean) => {
    ownPorts = await prepare(lab, hasPassthrough)
  },

  /** The requests with a wrong status, or whose backend got a wrong address. */
  wayIn: async (lab: Lab, name: string) => {
    const [settings, requestsOf] = waysIn[name]
    const snippet = `location = /own { allow ${good}; deny all; empty_gif; }`
    lab.configure({
      'proxy-real-ip-cidr': `${balancer},${cdn},127.0.0.0/8`,
      'allow-snippet-annotations': 'true',
      'annotations-risk-level': 'Critical',
      ...settings,
    })
    lab.apply(ingress('victim', 'snippet', { 'server-snippet': snippet }))
    await lab.synced()
    const targets = [
      ...['data', 'block', 'rule', 'filter', 'snippet'].map((host) => [host, 80, 443]),
      ...['rule', 'filter'].map((host) => [host, ...ownPorts]),
    ].flatMap(([host, http, https]) => [
      ['http', http, host],
      ['https', https, host],
      ['h2', https, host],
    ])
    const wrong = []
    for (const [protocol, port, host] of targets)
      for (const [who, other, wanted] of [
        [good, bad, 200],
        [bad, good, 403],
        [stranger, good, 403],
      ])
        for (const request of requestsOf(who, other)) {
          lab.seen.victim.length = 0
          const status = await send(protocol, port, `${host}.victim.test`, { ...request, path: '/own' })
          const told = lab.seen.victim.flatMap(({ headers }) => [headers['x-real-ip'], headers['x-forwarded-for']])
          if (status !== wanted || told.some((one) => one !== who))
            wrong.push(`${protocol} ${host}:${port} ${JSON.stringify(request)}: ${status} ${told}`)
        }
    return wrong
  },

  reusedConnection: async (lab: Lab) => {
    const reuse = (port) => send('h2', port, 'vault.victim.test', { servername: 'rule.victim.test' })
    const alone = [await reuse(443), await reuse(ownPorts[1])]
    await settle(lab, route('tenant', 'rest', { hostnames: [] }))
    return [...alone, await reuse(443)]
  },

  rejectedGateway: async (lab: Lab) => {
    const office = gateway('victim', 'shared', [{ hostname: '*.office.test' }])
    office.spec.infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'office' } }
    const wiki = route('victim', 'wiki', { parentRefs: [{ name: 'shared' }], hostnames: ['wiki.office.test'] })
    lab.apply(route('tenant', 'rest', { hostnames: [] }), office, wiki)
    for (const [level, answer] of [
      ['5', '200 victim'],
      ['high', '503'],
      ['5', '200 victim'],
    ]) {
      lab.apply(configMap('victim', 'office', { 'gzip-level': level }))
      await until(() => get('wiki.office.test'), answer)
      assert.equal(await get('unknown.test'), '200 tenant')
    }
  },
}
