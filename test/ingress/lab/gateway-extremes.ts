// The longest and oddest valid values of the Gateway API fields that reach nginx.conf or name a file.
// Source of the limits: the experimental CRDs of Gateway API 1.7.

import assert from 'node:assert/strict'
import { connect } from 'node:tls'
import { makePair } from '../../deploy/canaries.ts'
import { podPort, startBackends, streamService, tcp, tls } from './gateways.ts'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, gatewayApi, ingress, route, service, times } from './objects.ts'
import { pairSecret } from './victim.ts'

/** A DNS name, and so also an object's name, of 253 characters. */
const longName = (first: string) => [first.padEnd(63, 'a'), 'b'.repeat(63), 'c'.repeat(63), 'd'.repeat(61)].join('.')
const namespace = 'n'.repeat(63)
const serviceName = (at: number) => `s${at}`.padEnd(63, 's')
const backendRefs = [{ name: serviceName(0), port: 80 }]
const weighted = times(16, (at) => ({ name: serviceName(at), port: 80, weight: at === 0 ? 1_000_000 : at % 3 }))
/** Words that have a meaning in `map` and `server_name`, and the extremes of length. */
const oddHostnames = [
  'default',
  'include',
  'hostnames',
  'volatile',
  'hostname',
  '0',
  'x'.repeat(253),
  '*.z',
  `*.${longName('w').slice(2)}`,
]
const [secretName, caName, edge] = ['pair', 'ca', 'edge'].map(longName)
const certificateRefs = [{ name: secretName }]
const caCertificateRefs = [{ group: '', kind: 'ConfigMap', name: caName }]

const object = (kind, name, spec) => ({ apiVersion: gatewayApi, kind, metadata: { namespace, name }, spec })
const httpRoute = (hostname, rules, spec = {}) =>
  route(namespace, longName(hostname.split('.')[0]), { hostnames: [hostname], rules, ...spec })
const ownGateway = (listeners, spec = {}) => {
  const one = gateway(namespace, edge, listeners)
  return { ...one, spec: { ...one.spec, ...spec } }
}
const streamRoute = (kind, name, sectionName, hostnames?) =>
  object(kind, longName(name), {
    parentRefs: [{ name: edge, sectionName }],
    hostnames,
    rules: [{ backendRefs: weighted }],
  })
const tlsPolicy = (name) =>
  object('BackendTLSPolicy', longName('policy'), {
    targetRefs: [{ group: '', kind: 'Service', name }],
    validation: { hostname: longName('backend'), caCertificateRefs },
  })
const externalAuth = (allowedHeaders, name = serviceName(0)) => ({
  type: 'ExternalAuth',
  externalAuth: {
    protocol: 'HTTP',
    backendRef: { name, port: 80 },
    http: { path: "/!$&'()*+,;=:@%2e".padEnd(1024, '$'), allowedHeaders, allowedResponseHeaders: allowedHeaders },
  },
})
const extension = (name) => ({ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name } })
const parametersRef = { group: '', kind: 'ConfigMap', name: longName('parameters') }
const conditionsOf = (lab: Lab, { kind, metadata }) =>
  JSON.stringify(lab.api.get(kind, metadata.name, metadata.namespace).status)
const streamServices = () => times(16, (at) => streamService(serviceName(at), [addresses.victim], namespace)).flat()

async function apply(lab: Lab, ...objects) {
  await settle(lab, ...objects)
  return objects
}

async function portsOf(lab: Lab, ...names: string[]) {
  const ports = []
  for (const name of names) ports.push(await podPort(lab, edge, name))
  await settle(lab)
  return ports
}

/** Each case applies its objects, checks that they are served or say why not, and returns them. */
export const extremeCases = {
  'header names of an ExternalAuth filter': async (lab: Lab) => {
    const lists = [
      ...[46, 47, 110, 256].map((length) => ['X'.repeat(length)]),
      times(64, (at) => `x-${at}`.padEnd(256, 'y')),
      times(64, (at) => `x-${at}`.padEnd(46, 'y')),
      ['x-1', '_', '-', '0', 'a_b', 'A-B', 'a-b', 'Host', 'Connection', 'content_length', 'TE', 'X_Real_IP', 'Cookie'],
    ]
    const routes = lists.map((names, at) => httpRoute(`h${at}.test`, [{ backendRefs, filters: [externalAuth(names)] }]))
    const tooLong = httpRoute('long.test', [{ backendRefs, filters: [externalAuth(['x'.repeat(257)])] }])
    const objects = await apply(lab, ...routes, tooLong)
    for (const [at, [name]] of lists.entries()) {
      assert.equal(await get(`h${at}.test`, '/', { [name]: 'sent' }), '200 victim', name)
      const { url, headers } = lab.seen.victim.at(-2)
      assert.deepEqual([url.length, headers[name.toLowerCase()]], [1025, 'sent'])
    }
    assert.equal(await get('long.test'), '500')
    await until(() => /"False".*is not a header name/.test(conditionsOf(lab, tooLong)))
    return objects
  },

  'hostnames on the shared address': async (lab: Lab) => {
    const hostnames = [...oddHostnames, ...times(7, (at) => longName(`h${at}`))]
    const objects = await apply(lab, httpRoute('names.test', [{ backendRefs }], { hostnames }))
    for (const name of hostnames) assert.equal(await get(name.replace('*', 'a')), '200 victim', name)
    return objects
  },

  'paths, mirrors, retries and ExtensionRefs': async (lab: Lab) => {
    const [first, second] = ['first', 'second'].map(longName)
    const paths = [
      { type: 'RegularExpression', value: '/(a)|.'.padEnd(1024, '\\\\') },
      { type: 'RegularExpression', value: `/(?<host>b)|"'; #{}$ \t\né`.padEnd(1024, '"') },
      { type: 'PathPrefix', value: "/!$&'()*+,;=:@%00%0a%22%5c%7b".padEnd(1024, '$') },
      { type: 'Exact', value: '/'.padEnd(1024, '.a') },
      { type: 'PathPrefix', value: '/' },
    ]
    const mirrors = times(14, (at) => ({
      type: 'RequestMirror',
      requestMirror: { backendRef: backendRefs[0], percent: at % 2 },
    }))
    const rules = paths.map(({ type, value }) => ({
      matches: [{ path: { type, value } }],
      filters: [extension(first), extension(second), ...mirrors],
      backendRefs: [{ ...backendRefs[0], filters: mirrors }],
      retry: { codes: [403, 404, 429, 500, 502, 503, 504, 504], attempts: 2 ** 31 - 1 },
      timeouts: { request: '99999h99999m99999s99999ms' },
    }))
    const objects = await apply(
      lab,
      // With a variable that the router cannot know, the path stays in nginx.conf.
      configMap(namespace, first, {
        'rewrite-target': '/$1$remote_port',
        'limit-rps': '100',
        'limit-connections': '9',
      }),
      configMap(namespace, second, { affinity: 'cookie', 'auth-type': 'basic', 'auth-secret': longName('users') }),
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace, name: longName('users') },
        data: { auth: btoa('a:{PLAIN}b') },
      },
      httpRoute('paths.test', rules),
    )
    await until(() => conditionsOf(lab, objects.at(-1)) !== undefined)
    assert.doesNotMatch(conditionsOf(lab, objects.at(-1)), /False/)
    assert.equal(await get('paths.test'), '401')
    assert.equal(await get('paths.test', '/', { authorization: `Basic ${btoa('a:b')}` }), '200 victim')
    return objects
  },

  'regexes, which nginx may reject': async (lab: Lab) => {
    const patterns = ['/'.padEnd(2047, '😀'), '/((a{999}){999}){999}', '/(?<a>a)(?<a>b)', '/(?<=a+)b', '/\0']
    const filters = [extension('rewrite')]
    const routes = patterns.map((value, at) =>
      httpRoute(`r${at}.test`, [{ matches: [{ path: { type: 'RegularExpression', value } }], filters, backendRefs }]),
    )
    const method = { type: 'RegularExpression', service: '\\'.repeat(1024), method: '\\'.repeat(1024) }
    const grpc = { ...httpRoute('grpc.test', [{ matches: [{ method }], filters, backendRefs }]), kind: 'GRPCRoute' }
    const objects = await apply(
      lab,
      configMap(namespace, 'rewrite', { 'rewrite-target': '/$remote_port' }),
      httpRoute('plain.test', [{ filters, backendRefs }]),
      grpc,
      ...routes,
    )
    assert.equal(await get('plain.test'), '200 victim')
    for (const one of [grpc, ...routes]) await until(() => /"False"/.test(conditionsOf(lab, one)))
    return objects
  },

  'certificates, parameters and 64 listeners': async (lab: Lab) => {
    const https = { protocol: 'HTTPS', tls: { certificateRefs } }
    const listeners = [
      { name: longName('l'), port: 1 },
      { ...https, port: 65_535 },
      ...times(62, (at) => ({ ...https, port: 443, hostname: oddHostnames[at] ?? longName(`h${at}`) })),
    ]
    const frontend = { default: { validation: { caCertificateRefs, mode: 'AllowInsecureFallback' } } }
    const proxies = [
      '0.0.0.0/0',
      '::/0',
      '10.0.0.1/8',
      '10.0.0.0/8',
      'FD00::1/8',
      '1:2:3:4:5:6:7::/128',
      '255.255.255.255/8',
      '255.255.255.255/32',
    ]
    const classSpec = {
      controllerName: 'kubewire/ingress-ts',
      parametersRef: { ...parametersRef, namespace: 'ingress', name: 'class' },
    }
    const secure = { name: serviceName(1), port: 80 }
    const rules = [
      { backendRefs },
      { matches: [{ path: { value: '/tls' } }], backendRefs: [secure], filters: [externalAuth([], secure.name)] },
    ]
    const objects = await apply(
      lab,
      configMap('ingress', 'class', { 'gateway-keys': 'trusted-proxies, use-forwarded-proto' }),
      { ...object('GatewayClass', '', classSpec), metadata: { name: longName('class') } },
      configMap(namespace, parametersRef.name, { 'trusted-proxies': proxies.join(), 'use-forwarded-proto': 'true' }),
      ownGateway(listeners, {
        gatewayClassName: longName('class'),
        infrastructure: { parametersRef },
        tls: { frontend, backend: { clientCertificateRef: certificateRefs[0] } },
      }),
      ...service(namespace, secure.name, [addresses.victim]),
      tlsPolicy(secure.name),
      httpRoute('own.test', rules, { parentRefs: [{ name: edge }] }),
    )
    const [plain, port] = await portsOf(lab, 'http-1', 'https-65535')
    const headers = { host: 'own.test' }
    const createConnection = () =>
      connect({ port, host: '127.0.0.1', servername: 'own.test', rejectUnauthorized: false })
    assert.equal(await ask({ port: plain, headers }), '200 victim')
    assert.equal(await ask({ agent: undefined, createConnection, headers }), '200 victim')
    return objects
  },

  'TLS, TCP and UDP routes': async (lab: Lab) => {
    const passthrough = { protocol: 'TLS', tls: { mode: 'Passthrough' } }
    const terminate = { protocol: 'TLS', tls: { mode: 'Terminate', certificateRefs } }
    const listeners = [
      { name: 'tcp', protocol: 'TCP', port: 65_535 },
      { name: 'udp', protocol: 'UDP', port: 65_535 },
      { ...passthrough, name: 'raw', port: 1 },
      { ...terminate, name: 'mixed', port: 1, hostname: longName('mixed') },
    ]
    const hostnames = [...oddHostnames, ...times(1015, (at) => longName(`h${at}`))]
    const objects = await apply(
      lab,
      ...streamServices(),
      ownGateway(listeners, { tls: { backend: { clientCertificateRef: certificateRefs[0] } } }),
      tlsPolicy(serviceName(1)),
      streamRoute('TCPRoute', 'tcp', 'tcp'),
      streamRoute('UDPRoute', 'udp', 'udp'),
      streamRoute('TLSRoute', 'raw', 'raw', hostnames),
      streamRoute('TLSRoute', 'mixed', 'mixed', [longName('mixed')]),
    )
    const [plain, sni] = await portsOf(lab, 'tcp-65535', 'tls-1')
    assert.equal(await tcp(plain), 'victim')
    for (const name of ['default', 'include', hostnames.at(-1)]) assert.equal(await tls(sni, name), 'victim', name)
    return objects
  },

  'source ranges of streams, which nginx may reject': async (lab: Lab) => {
    const raw = { name: 'raw', protocol: 'TLS', port: 443, hostname: 'raw.test', tls: { mode: 'Passthrough' } }
    const spec = { infrastructure: { parametersRef } }
    const shared = { ...ownGateway([raw], spec), metadata: { namespace: 'tenant', name: 'shared' } }
    const ranges = { 'denylist-source-range': '255.255.255.255/32, 1:2:3:4:5:6:7::' }
    const objects = await apply(
      lab,
      ...streamServices(),
      ...[namespace, 'tenant'].map((one) => configMap(one, parametersRef.name, ranges)),
      ownGateway([raw, { name: 'tcp', protocol: 'TCP', port: 1 }], spec),
      streamRoute('TCPRoute', 'tcp', 'tcp'),
      shared,
      { ...route('tenant', 'raw', { parentRefs: [{ name: 'shared' }], hostnames: ['raw.test'] }), kind: 'TLSRoute' },
    )
    assert.equal(await tcp((await portsOf(lab, 'tcp-1'))[0]), 'victim')
    return objects
  },

  'passthrough on the shared address': async (lab: Lab) => {
    const hostnames = oddHostnames.filter((name) => !name.startsWith('*'))
    const listeners = hostnames.map((hostname) => ({
      protocol: 'TLS',
      port: 443,
      hostname,
      tls: { mode: 'Passthrough' },
    }))
    const spec = { parentRefs: [{ name: 'shared' }], hostnames, rules: [{ backendRefs }] }
    const objects = await apply(
      lab,
      ...streamService(serviceName(0), [addresses.victim], 'tenant'),
      gateway('tenant', 'shared', listeners),
      { ...route('tenant', longName('raw'), spec), kind: 'TLSRoute' },
    )
    for (const name of hostnames) assert.equal(await tls(443, name), 'victim', name)
    return objects
  },

  'passthrough beside HTTPS': async (lab: Lab) => {
    const listeners = [
      { name: 'raw', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } },
      ...['hostname', '*.y', longName('https')].map((hostname) => ({
        protocol: 'HTTPS',
        port: 443,
        hostname,
        tls: { certificateRefs },
      })),
    ]
    const hostnames = [...oddHostnames, '*.y', ...times(1014, (at) => longName(`h${at}`))]
    const objects = await apply(
      lab,
      ...streamServices(),
      ownGateway(listeners),
      streamRoute('TLSRoute', 'raw', 'raw', hostnames),
    )
    const [port] = await portsOf(lab, 'https-443')
    for (const name of ['default', 'include', hostnames.at(-1)]) assert.equal(await tls(port, name), 'victim', name)
    return objects
  },
}

/** What the controller has besides a case. With a server block, hostnames of routes are in nginx.conf. */
export const extremeSetups = {
  'the defaults': [{}, []],
  'a wildcard server block': [{}, [ingress('tenant', 'wild', { 'server-alias': '~^.*$', 'ssl-ciphers': 'HIGH' })]],
  'server blocks for all hosts': [
    {
      'use-forwarded-headers': 'true',
      'ssl-reject-handshake': 'true',
      'server-snippet': 'location /own { return 204; }',
    },
    [ingress('tenant', 'any', { 'ssl-ciphers': 'HIGH' }, { host: '', paths: ['/any'] })],
  ],
}

export const extremeScenarios = {
  /** Runs a case, and then starts a new controller and nginx with its objects. */
  extremeValues: async (lab: Lab, [name, setup]: [string, string]) => {
    startBackends()
    const [settings, neighbours] = extremeSetups[setup]
    const pair = makePair('own.test')
    lab.configure(settings)
    lab.apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
      ...service(namespace, serviceName(0), [addresses.victim]),
      pairSecret(namespace, secretName, pair),
      configMap(namespace, caName, { 'ca.crt': pair.cert }),
      ...neighbours,
    )
    const assertAccepted = () =>
      name.endsWith('may reject') || assert.doesNotMatch(lab.controller.output(), /\[emerg\]|sync failed/)
    const objects = await extremeCases[name](lab)
    assertAccepted()
    await lab.controller.stop()
    lab.controller = lab.start()
    await until(() => get('shop.victim.test'), '200 victim')
    await settle(lab)
    assertAccepted()
    lab.remove(...objects, ...neighbours)
    await settle(lab)
  },
}
