// Gateway API through the daemon and a real nginx. The official suite runs in `npm run e2e -- --gateway`.

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubeObject } from '@kubewire/kube-model'
import { gatewayGroup, gatewayKindOf, type RouteRule } from '@kubewire/kube-model/gateway'
import { extensionRef, gateway, gatewayObject, httpRoute, namespace, ruleTo } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { configMap, gatewayCases, gatewayObjects, parseCaseRequest, prefix, setHeader } from './gateway-cases.ts'
import { serviceAt, settingsOf, site, tlsSecret } from './sites.ts'
import { startWorld, type World } from './world.ts'

const missing = whyNoIngress()
if (missing !== undefined) console.log(`gateway.kernel.ts is skipped: ${missing}`)

describe.skipIf(missing !== undefined)('Gateway API', () => {
  let world: World
  const poll = <T>(ask: () => Promise<T>) => expect.poll(ask, { timeout: 45_000, interval: 100 })
  const put = async (...objects: KubeObject[]) => {
    for (const object of objects) await world.put(object)
  }
  const curl = async (...words: string[]) => world.netns.run('curl', ['-sk', '--max-time', '30', ...words])
  const reloads = async () => JSON.parse(await world.health('/syncz')).reloads
  const statusOf = async (object: KubeObject) => JSON.stringify(JSON.parse(await world.api('GET', object)).status ?? {})
  const pair = (name: string) => {
    const [cert, key] = [join(world.dir, `${name}.crt`), join(world.dir, `${name}.key`)]
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=DNS:${name}`
    if (!existsSync(cert))
      execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', cert], { stdio: 'ignore' })
    return { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8'), files: [cert, key] as const }
  }
  const overTls = async (name: string, port: number, ...words: string[]) => {
    const { stdout, stderr } = await curl(
      '-v',
      '--resolve',
      `${name}:${port}:127.0.0.1`,
      ...words,
      `https://${name}:${port}/tea.Pot/Pour`,
    )
    return [/subject: CN ?= ?(.*)/.exec(stderr), /< HTTP\S+ (\d+)/.exec(stderr), /"name":"(\w+)"/.exec(stdout)]
      .flatMap((match) => match?.[1] ?? [])
      .join(' ')
  }
  const httpsListener = (name: string, secret: string) => ({
    name,
    hostname: `${name}.test`,
    protocol: 'HTTPS',
    port: 443,
    tls: { certificateRefs: [{ name: secret }] },
  })
  const caRefs = (name: string) => ({ caCertificateRefs: [{ group: '', kind: 'ConfigMap', name }] })
  /** Creates a Gateway with a route, and returns the port to which its EndpointSlice leads. */
  const ownAddress = async (name: string, listener: object, rules: RouteRule[], spec = {}) => {
    const object = gateway(`shop/${name}`, [listener], spec)
    await put(httpRoute(`shop/${name}`, rules, { parentRefs: [{ name }], hostnames: [] }), object)
    const slice = async () =>
      JSON.parse(await world.api('GET', { kind: 'EndpointSlice', metadata: { namespace: 'shop' } })).items.find(
        (one: KubeObject) => one.metadata?.name?.startsWith(`gateway-${name}-`),
      )
    await poll(slice).toMatchObject({ endpoints: [{ addresses: ['10.20.3.9'] }], ports: [{ protocol: 'TCP' }] })
    await poll(() => statusOf(object)).toContain('"reason":"Programmed"')
    return (await slice()).ports[0].port as number
  }

  beforeAll(async () => {
    world = await startWorld({
      label: 'gateway',
      objects: [
        ...['shop', 'ingress', 'other'].map((name) => namespace(name)),
        ...gatewayObjects.filter((one) => !gatewayKindOf(one)),
        ...serviceAt('controller', '10.20.3.9'),
        ...['moody', 'h2c', 'tls'].flatMap((name, at) => serviceAt(name, '10.20.3.4', 9000 + at)),
        ...serviceAt('declared', '10.20.3.4', 9001).map((one) =>
          one.kind === 'Service'
            ? { ...one, spec: { ...one.spec, ports: [{ ...one.spec.ports[0], appProtocol: 'kubernetes.io/h2c' }] } }
            : one,
        ),
        // With one worker, a change that one request has seen holds for the next.
        settingsOf({ 'worker-processes': '1' }),
      ],
      flags: [
        '--enable-gateway-api',
        '--shared-gateways=shop/edge,shop/secure,other/*',
        '--gateway-service-type=ClusterIP',
        '--gateway-endpoints-service=shop/controller',
        '--publish-status-address=192.0.2.1',
        '--configmap=shop/settings',
      ],
    })
    await startDaemon({
      daemon: 'test/ingress/gateway-backend-child.ts',
      netns: world.netns,
      args: pair('backend.test').files,
      isReady: async () => (await curl('10.20.3.4:9000')).exitCode === 0,
      readyLimitMs: 90_000,
    })
    // The CRDs arrive after the controller has started.
    await world.until('200 one', 'both.test')
    const objects = gatewayObjects.filter(gatewayKindOf)
    await put(...gatewayApiDefinitions(), ...objects)
    for (const object of objects)
      await world.daemon.waitUntil(async () => (await statusOf(object)).includes('"reason":"Accepted"'), 45_000)
    await oldWorkersGone()
  }, 240_000)
  afterAll(() => world?.close())
  afterEach(({ task }) => {
    if (task.result?.state === 'fail') console.log(world.daemon.output().slice(-1500))
  })

  // After a reload the old worker still accepts connections for a moment.
  async function oldWorkersGone() {
    const { pid } = JSON.parse(await world.health('/syncz'))
    await world.daemon.waitUntil(() => /^\d+ $/.test(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 45_000)
  }

  const answersAllCases = () =>
    it.each(gatewayCases.map(([request, answer, headers = {}]) => ({ request, answer, headers })))(
      '$request is $answer',
      async ({ request, answer, headers }) => {
        const { method, host, path } = parseCaseRequest(request)
        const sent = Object.entries({ host, ...headers.sent }).flatMap(([name, value]) => ['-H', `${name}: ${value}`])
        const [head = '', body = ''] = (
          await curl('-i', '--path-as-is', '-X', method, ...sent, `127.0.0.1${path}`)
        ).stdout.split('\r\n\r\n')
        const header = (name: string) => new RegExp(`^${name}: (.*)`, 'im').exec(head)?.[1] ?? ''
        const echo = body.startsWith('{') ? JSON.parse(body) : undefined
        expect(echo ? `${echo.name} ${echo.path}` : `${head.split(' ')[1]} ${header('location')}`.trim()).toBe(answer)
        for (const [name, value] of Object.entries(headers.upstream ?? {}))
          expect(echo.headers[name] ?? '', name).toBe(value)
        for (const [name, value] of Object.entries(headers.response ?? {})) expect(header(name), name).toBe(value)
      },
    )

  answersAllCases()

  it('reports addresses, dropped rules and hosts that an Ingress keeps', async () => {
    await poll(() => statusOf(gateway('shop/edge'))).toContain('192.0.2.1')
    expect(await statusOf(httpRoute('shop/broken', []))).toMatch(/BackendNotFound.*Dropped Rule/)
    expect(await statusOf(httpRoute('shop/both', []))).toMatch(/ShadowedByIngress.*Ingress shop\/both serves both.test/)
  })

  it('changes hosts, weights, filters, listeners and certificates without a reload', async () => {
    const before = await reloads()
    await world.api('DELETE', site('both'))
    await world.until('200 two', 'both.test')
    await put(
      httpRoute('shop/live', [
        {
          backendRefs: [
            { name: 'one', port: 80, weight: 3 },
            { name: 'absent', port: 80 },
          ],
        },
      ]),
    )
    await world.until('200 one', 'live.test')
    const { stdout } = await curl('-H', 'Host: live.test', '127.0.0.1/[1-200]')
    expect(Math.abs((stdout.match(/"name":"one"/g)?.length ?? 0) - 150)).toBeLessThan(10)
    const mirror = (percent: number) => ({
      type: 'RequestMirror',
      requestMirror: { percent, backendRef: { name: 'moody', port: 80 } },
    })
    await put(
      httpRoute('shop/live', [
        ruleTo('two', {}, setHeader('A', 'b'), mirror(0)),
        ruleTo('two', prefix('/copied'), mirror(0), mirror(100)),
      ]),
    )
    await world.until('200 two', 'live.test', '/private')
    await world.until('200 two', 'live.test', '/copied?a', '-d', 'body')
    await poll(async () => (await curl('10.20.3.4:9000/seen')).stdout).toMatch(/^(?!.*private).*\/copied\?a/)
    await put(
      tlsSecret('live', pair('first')),
      gateway('shop/secure', [httpsListener('live', 'live'), httpsListener('grpc', 'live')]),
      httpRoute('shop/live', [ruleTo('one')], { parentRefs: [{ name: 'secure' }] }),
    )
    await poll(() => overTls('live.test', 443)).toBe('first 200 one')
    expect(await overTls('grpc.test', 443, '-H', 'Host: live.test')).toBe('first 421')
    await put(
      tlsSecret('live', pair('second')),
      gatewayObject('GRPCRoute', 'shop/grpc', {
        parentRefs: [{ name: 'secure', sectionName: 'grpc' }],
        rules: [ruleTo('h2c', { method: { method: 'Pour' } })],
      }),
    )
    await poll(() => overTls('grpc.test', 443)).toBe('second 200 h2c')
    await world.api('DELETE', httpRoute('shop/live', []))
    await poll(() => overTls('live.test', 443)).toBe('second 404')
    expect(await reloads()).toBe(before)
  })

  it('leaves the health check to nginx when a route has no hostname', async () => {
    const route = httpRoute('shop/all', [ruleTo('two')], { hostnames: [] })
    await put(route)
    await world.until('200 two', 'unknown.test')
    await world.until('200', 'unknown.test', '/healthz')
    await world.api('DELETE', route)
    await world.until('404', 'unknown.test')
  })

  it('rejects a regex that only nginx cannot compile, and serves the other routes of its host', async () => {
    const route = httpRoute(
      'shop/huge',
      [ruleTo('two', { path: { type: 'RegularExpression', value: '/((ab){9999}){9999}' } })],
      { hostnames: ['match.test'] },
    )
    await put(route)
    await poll(() => statusOf(route)).toContain('nginx rejects the regular expression')
    await world.until('200 one', 'match.test')
  })

  it('cuts traffic when a ReferenceGrant is revoked', async () => {
    const grant = gatewayObject('ReferenceGrant', 'shop/grant', {
      from: [{ group: gatewayGroup, kind: 'HTTPRoute', namespace: 'other' }],
      to: [{ group: '', kind: 'Service' }],
    })
    const route = httpRoute('other/far', [{ backendRefs: [{ namespace: 'shop', name: 'one', port: 80 }] }])
    await put(gateway('other/edge', [{ hostname: 'far.test' }]), route, grant)
    await world.until('200 one', 'far.test')
    await world.api('DELETE', grant)
    await world.until('500', 'far.test')
    await poll(() => statusOf(route)).toContain('RefNotPermitted')
  })

  it('retries, times out, asks an authentication service and limits the rate', async () => {
    await put(
      configMap('sso', { 'auth-url': 'http://10.20.3.4:9000/auth' }),
      configMap('slow', { 'limit-rpm': '1', 'limit-burst-multiplier': '1' }),
      httpRoute('shop/moody', [
        { ...ruleTo('moody'), retry: { codes: [503], attempts: 2 } },
        { ...ruleTo('moody', prefix('/request')), timeouts: { request: '300ms' }, retry: { attempts: 1000 } },
        { ...ruleTo('moody', prefix('/backend')), timeouts: { backendRequest: '300ms' } },
        ruleTo('one', prefix('/sso'), extensionRef('sso'), setHeader('Cookie', 'session=1')),
        ruleTo('one', prefix('/slow'), extensionRef('slow')),
      ]),
    )
    await world.until('401', 'moody.test', '/sso')
    await world.until('200 one', 'moody.test', '/sso', '-b', 'session=1')
    await world.until('200 one', 'moody.test', '/slow')
    await world.until('503', 'moody.test', '/slow')
    await oldWorkersGone()
    expect(await world.ask('moody.test', '/?fail=2', '--max-time', '30')).toBe('200 moody')
    expect(await world.ask('moody.test', '/?fail=3', '--max-time', '30')).toBe('503 moody')
    await world.until('504', 'moody.test', '/request/hang')
    await world.until('504', 'moody.test', '/backend/hang')
    const partialFile = 18
    await poll(async () => (await curl('-H', 'Host: moody.test', '127.0.0.1/request/drip')).exitCode).toBe(partialFile)
  })

  it('carries WebSocket upgrades, and speaks h2c to a Service that asks for it', async () => {
    await put(
      httpRoute('shop/protocols', [
        ruleTo('moody'),
        ruleTo('moody', prefix('/filtered'), setHeader('A', 'b')),
        ruleTo('declared', prefix('/h2c')),
      ]),
    )
    await world.until('200 h2c', 'protocols.test', '/h2c')
    const upgrade = ['Host: protocols.test', 'Connection: Upgrade', 'Upgrade: websocket'].flatMap((line) => [
      '-H',
      line,
    ])
    for (const path of ['/', '/filtered'])
      expect((await curl('-i', ...upgrade, `127.0.0.1${path}`)).stdout).toMatch(
        /^HTTP\/1.1 101 .*upgraded to websocket/s,
      )
  })

  it('keeps Gateways with their own Service apart, and redirects to their public port', async () => {
    const moved = {
      matches: [prefix('/moved')],
      filters: [{ type: 'RequestRedirect', requestRedirect: { hostname: 'new.test' } }],
    }
    const [left, right] = [
      await ownAddress('left', { port: 8080 }, [ruleTo('one'), moved]),
      await ownAddress('right', { port: 8080 }, [ruleTo('two')]),
    ]
    await poll(async () => (await curl(`127.0.0.1:${left}`)).stdout).toMatch(/"name":"one".*"x-forwarded-port":"8080"/)
    await poll(async () => (await curl('-H', 'Host: match.test', `127.0.0.1:${right}`)).stdout).toContain(
      '"name":"two"',
    )
    await poll(async () => (await curl('-i', `127.0.0.1:${left}/moved`)).stdout).toContain('http://new.test:8080/moved')
    await world.until('404', 'unknown.test')
  })

  it('admits a certificate that fails verification under AllowInsecureFallback', async () => {
    const [, key] = pair('lax').files
    const unfit = join(world.dir, 'unfit.crt')
    execFileSync('openssl', [
      'req',
      '-x509',
      '-key',
      key,
      '-subj',
      '/CN=unfit',
      '-addext',
      'extendedKeyUsage=serverAuth',
      '-out',
      unfit,
    ])
    await put(tlsSecret('lax', pair('lax')), configMap('lax', { 'ca.crt': readFileSync(unfit, 'utf8') }))
    const port = await ownAddress('lax', { ...httpsListener('lax', 'lax'), hostname: undefined }, [ruleTo('one')], {
      tls: { frontend: { default: { validation: { ...caRefs('lax'), mode: 'AllowInsecureFallback' } } } },
    })
    for (const version of ['--http1.1', '--http2'])
      await poll(
        async () =>
          (await curl(version, '--cert', unfit, '--key', key, '-d', 'cup', `https://127.0.0.1:${port}`)).stdout,
      ).toContain('"received":"cup","method":"POST"')
  })

  it('verifies clients and backends, and survives a damaged CA bundle', async () => {
    const backend = pair('backend.test')
    const policy = (hostname: string, ca: string) =>
      gatewayObject('BackendTLSPolicy', 'shop/tls', {
        targetRefs: [{ group: '', kind: 'Service', name: 'tls' }],
        validation: { hostname, ...caRefs(ca) },
      })
    await put(tlsSecret('pair', backend), configMap('ca', { 'ca.crt': backend.cert }), policy('backend.test', 'ca'))
    const port = await ownAddress('mutual', httpsListener('mutual', 'pair'), [ruleTo('tls')], {
      tls: { frontend: { default: { validation: caRefs('ca') } }, backend: { clientCertificateRef: { name: 'pair' } } },
    })
    const as = (name: string) =>
      overTls('mutual.test', port, '--cert', pair(name).files[0], '--key', pair(name).files[1])
    await poll(() => as('backend.test')).toBe('backend.test 200 tls')
    expect(await as('stranger')).toBe('backend.test')
    expect(await overTls('mutual.test', port)).toBe('backend.test')
    await put(policy('wrong.test', 'ca'))
    await poll(() => as('backend.test')).toBe('backend.test 502')
    await put(
      configMap('damaged', {
        'ca.crt': `${backend.cert}-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`,
      }),
      policy('backend.test', 'damaged'),
    )
    await poll(() => statusOf(policy('', ''))).toContain('ca.crt is not a valid PEM certificate')
    await poll(() => as('backend.test')).toBe('backend.test 500')
    await put(policy('backend.test', 'ca'))
    await poll(() => as('backend.test')).toBe('backend.test 200 tls')
  })

  it('keeps serving Gateways when a catch-all Ingress needs server blocks', async () => {
    const all = httpRoute('shop/all', [ruleTo('two')], { hostnames: [] })
    await put(
      all,
      site('catch-all', { 'ssl-ciphers': 'HIGH' }, { host: '', service: 'one' }),
      site('wild', {}, { host: '*.wild.test', service: 'moody' }),
    )
    await poll(() => statusOf(all)).toContain('Ingress shop/catch-all serves all other hosts')
    await world.until('200 moody', 'a.wild.test', '/long')
    await world.until('200 one', 'unknown.test')
    await world.until('200 two', 'team.test')
    await world.until('401', 'guard.test', '/basic')
    await poll(() => overTls('grpc.test', 443)).toBe('second 200 h2c')
    const port = await ownAddress('spared', {}, [ruleTo('two', {}, setHeader('A', 'b'))])
    await poll(async () => (await curl(`127.0.0.1:${port}`)).stdout).toContain('"name":"two"')
    for (const name of ['wild', 'catch-all']) await world.api('DELETE', site(name))
    await world.until('200 two', 'unknown.test')
    await world.api('DELETE', all)
    await world.until('404', 'unknown.test')
  })

  describe('with a ConfigMap that gives every Ingress host a server block', () => {
    const settings = {
      'worker-processes': '1',
      'ssl-reject-handshake': 'true',
      'server-snippet': 'location /metrics { return 410; } if ($server_name = gone.wild.test) { return 451; }',
      'location-snippet': 'grpc_read_timeout 1h; more_set_input_headers "Edge: 1";',
    }
    beforeAll(async () => {
      await put(site('both', {}, { service: 'one' }), settingsOf(settings))
      await world.until('410', 'match.test', '/metrics')
      await world.until('200 one', 'both.test')
      await world.daemon.waitUntil(
        async () => (await curl('-H', 'Host: match.test', '127.0.0.1')).stdout.includes('"edge":"1"'),
        45_000,
      )
      await oldWorkersGone()
    })

    answersAllCases()

    it('adds a host without a reload, and leaves other hosts to the default backend', async () => {
      const before = await reloads()
      await put(httpRoute('shop/late', [ruleTo('two')]))
      await world.until('200 two', 'late.test')
      expect(await reloads()).toBe(before)
      await world.until('451', 'gone.wild.test')
      await world.until('404', 'unknown.test')
      await world.until('200', 'unknown.test', '/healthz')
    })

    it('gives a solver Ingress only its path of a routed host', async () => {
      const token = '/.well-known/acme-challenge/t0ken'
      const solver = site('solver', {}, { host: 'renewed.test', service: 'one', paths: [[token, 'Exact']] })
      await put(httpRoute('shop/renewed', [ruleTo('two')]), solver)
      await world.until('200 one', 'renewed.test', token)
      await oldWorkersGone()
      const page = async (path: string) => (await curl('-H', 'Host: renewed.test', `127.0.0.1${path}`)).stdout
      expect(await page('/')).toContain('"name":"two"')
      expect(await page(token)).toMatch(/"name":"one".*"edge":"1"/s)
      await world.api('DELETE', solver)
      await world.until('200 two', 'renewed.test', token)
    })

    it('rejects the handshake for unknown names', async () => {
      const port = await ownAddress('strict', httpsListener('strict', 'live'), [ruleTo('one')])
      await poll(() => overTls('strict.test', port)).toBe('second 200 one')
      await poll(() => overTls('grpc.test', 443)).toBe('second 200 h2c')
      for (const one of [443, port]) expect(await overTls('match.test', one)).toBe('')
    })

    it("runs a snippet's Lua access check for rules with filters", async () => {
      await put(
        settingsOf({
          ...settings,
          'server-snippet': 'access_by_lua_block { if ngx.var.arg_bad then ngx.exit(403) end }',
        }),
      )
      await world.until('403', 'rewrite.test', '/strip?bad=1')
      await world.until('200 one', 'rewrite.test', '/strip')
    })

    it('serves only Ingresses under a snippet that routes cannot have', async () => {
      await put(settingsOf({ 'location-snippet': 'header_filter_by_lua_block { ngx.header.a = nil }' }))
      await poll(() => statusOf(gateway('shop/edge'))).toContain('uses header_filter_by_lua_block')
      await world.until('404', 'match.test')
      await world.until('200 one', 'both.test')
    })
  })
})
