// Gateways that have their own Service: stream routes, parameters, failover and status.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer as createHttpServer, request } from 'node:http'
import http2 from 'node:http2'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { tlsSecret } from '../sites.ts'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, gatewayApi, ingress, route, service, times } from './objects.ts'

/** `received` has the first bytes of each connection to a backend on port 5432. */
const received = []
let hasBackends = false

/** On each address, a TCP and a UDP server that answer everything with the namespace's name. */
export function startBackends() {
  for (const [name, address] of hasBackends ? [] : Object.entries(addresses)) {
    createServer((socket) =>
      socket.on('error', () => {}).on('data', (data) => received.push([name, data]) && socket.write(name)),
    ).listen(5432, address)
    const udp = createSocket('udp4').on('message', (_, from) => udp.send(name, from.port, from.address))
    udp.bind(5432, address)
  }
  hasBackends = true
}

export function streamService(name: string, endpoints: readonly string[], namespace = 'victim') {
  const [one, slice] = service(namespace, name, endpoints, 5432)
  const ports = (port) => ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, ...port }))
  return [
    { ...one, spec: { ...one.spec, ports: ports({ port: 80, targetPort: 5432 }) } },
    { ...slice, ports: ports({ port: 5432 }) },
  ]
}

export function streamRoute(kind: string, name: string, sectionName: string, backends, spec = {}) {
  const rules = [{ backendRefs: backends.map((one) => ({ port: 80, ...one })) }]
  const parentRefs = [{ name: 'streams', sectionName }]
  return { apiVersion: gatewayApi, kind, metadata: { namespace: 'victim', name }, spec: { parentRefs, rules, ...spec } }
}

const serviceOf = (lab: Lab, name: string) =>
  lab.api.list('Service').find(({ metadata }) => metadata.ownerReferences?.[0].name === name)

export async function podPort(lab: Lab, name: string, portName: string): Promise<number> {
  const find = () => serviceOf(lab, name)?.spec.ports.find((one) => one.name === portName)?.targetPort
  await until(() => find() !== undefined)
  return find()
}

function condition(lab: Lab, kind: string, name: string, type: string): string {
  const { status } = lab.api.get(kind, name, 'victim')
  const found = (status?.parents?.[0] ?? status)?.conditions?.find((one) => one.type === type)
  return `${found?.status} ${found?.reason}`
}

/** The answer to one message, or `closed`. */
export function exchange(socket): Promise<string> {
  return new Promise((resolve) => {
    if (socket.destroyed) return resolve('closed')
    const closed = () => resolve('closed')
    socket.once('close', closed).once('data', (data) => resolve(String(data)) ?? socket.off('close', closed))
    socket.write('hello')
  })
}

export const open = (port: number) => connect(port, '127.0.0.1').on('error', () => {})

export function tcp(port: number): Promise<string> {
  const socket = open(port)
  return exchange(socket).finally(() => socket.destroy())
}

export async function udp(port: number): Promise<string> {
  const socket = createSocket('udp4')
  socket.send('hello', port, '127.0.0.1')
  const [answer] = await once(socket, 'message', { signal: AbortSignal.timeout(1000) }).catch(() => ['silent'])
  socket.close()
  return String(answer)
}

/** The backend that gets the ClientHello. None speaks TLS, so the handshake fails. */
export async function tls(port: number, servername: string): Promise<string> {
  received.length = 0
  await once(connectTls({ port, host: '127.0.0.1', servername }), 'error')
  return received.find(([, data]) => data.includes(servername))?.[0] ?? 'closed'
}

export const progress = async (lab: Lab) => JSON.parse((await lab.health('/syncz')).slice(4))

/** Those of both nginx. */
export const reloads = (lab: Lab) => progress(lab).then((one) => one.reloads + one.streams.reloads)

export const streams = gateway('victim', 'streams', [
  { name: 'db', protocol: 'TCP', port: 5432 },
  { name: 'split', protocol: 'TCP', port: 5433 },
  { name: 'udp', protocol: 'UDP', port: 5432 },
  { name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } },
  { name: 'own', protocol: 'TLS', port: 443, hostname: '*.own.test', tls: { mode: 'Passthrough' } },
])

export const gatewayScenarios = {
  'TCP, UDP and TLS routes reach their backends by weight and server name': async (lab: Lab) => {
    startBackends()
    lab.apply(
      streams,
      ...streamService('one', [addresses.victim]),
      ...streamService('two', [addresses.tenant]),
      streamRoute('TCPRoute', 'db', 'db', [{ name: 'one' }]),
      streamRoute('TCPRoute', 'split', 'split', [
        { name: 'one', weight: 3 },
        { name: 'two' },
        { name: 'absent', weight: 0 },
      ]),
      streamRoute('UDPRoute', 'udp', 'udp', [{ name: 'two' }]),
      streamRoute('TLSRoute', 'all', 'tls', [{ name: 'one' }], { hostnames: ['*.test'] }),
      streamRoute('TLSRoute', 'exact', 'tls', [{ name: 'two' }], { hostnames: ['b.test', 'b.own.test'] }),
    )
    const [db, split, dns, sni] = await Promise.all(
      ['tcp-5432', 'tcp-5433', 'udp-5432', 'tls-443'].map((name) => podPort(lab, 'streams', name)),
    )
    await settle(lab)
    assert.deepEqual([await tcp(db), await udp(dns)], ['victim', 'tenant'])
    const share = (await Promise.all(times(400, () => tcp(split)))).filter((name) => name === 'victim').length
    assert.ok(share > 250 && share < 350, `${share} of 400`)
    const names = { 'a.b.test': 'victim', 'b.test': 'tenant', 'b.own.test': 'closed', 'other.example': 'closed' }
    for (const [name, wanted] of Object.entries(names)) assert.equal(await tls(sni, name), wanted, name)
    await until(() => condition(lab, 'TLSRoute', 'exact', 'Accepted'), 'True Accepted')
    await until(() => condition(lab, 'Gateway', 'streams', 'Programmed'), 'True Programmed')
    assert.deepEqual(
      lab.api.get('Gateway', 'streams', 'victim').status.listeners.map((one) => one.attachedRoutes),
      [1, 1, 1, 2, 0],
    )
  },

  'an endpoint change reloads nothing and closes no stream': async (lab: Lab) => {
    await settle(lab, configMap('ingress', 'tcp', { 9000: 'victim/two:80' }))
    const ports = [await podPort(lab, 'streams', 'tcp-5432'), 9000]
    const sessions = ports.map(open)
    assert.deepEqual(await Promise.all(sessions.map(exchange)), ['victim', 'tenant'])
    const before = await reloads(lab)
    for (const [endpoints, wanted] of [
      [[], 'closed'],
      [[addresses.victim], 'victim'],
    ]) {
      lab.apply(...streamService('two', endpoints))
      await until(() => tcp(9000), wanted)
    }
    lab.apply(...streamService('one', [addresses.tenant]), route('victim', 'new'))
    await until(() => tcp(ports[0]), 'tenant')
    await until(() => get('new.victim.test'), '200 victim')
    assert.deepEqual([await Promise.all(sessions.map(exchange)), await reloads(lab)], [['victim', 'tenant'], before])
    for (const session of sessions) session.destroy()
  },

  'a Service with a named target port loses its last Pod without a reload': async (lab: Lab) => {
    const [one, slice] = streamService('named', [addresses.victim])
    const ports = one.spec.ports.map((port) => ({ ...port, targetPort: 'db' }))
    const [named, placeholder] = [
      { ...one, spec: { ...one.spec, ports } },
      { ...slice, ports: [], endpoints: [] },
    ]
    await settle(lab, named, placeholder, streamRoute('TCPRoute', 'db', 'db', [{ name: 'named' }]))
    const port = await podPort(lab, 'streams', 'tcp-5432')
    assert.equal(await tcp(port), 'closed')
    await until(() => /no live upstreams.*no-endpoints/.test(lab.controller.output()))
    await settle(lab, slice)
    const before = await reloads(lab)
    for (const [object, wanted] of [
      [placeholder, 'closed'],
      [slice, 'victim'],
    ]) {
      lab.apply(object)
      await until(() => tcp(port), wanted)
    }
    assert.equal(await reloads(lab), before)
    assert.doesNotMatch(lab.controller.output(), /no host in upstream/)
  },

  'a stream route needs a ReferenceGrant for another namespace': async (lab: Lab) => {
    const port = await podPort(lab, 'streams', 'tcp-5432')
    const from = [{ group: 'gateway.networking.k8s.io', kind: 'TCPRoute', namespace: 'victim' }]
    const spec = { from, to: [{ group: '', kind: 'Service' }] }
    const grant = {
      apiVersion: gatewayApi,
      kind: 'ReferenceGrant',
      metadata: { namespace: 'tenant', name: 'db' },
      spec,
    }
    const borrowed = streamRoute('TCPRoute', 'db', 'db', [{ name: 'db', namespace: 'tenant' }])
    await settle(lab, ...streamService('db', [addresses.tenant], 'tenant'), borrowed, grant)
    assert.equal(await tcp(port), 'tenant')
    lab.remove(grant)
    await until(() => tcp(port), 'closed')
    await until(() => condition(lab, 'TCPRoute', 'db', 'ResolvedRefs'), 'False RefNotPermitted')
  },

  'parameters shape the Service and the client address, within the limits of the class': async (lab: Lab) => {
    const parametersRef = { group: '', kind: 'ConfigMap', name: 'parameters' }
    const spec = { controllerName: 'kubewire/ingress-ts', parametersRef: { ...parametersRef, namespace: 'ingress' } }
    const own = gateway('victim', 'own')
    const ofClass = (keys) =>
      configMap('ingress', 'parameters', { 'service-type': 'LoadBalancer', 'gateway-keys': keys })
    lab.apply(
      ofClass('load-balancer-source-ranges'),
      { apiVersion: gatewayApi, kind: 'GatewayClass', metadata: { name: 'public' }, spec },
      configMap('victim', 'parameters', {
        'load-balancer-source-ranges': '10.0.0.0/8',
        'trusted-proxies': '127.0.0.0/8',
      }),
      { ...own, spec: { ...own.spec, gatewayClassName: 'public', infrastructure: { parametersRef } } },
      route('victim', 'own', { parentRefs: [{ name: 'own' }] }),
    )
    await until(() => condition(lab, 'Gateway', 'own', 'Accepted'), 'False InvalidParameters')
    lab.apply(ofClass('load-balancer-source-ranges, trusted-proxies'))
    const port = await podPort(lab, 'own', 'http-80')
    const { type, loadBalancerSourceRanges } = serviceOf(lab, 'own').spec
    assert.deepEqual([type, loadBalancerSourceRanges], ['LoadBalancer', ['10.0.0.0/8']])
    const headers = { 'x-forwarded-for': '203.0.113.7' }
    await until(
      () => ask({ port, headers: { ...headers, host: 'own.victim.test', cookie: 'a'.repeat(9000) } }),
      '200 victim',
    )
    assert.equal(lab.seen.victim.at(-1).headers['x-real-ip'], '203.0.113.7')
    await get('menu.victim.test', '/', headers)
    assert.equal(lab.seen.victim.at(-1).headers['x-real-ip'], '127.0.0.1')
  },

  'a mistake in the parameters of the class stops no running Gateway, and starts no new one': async (lab: Lab) => {
    const status = (name) => JSON.stringify(lab.api.get('Gateway', name, 'victim').status ?? {})
    const late = gateway('victim', 'late')
    const port = await podPort(lab, 'own', 'http-80')
    const serves = () => ask({ port, headers: { host: 'own.victim.test' } })
    lab.apply(configMap('ingress', 'parameters', { 'service-typ': 'LoadBalancer' }))
    await until(() => /LastGoodParameters.*ConfigMap ingress.parameters: service-typ/.test(status('own')))
    lab.apply({ ...late, spec: { ...late.spec, gatewayClassName: 'public' } })
    await until(() => /is not accepted: ConfigMap ingress.parameters: service-typ/.test(status('late')))
    await lab.controller.stop()
    lab.controller = lab.start()
    await until(serves, '200 victim')
    await settle(lab)
    const { type, loadBalancerSourceRanges } = serviceOf(lab, 'own').spec
    assert.deepEqual(
      [type, loadBalancerSourceRanges, serviceOf(lab, 'late')],
      ['LoadBalancer', ['10.0.0.0/8'], undefined],
    )
    lab.apply(configMap('ingress', 'parameters', { 'load-balancer-source-ranges': '10.0.0.0/88' }))
    await until(() => condition(lab, 'Gateway', 'own', 'Accepted'), 'False InvalidParameters')
    await until(serves, 'ECONNREFUSED')
  },

  'with one of four endpoints refusing or silent, no request fails and few are delayed': async (lab: Lab) => {
    const [third, refusing, silent] = ['198.51.100.11', '198.51.100.12', '198.51.100.13']
    for (const address of [third, refusing, silent]) execFileSync('ip', ['address', 'add', address, 'dev', 'lo'])
    execFileSync('iptables', ['-A', 'INPUT', '-d', silent, '-p', 'tcp', '-j', 'DROP'])
    createHttpServer((_, response) => response.end('third')).listen(8080, third)
    lab.configure({ 'proxy-connect-timeout': '1', 'worker-processes': '2' })
    const cases = [refusing, silent].flatMap((bad) =>
      [undefined, { request: '0s' }, { request: '4s' }, { backendRequest: '2s' }].map((timeouts) => ({
        bad,
        timeouts,
      })),
    )
    await settle(
      lab,
      ingress('victim', 'four', {}, { service: 'four-0' }),
      ...cases.flatMap(({ bad, timeouts }, at) => [
        ...service('victim', `four-${at}`, [addresses.victim, addresses.tenant, third, bad]),
        route('victim', `four-${at}`, { rules: [{ timeouts, backendRefs: [{ name: `four-${at}`, port: 80 }] }] }),
      ]),
    )
    /** The requests that met the bad endpoint, by the access log: it lists each try. */
    const delayed = async (host: string, phase: string, count: number) => {
      const client = async (method: string) => {
        for (let sent = 0; sent < count / 4; sent++)
          assert.match(
            await ask(
              { port: 80, method, path: `/${host}/${phase}`, headers: { host } },
              method === 'POST' ? 'cup' : undefined,
            ),
            /^200/,
            host,
          )
      }
      await Promise.all(['GET', 'GET', 'POST', 'POST'].map(client))
      const lines = () =>
        lab.controller
          .output()
          .split('\n')
          .filter((line) => line.includes(`/${host}/${phase} HTTP/1.1" 200`))
      await until(() => lines().length, count)
      return lines().filter((line) => /198\.51\.100\.1[23]/.test(line)).length
    }
    const first = await Promise.all(cases.map((_, at) => delayed(`four-${at}.victim.test`, 'first', 16)))
    assert.ok(Math.min(...first) > 0, `the bad endpoint got ${first} requests`)
    for (const at of cases.keys()) assert.ok((await delayed(`four-${at}.victim.test`, 'later', 100)) <= 2, `case ${at}`)
    assert.ok((await delayed('four.victim.test', 'ingress', 40)) >= 5, 'an Ingress keeps trying the endpoint')
    lab.configure({})
  },

  'a route with timeouts fails over, and avoids the endpoint that failed': async (lab: Lab) => {
    const rule = (name, timeouts) => ({ timeouts, backendRefs: [{ name, port: 80 }] })
    let slowRequests = 0
    createHttpServer(() => slowRequests++).listen(8081, addresses.victim)
    await settle(
      lab,
      ...service('victim', 'half', [addresses.victim, '198.51.100.1']),
      ...service('victim', 'slow', [addresses.victim], 8081),
      route('victim', 'long', { rules: [rule('half', { request: '0s' })] }),
      route('victim', 'slow', { rules: [rule('slow', { backendRequest: '200ms' })] }),
    )
    for (let count = 0; count < 20; count++) assert.equal(await get('long.victim.test'), '200 victim')
    assert.equal(lab.controller.output().match(/\[(?:error|crit)\].*198\.51\.100\.1:/g).length, 1)
    assert.deepEqual([await get('slow.victim.test'), slowRequests], ['504', 1])
  },

  "nginx's defaults do not change a route": async (lab: Lab) => {
    createHttpServer((_, response) => response.setHeader('set-cookie', 'a'.repeat(9000)).end()).listen(
      8082,
      addresses.victim,
    )
    const filters = [
      { type: 'ResponseHeaderModifier', responseHeaderModifier: { set: [{ name: 'x_build', value: '7' }] } },
    ]
    const hostless = route('victim', 'hostless', { hostnames: [] })
    const large = route('victim', 'large', { rules: [{ filters, backendRefs: [{ name: 'large', port: 80 }] }] })
    await settle(lab, hostless, large, ...service('victim', 'large', [addresses.victim], 8082))
    const [response] = await once(
      request('http://127.0.0.1/', { headers: { host: 'large.victim.test' } }).end(),
      'response',
    )
    assert.deepEqual([response.resume().statusCode, response.headers.x_build], [200, '7'])
    const paths = { '/healthz': '200', '/healthz/ready': '200 victim', '/healthzone': '200 victim' }
    for (const [path, wanted] of Object.entries(paths)) assert.equal(await get('any.example', path), wanted)
    lab.remove(hostless)
  },

  'routes take underscores and large cookies, but no other spelling of a header that nginx sets': async (lab: Lab) => {
    createHttpServer(({ headers }, response) => {
      lab.seen.tenant.push({ headers })
      response.setHeader('x-user', 'ann').setHeader('x_team', 'tea').end()
    }).listen(8083, addresses.tenant)
    const auth = { 'auth-url': `http://${addresses.tenant}:8083/`, 'auth-response-headers': 'X-User, X_Team' }
    const filters = [
      { type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'auth' } },
      {
        type: 'RequestHeaderModifier',
        requestHeaderModifier: { remove: ['X-Admin'], add: [{ name: 'x_tenant', value: 'b' }] },
      },
    ]
    const rules = [
      { matches: [{ headers: [{ name: 'x_tenant', value: 'a' }] }], filters, backendRefs: [{ name: 'web', port: 80 }] },
    ]
    const parentRefs = [{ namespace: 'ingress', name: 'edge' }, { name: 'names' }]
    lab.apply(
      gateway('victim', 'names'),
      configMap('victim', 'auth', auth),
      route('victim', 'names', { parentRefs, rules }),
    )
    const own = await podPort(lab, 'names', 'http-80')
    const forged = [
      'X_Forwarded_For',
      'x-forwarded_host',
      'X_Forwarded_User',
      'X_Real_IP',
      'X_User',
      'X-Team',
      'X_Admin',
      'X_Original_URL',
      'Edge_Token',
    ]
    const headers = {
      ...Object.fromEntries(forged.map((name) => [name, 'forged'])),
      'edge-token': 'real',
      x_tenant: 'a',
    }
    const cookie = 'a'.repeat(9000)
    // Fields of the table's entries have these names.
    const plain = { version: 'two', names: 'three' }
    // Each of these has a server block for the Ingress `block`; with the last, every Ingress has one.
    for (const settings of [{}, { 'use-forwarded-headers': 'true' }, { 'ssl-reject-handshake': 'true' }]) {
      lab.configure(settings)
      await settle(lab, ingress('victim', 'block', { 'ssl-ciphers': 'HIGH' }))
      for (const port of [80, own]) {
        assert.equal(
          await ask({ port, headers: { host: 'names.victim.test', ...headers, ...plain, cookie } }),
          '200 victim',
        )
        const [backend, asked] = [lab.seen.victim.at(-1).headers, lab.seen.tenant.at(-1).headers]
        assert.deepEqual(
          [backend.x_tenant, backend['x-user'], backend.x_team, backend.cookie],
          ['a,b', 'ann', 'tea', cookie],
        )
        assert.deepEqual([backend.version, backend.names], ['two', 'three'])
        assert.doesNotMatch(JSON.stringify([backend, asked]), /forged/)
      }
      for (const host of ['shop.victim.test', 'block.victim.test']) {
        // Host comes last, so the default server reads the others.
        assert.equal(await ask({ port: 80, headers: { ...headers, host } }), '200 victim')
        assert.deepEqual(
          Object.keys(lab.seen.victim.at(-1).headers).filter((name) => name.includes('_')),
          [],
        )
        assert.equal(await ask({ port: 80, headers: { cookie, host } }), '400')
        assert.equal(await get(host, `/${cookie}`), '414')
        assert.equal(await get(host, '/', { cookie: cookie.slice(1000) }), '200 victim')
      }
    }
    lab.configure({ 'enable-underscores-in-headers': 'true' })
    await settle(lab)
    await get('shop.victim.test', '/', headers)
    assert.equal(lab.seen.victim.at(-1).headers.x_user, 'forged')
    assert.equal(await get('names.victim.test', '/', headers), '200 victim')
    assert.doesNotMatch(JSON.stringify(lab.seen.victim.at(-1).headers), /forged/)
  },

  'a quiet gRPC stream outlasts client-body-timeout and passes a mirror': async (lab: Lab) => {
    http2
      .createServer()
      .on('stream', (stream) => stream.on('error', () => {}).respond() ?? stream.pipe(stream))
      .listen(8084, addresses.victim)
    const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=grpc -keyout -'.split(' ')
    const [key, cert] = String(execFileSync('openssl', words, { stdio: 'pipe' })).split(/(?=-----BEGIN CERT)/)
    const secret = tlsSecret('grpc', { cert, key })
    const [one, slice] = service('victim', 'grpc', [addresses.victim], 8084)
    const to = (name, rule) =>
      route('victim', name, {
        parentRefs: [{ name: 'grpc' }],
        rules: [{ ...rule, backendRefs: [{ name: 'grpc', port: 80 }] }],
      })
    lab.configure({ 'client-body-timeout': '1' })
    lab.apply(
      { ...secret, metadata: { namespace: 'victim', name: 'grpc' } },
      gateway('victim', 'grpc', [{ protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'grpc' }] } }]),
      { ...one, spec: { ...one.spec, ports: [{ ...one.spec.ports[0], appProtocol: 'kubernetes.io/h2c' }] } },
      slice,
      { ...to('calls', {}), kind: 'GRPCRoute' },
      to('endless', { timeouts: { request: '0s' } }),
      to('mirrored', {
        filters: [{ type: 'RequestMirror', requestMirror: { backendRef: { name: 'web', port: 80 } } }],
      }),
    )
    const port = await podPort(lab, 'grpc', 'https-443')
    await settle(lab)
    const talk = async (name: string) => {
      const host = `${name}.victim.test`
      const session = http2.connect(`https://127.0.0.1:${port}`, { servername: host, rejectUnauthorized: false })
      const stream = session
        .request({
          ':method': 'POST',
          ':path': '/tea.Pot/Pour',
          ':authority': host,
          'content-type': 'application/grpc',
        })
        .on('error', () => {})
      const first = await exchange(stream)
      await sleep(2500)
      return [first, stream.closed ? 'closed' : await exchange(stream), session.destroy()].slice(0, 2)
    }
    assert.deepEqual(
      await Promise.all(['calls', 'endless', 'mirrored'].map(talk)),
      times(3, () => ['hello', 'hello']),
    )
  },

  'a WebSocket reaches an h2c Service over HTTP/1.1': async (lab: Lab) => {
    const [one, slice] = service('victim', 'both', [addresses.victim])
    await settle(
      lab,
      { ...one, spec: { ...one.spec, ports: [{ ...one.spec.ports[0], appProtocol: 'kubernetes.io/h2c' }] } },
      slice,
      route('victim', 'both', { rules: [{ backendRefs: [{ name: 'both', port: 80 }] }] }),
    )
    const headers = { host: 'both.victim.test', connection: 'Upgrade', upgrade: 'WebSocket' }
    const sent = request('http://127.0.0.1/', { headers }).end()
    const [response] = await Promise.race([once(sent, 'upgrade'), once(sent, 'response')])
    assert.equal(response.destroy().statusCode, 101)
  },

  'an authentication service of a route may send a large token': async (lab: Lab) => {
    const authorization = `Bearer ${'t'.repeat(12_000)}`
    const login = createHttpServer((_, response) => response.setHeader('authorization', authorization).end())
    login.listen(4180, addresses.victim).unref()
    const filters = [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name: 'login' } }]
    await settle(
      lab,
      configMap('victim', 'login', {
        'auth-url': `http://${addresses.victim}:4180/`,
        'auth-response-headers': 'Authorization',
      }),
      route('victim', 'staff', { rules: [{ filters, backendRefs: [{ name: 'web', port: 80 }] }] }),
    )
    await until(() => get('staff.victim.test', '/token'), '200 victim')
    assert.equal(lab.seen.victim.findLast(({ url }) => url === '/token').headers.authorization, authorization)
  },

  'an unknown path stays 404 with custom-http-errors and the built-in default backend': async (lab: Lab) => {
    const rules = [{ matches: [{ path: { value: '/docs' } }], backendRefs: [{ name: 'web', port: 80 }] }]
    lab.configure({ 'custom-http-errors': '404,503' })
    await settle(lab, route('victim', 'docs', { rules }))
    assert.deepEqual([await get('docs.victim.test'), await get('unknown.test')], ['404', '404'])
    lab.configure({})
  },

  'a TCP client that closes its sending side gets the response': async (lab: Lab) => {
    const job = createServer({ allowHalfOpen: true }, (socket) =>
      socket
        .on('error', () => {})
        .resume()
        .on('end', () => socket.end('done')),
    )
    job.listen(5440, addresses.victim).unref()
    await settle(
      lab,
      streams,
      ...service('victim', 'job', [addresses.victim], 5440),
      streamRoute('TCPRoute', 'db', 'db', [{ name: 'job' }]),
      configMap('ingress', 'tcp', { 9001: 'victim/job:80' }),
    )
    for (const port of [await podPort(lab, 'streams', 'tcp-5432'), 9001])
      await until(() => text(open(port).end('input')).catch(String), 'done')
  },

  'streams leave connections to HTTP': async (lab: Lab) => {
    startBackends()
    lab.configure({ 'max-worker-connections': '256' })
    await settle(
      lab,
      streams,
      ...streamService('full', [addresses.victim]),
      streamRoute('TCPRoute', 'db', 'db', [{ name: 'full' }]),
      streamRoute('UDPRoute', 'udp', 'udp', [{ name: 'full' }]),
      // The sockets of idle ports are connections too, and here more than the budget leaves free.
      configMap('ingress', 'tcp', Object.fromEntries(times(40, (index) => [9001 + index, 'victim/full:80']))),
    )
    const [db, dns] = [await podPort(lab, 'streams', 'tcp-5432'), await podPort(lab, 'streams', 'udp-5432')]
    await until(() => tcp(db), 'victim')
    const clients = times(140, () => createSocket('udp4'))
    let answers = 0
    for (const client of clients) client.once('message', () => answers++)
    await until(() => {
      for (const client of clients) client.send('hello', dns, '127.0.0.1')
      return answers >= 64
    })
    const sessions = times(60, () => open(db))
    const served = (await Promise.all(sessions.map(exchange))).filter((name) => name === 'victim')
    assert.ok(answers < 140 && served.length > 0 && served.length < 60, `${answers} UDP, ${served.length} TCP`)
    assert.deepEqual([await get('shop.victim.test'), await lab.health()], ['200 victim', '200 ok'])
    for (const client of clients) client.close()
    for (const session of sessions) session.destroy()
  },

  '/healthz fails while nginx has no connection for a backend': async (lab: Lab) => {
    lab.configure({ 'max-worker-connections': '100', 'upstream-keepalive-connections': '0' })
    await settle(lab)
    const held = []
    await until(
      async () => {
        if ((await get('shop.victim.test')) !== '200 victim')
          return /^500 .*no free connection/.test(await lab.health())
        held.push(open(80))
        await new Promise((sent) => held.at(-1).write('GET / HTTP/1.1\r\n', sent))
        return false
      },
      true,
      90_000,
    )
    for (const socket of held) socket.destroy()
    await until(() => lab.health(), '200 ok')
    lab.configure({})
    await settle(lab)
  },

  'a Gateway is not Programmed without endpoints or without its class': async (lab: Lab) => {
    const programmed = () => condition(lab, 'Gateway', 'streams', 'Programmed')
    lab.apply(...service('ingress', 'controller', []))
    await until(programmed, 'False Pending')
    lab.apply(...service('ingress', 'controller', ['192.0.2.100']))
    await until(programmed, 'True Programmed')
    lab.api.delete('GatewayClass', 'kubewire')
    await until(programmed, 'False Pending')
  },
}
