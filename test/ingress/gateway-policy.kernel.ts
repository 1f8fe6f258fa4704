// ExternalAuth filters, a Gateway's parameters, and TLS passthrough beside HTTPS, through the daemon and a real nginx.

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { extensionRef, gateway, gatewayObject, httpRoute, namespace, ruleTo } from '@kubewire/kube-model/testing'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { configMap, passwords, prefix } from './gateway-cases.ts'
import { serviceAt, settingsOf, site, tlsSecret } from './sites.ts'
import { startWorld, type World } from './world.ts'

const missing = whyNoIngress()
if (missing !== undefined) console.log(`gateway-policy.kernel.ts is skipped: ${missing}`)

const token = '/.well-known/acme-challenge/t0ken'
const parameters = (name) => ({ infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name } } })
const asks = (name, http = {}) => ({
  type: 'ExternalAuth',
  externalAuth: { protocol: 'HTTP', backendRef: { name, port: 80 }, http },
})
const https = { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'edge' }] } }
const passing = { name: 'tls', protocol: 'TLS', port: 443, hostname: 'db.test', tls: { mode: 'Passthrough' } }
const listed = {
  path: '/check/$uri',
  allowedHeaders: ['Cookie', 'X-Forwarded-For'],
  allowedResponseHeaders: ['X-User', 'X-Role', 'X-Asked', 'X-Token'],
}
const staff = {
  'auth-type': 'basic',
  'auth-secret': 'users',
  'allowlist-source-range': '10.20.3.0/24',
  'use-gzip': 'true',
}

describe.skipIf(missing !== undefined)('access rules of routes and Gateways', () => {
  let world: World
  const poll = (ask) => expect.poll(ask, { timeout: 45_000, interval: 100 })
  const put = async (...objects) => {
    for (const object of objects) await world.put(object)
  }
  const curl = async (...words) => (await world.netns.run('curl', ['-sk', '--max-time', '30', ...words])).stdout
  const statusOf = async (object) => JSON.stringify(JSON.parse(await world.api('GET', object)).status ?? {})
  const ask = (host, path, ...words) => world.ask(host, path, '--max-time', '30', '--path-as-is', ...words)
  const fetchAll = async (host, path, ...words) => {
    const [head, body] = (await curl('-i', '-H', `Host: ${host}`, ...words, `127.0.0.1${path}`)).split('\r\n\r\n')
    return { head, echo: body.startsWith('{') ? JSON.parse(body) : undefined }
  }
  const saying = (status) => ['-H', `Authorization: ${status}`]

  beforeAll(async () => {
    world = await startWorld({
      label: 'policy',
      objects: [
        ...['shop', 'ingress'].map((name) => namespace(name)),
        ...gatewayApiDefinitions(),
        ...serviceAt('one', '10.20.3.4'),
        ...serviceAt('two', '10.20.3.5'),
        ...serviceAt('controller', '10.20.3.9'),
        ...serviceAt('down', '10.20.3.4', 9999),
        ...['sso', 'page', 'tls', 'sso-tls'].flatMap((name, at) => serviceAt(name, '10.20.3.4', 9000 + at)),
        passwords,
        configMap('staff', staff),
        configMap('narrow', { 'allowlist-source-range': '10.20.3.5,127.0.0.1' }),
        configMap('either', { 'allowlist-source-range': '0.0.0.0/0', satisfy: 'any' }),
        configMap('unverified', { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }),
        settingsOf({ 'worker-processes': '1' }),
      ],
      flags: [
        ...['--enable-gateway-api', '--shared-gateways=shop/edge,shop/staff', '--enable-ssl-passthrough'],
        ...['--gateway-service-type=ClusterIP', '--gateway-endpoints-service=shop/controller'],
        ...['--publish-status-address=192.0.2.1', '--configmap=shop/settings'],
      ],
    })
    const pair = (name) => {
      const files = ['crt', 'key'].map((ending) => join(world.dir, `${name}.${ending}`))
      const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=DNS:${name}`
      execFileSync('openssl', [...request.split(' '), '-out', files[0], '-keyout', files[1]], { stdio: 'ignore' })
      return { files, cert: readFileSync(files[0], 'utf8'), key: readFileSync(files[1], 'utf8') }
    }
    const backend = pair('backend.test')
    await startDaemon({
      daemon: 'test/ingress/gateway-policy-child.ts',
      netns: world.netns,
      args: backend.files,
      isReady: async () => (await curl('https://10.20.3.4:9003')) !== '',
      readyLimitMs: 90_000,
    })
    await put(
      gatewayObject('GatewayClass', 'kubewire', { controllerName: 'kubewire/ingress-ts' }),
      tlsSecret('edge', pair('edge')),
      configMap('ca', { 'ca.crt': backend.cert }),
      gatewayObject('BackendTLSPolicy', 'shop/sso', {
        targetRefs: [{ group: '', kind: 'Service', name: 'sso-tls' }],
        validation: { hostname: 'backend.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
      }),
      gateway('shop/edge', [{}, https]),
      gateway('shop/staff', [{ hostname: 'staff.test' }], parameters('staff')),
      httpRoute('shop/app', [
        ruleTo('one', {}, asks('sso', listed)),
        ruleTo('one', prefix('/all'), asks('sso')),
        ruleTo('page', prefix('/page'), asks('sso')),
        ruleTo('one', prefix('/down'), asks('down')),
        ruleTo('one', prefix('/secure'), asks('sso-tls')),
        ruleTo('tls', prefix('/unverified'), extensionRef('unverified')),
        ruleTo('page', prefix('/open')),
      ]),
      httpRoute(
        'shop/staff',
        [
          ruleTo('page'),
          ruleTo('one', prefix('/narrow'), extensionRef('narrow')),
          ruleTo('one', prefix('/either'), extensionRef('either')),
          ruleTo('one', prefix('/.well-known/acme-challenge')),
          ruleTo('two', { path: { type: 'Exact', value: token } }),
        ],
        { parentRefs: [{ name: 'staff' }] },
      ),
    )
    await world.until('302', 'app.test')
    await world.until('403', 'staff.test')
    const { pid } = JSON.parse(await world.health('/syncz'))
    await world.daemon.waitUntil(() => /^\d+ $/.test(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 45_000)
  }, 240_000)
  afterAll(() => world?.close())
  afterEach(({ task }) => {
    if (task.result?.state === 'fail') console.log(world.daemon.output().slice(-1500))
  })

  it('ExternalAuth sends the method, the path and the allowed headers, and copies the listed ones', async () => {
    const sent = ['Cookie: s=1', 'Other: 1', 'X-Forwarded-For: 192.0.2.9', 'X-Role: admin', 'X_User: root']
    const { head, echo } = await fetchAll(
      'app.test:8080',
      '/a%2Fb?c',
      '-d',
      'cup',
      ...saying(200),
      ...sent.flatMap((line) => ['-H', line]),
    )
    expect(JSON.parse(echo.headers['x-asked'])).toEqual({
      method: 'POST',
      url: '/check/$uri/a%2Fb?c',
      headers: {
        host: 'app.test:8080',
        authorization: '200',
        cookie: 's=1',
        'content-length': '0',
        'x-forwarded-for': '127.0.0.1',
        'x-ingress-hops': '1',
      },
    })
    expect(echo).toMatchObject({ received: 'cup', headers: { 'x-user': 'ann', 'x-token': 't'.repeat(6000) } })
    expect(Object.keys(echo.headers).filter((name) => /^x.role|^x_user/.test(name))).toEqual([])
    expect(head).toMatch(/set-cookie: a=1\r\nset-cookie: b=2/i)
  })

  it('ExternalAuth without a list copies all headers but those of the response itself', async () => {
    const { echo } = await fetchAll('app.test', '/all', '-d', 'cup', '-H', 'X_User: root', ...saying(200))
    expect(echo.headers).toMatchObject({
      'x-user': 'ann',
      host: 'app.test',
      'content-length': '3',
      'content-type': 'application/x-www-form-urlencoded',
    })
    expect(Object.keys(echo.headers).filter((name) => /set-cookie|x_user/.test(name))).toEqual([])
  })

  it('ExternalAuth lets only 200 pass, and gives the client the redirect or the challenge', async () => {
    const answers = []
    for (const status of [204, 302, 401, 403, 429, 503])
      answers.push(await ask('app.test', '/page/denied', ...saying(status)))
    expect(answers).toEqual(['403', '302', '401', '403', '429', '500'])
    expect((await fetchAll('app.test', '/page/denied')).head).toMatch(
      /^(?=.*location: \/sign-in\r)(?=.*set-cookie: b=2)/is,
    )
    expect((await fetchAll('app.test', '/page/denied', ...saying(401))).head).toMatch(/www-authenticate: Bearer/i)
    expect(await ask('app.test', '/page/denied%2Fa/../../page/denied', ...saying(200))).toBe('400')
    expect(await ask('app.test', '/down', ...saying(200))).toBe('500')
    expect(await ask('app.test', '/page/admitted', ...saying(200))).toBe('200 page')
    expect(await curl('10.20.3.4:9001/seen')).toBe('/page/admitted')
  })

  it('ExternalAuth works over HTTP/2, and with a BackendTLSPolicy', async () => {
    const url = [
      '--http2',
      '-w',
      '%{http_version} %{http_code}',
      '--resolve',
      'app.test:443:127.0.0.1',
      'https://app.test/secure',
    ]
    expect(await curl(...url)).toBe('2 302')
    expect(await curl(...saying(200), ...url)).toMatch(/"x-user":"ann".*2 200$/s)
  })

  it('reaches an HTTPS backend without verification', async () => {
    expect(await ask('app.test', '/unverified')).toBe('200 tls')
  })

  const from = (address) => ['--interface', address, '-u', 'ann:tea']

  it("applies a Gateway's allow list, password and compression, and a route can only narrow them", async () => {
    expect(await ask('staff.test', '/', '--interface', '10.20.3.4')).toBe('401')
    expect(await ask('staff.test', '/', ...from('10.20.3.4'))).toBe('200 page')
    expect(await ask('staff.test', '/narrow', ...from('10.20.3.5'))).toBe('200 one')
    for (const address of ['10.20.3.4', '127.0.0.1'])
      expect(await ask('staff.test', '/narrow', ...from(address))).toBe('403')
    expect(await ask('staff.test', '/either')).toBe('500')
    await poll(() => statusOf(httpRoute('shop/staff', []))).toContain('IncompatibleFilters')
    const encoding = (host, path) =>
      curl(
        '--compressed',
        '-o',
        '/dev/null',
        '-w',
        '%header{content-encoding}',
        '-H',
        `Host: ${host}`,
        ...from('10.20.3.4'),
        `127.0.0.1${path}`,
      )
    expect([await encoding('staff.test', '/'), await encoding('app.test', '/open')]).toEqual(['gzip', ''])
  })

  it('lets an ACME challenge pass them, and nothing like it', async () => {
    expect(await ask('staff.test', token)).toBe('200 two')
    for (const words of [[`/admin/..${token}`], [`${token}?page=admin`], [token, '-d', 'a']])
      expect(await ask('staff.test', ...words)).toBe('403')
    expect(await ask('staff.test', `${token}2`, '--interface', '10.20.3.4')).toBe('401')
  })

  it('gives a solver Ingress only its path of a routed host', async () => {
    await put(site('solver', {}, { host: 'app.test', service: 'two', paths: [[token, 'ImplementationSpecific']] }))
    await world.until('200 two', 'app.test', token)
    expect(await ask('app.test', '/open')).toBe('200 page')
    expect(await ask('app.test', `${token}/more`)).toBe('302')
    expect(await curl('-v', '--stderr', '-', '--resolve', 'app.test:443:127.0.0.1', 'https://app.test/open')).toMatch(
      /CN ?= ?edge.*"page"/s,
    )
  })

  /** The certificate, the backend and the client's address as the backend is told. */
  const overTls = async (name, port, address) => {
    const text = await curl(
      '-v',
      '--stderr',
      '-',
      '--interface',
      address,
      '--resolve',
      `${name}:${port}:127.0.0.1`,
      `https://${name}:${port}/`,
    )
    return [/subject: CN ?= ?(.*)/, /"name":"(\w+)"/, /"x-real-ip":"(.*?)"/]
      .flatMap((one) => one.exec(text)?.[1] ?? [])
      .join(' ')
  }
  const routesOf = (name) => [
    gatewayObject('TLSRoute', `shop/${name}`, {
      parentRefs: [{ name }],
      hostnames: ['db.test'],
      rules: [{ backendRefs: [{ name: 'tls', port: 80 }] }],
    }),
    httpRoute(`shop/${name}`, [ruleTo('one')], { parentRefs: [{ name }], hostnames: ['www.test'] }),
  ]

  it('passes TLS through on the HTTPS port of the shared address', async () => {
    await put(gateway('shop/edge', [{}, https, passing]), ...routesOf('edge'))
    await poll(() => overTls('db.test', 443, '10.20.3.5')).toBe('backend.test tls')
    await poll(() => overTls('www.test', 443, '10.20.3.5')).toBe('edge one 10.20.3.5')
  })

  it("passes TLS through on the HTTPS port of a Gateway's Service, under its allow list", async () => {
    const mixed = gateway('shop/mixed', [https, passing], parameters('mixed'))
    await put(configMap('mixed', { 'allowlist-source-range': '10.20.3.5' }), mixed, ...routesOf('mixed'))
    const ports = async () => {
      const { items } = JSON.parse(await world.api('GET', { kind: 'EndpointSlice', metadata: { namespace: 'shop' } }))
      return (
        items.find(({ metadata }) => metadata.name.startsWith('gateway-mixed-'))?.ports.map(({ port }) => port) ?? []
      )
    }
    const through = async (name, address) =>
      (await Promise.all((await ports()).map((port) => overTls(name, port, address)))).join()
    await poll(() => through('db.test', '10.20.3.5')).toBe('backend.test tls')
    await poll(() => through('www.test', '10.20.3.5')).toBe('edge one 10.20.3.5')
    expect([await through('db.test', '10.20.3.4'), await through('www.test', '10.20.3.4')]).toEqual(['', 'edge'])
    await poll(async () => JSON.parse(await statusOf(mixed)).conditions).toContainEqual(
      expect.objectContaining({ type: 'Programmed', status: 'True' }),
    )
    await put(gateway('shop/mixed', [https], parameters('mixed')))
    await poll(() => through('db.test', '10.20.3.5')).toBe('edge')
    await poll(() => through('www.test', '10.20.3.5')).toBe('edge one 10.20.3.5')
  })

  it('stops serving a Gateway whose password Secret is gone, until it is back', async () => {
    await world.api('DELETE', passwords)
    await world.until('503', 'staff.test', '/', ...from('10.20.3.4'))
    await poll(() => statusOf(gateway('shop/staff'))).toMatch(/InvalidParameters/)
    await put(passwords)
    await world.until('200 page', 'staff.test', '/', ...from('10.20.3.4'))
  })
})
