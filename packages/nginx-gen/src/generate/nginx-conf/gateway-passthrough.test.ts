import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { exposedPorts } from '../../control/gateway/services.ts'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { gateway, gatewayBaseObjects, gatewayObject, httpRoute, simpleIngress } from '../../fixtures/sync-objects.ts'
import { checkConfig } from '../../language/syntax/check.ts'
import { simulateGateway } from '../../simulate/gateway.ts'
import { sourceTree } from '../../simulate/source-tree.ts'
import { renderRouted } from '../routing/render-routed.ts'
import { translateCluster } from '../translate-cluster.ts'

const https = (hostname) => ({ protocol: 'HTTPS', port: 443, hostname, tls: { certificateRefs: [{ name: 'pair' }] } })
const tls = (hostname) => ({ protocol: 'TLS', port: 443, hostname, tls: { mode: 'Passthrough' } })
const own = { gateway: { controllerName: 'kubewire/ingress-ts', assumedClasses: [] } }
const shared = { sslPassthrough: true, watchWithoutClass: true, gateway: { controllerName: 'kubewire/ingress-ts' } }

function serve(options, listeners, { parameters, more = [] } = {}) {
  const edge = gateway('shop/edge', listeners)
  const infrastructure = parameters && { parametersRef: { group: '', kind: 'ConfigMap', name: 'edge' } }
  const rules = [{ backendRefs: [{ name: 'tea', port: 80 }] }]
  const objects = [
    ...gatewayBaseObjects,
    { ...edge, spec: { ...edge.spec, infrastructure } },
    configMap('shop/edge', parameters ?? {}),
    secret('shop/pair', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
    httpRoute('web', { hostnames: ['*.test'] }),
    gatewayObject('TLSRoute', 'db', { parentRefs: [{ name: 'edge' }], hostnames: ['db.test', 'www.test'], rules }),
    ...more,
  ]
  const { value: model, problems } = translateCluster(snapshotOf(objects), options)
  const { tree } = renderRouted(model)
  expect(checkConfig(tree)).toEqual([])
  const stream = sourceTree(tree).find(({ name }) => name === 'stream')?.children ?? []
  const firstHop = stream.find(({ name, args }) => name === 'map' && /first_hop|passthrough/.test(args[1]))
  return {
    model,
    stream,
    problems: problems.map(({ message }) => message).join('\n'),
    passed: (firstHop?.children ?? []).filter(({ args }) => args[0]?.startsWith('unix:')).map(({ name }) => name),
    terminated: ['db.test', 'www.test'].filter(
      (host) => simulateGateway(model, { scheme: 'https', host }) !== undefined,
    ),
  }
}

it.each([
  ['a named TLS listener', own, [https(), tls('db.test')], ['db.test'], ['www.test']],
  ['a named HTTPS listener', own, [https('www.test'), tls()], ['default', 'db.test'], ['www.test']],
  [
    'a wildcard HTTPS listener that is more specific than the TLS listener',
    own,
    [https('*.test'), tls()],
    ['default'],
    ['db.test', 'www.test'],
  ],
  ['the shared address', shared, [https(), tls('db.test')], ['db.test'], ['www.test']],
])(
  'splits the names of an HTTPS port between passthrough and termination with %s',
  (_, options, listeners, passed, terminated) => {
    expect(serve(options, listeners)).toMatchObject({
      passed,
      terminated,
      problems: '',
      model: { gateway: { streams: [] } },
    })
  },
)

it("points the Gateway's Service at the first hop, and applies the Gateway's allow list in the second hop", () => {
  const { model, stream } = serve(own, [https(), tls('db.test')], {
    parameters: { 'allowlist-source-range': '10.0.0.0/8' },
  })
  const [first, second] = stream
    .filter(({ name }) => name === 'server')
    .map(({ children }) => children.map(({ name, args }) => `${name} ${args[0]}`))
  expect(exposedPorts(model.gateway).map(({ localPort }) => `listen ${localPort}`)).toEqual([first[0]])
  expect(second).toEqual(expect.arrayContaining(['allow 10.0.0.0/8', 'deny all']))
})

it.each([
  [
    'a TLS listener that has the hostname of the HTTPS listener',
    own,
    [https('*.test'), tls('*.test')],
    {},
    'HostnameConflict',
  ],
  [
    'authentication on the Gateway',
    own,
    [https(), tls('db.test')],
    { parameters: { 'auth-url': 'http://sso.test/' } },
    'cannot be applied',
  ],
  ['a wildcard hostname on the shared address', shared, [https(), tls('*.db.test')], {}, 'without a wildcard'],
  [
    'SSL passthrough disabled on the shared address',
    { ...shared, sslPassthrough: false },
    [https(), tls('db.test')],
    {},
    '--enable-ssl-passthrough',
  ],
  [
    'a hostname that an Ingress serves',
    shared,
    [https(), tls('db.test')],
    { more: [simpleIngress('bar/db', {}, { host: 'db.test' })] },
    'Ingress bar/db serves db.test',
  ],
])('passes no name through with %s, and still serves HTTPS', (_, options, listeners, more, problem) => {
  const { passed, terminated, problems } = serve(options, listeners, more)
  expect([passed, terminated.includes('www.test')]).toEqual([[], true])
  expect(problems).toContain(problem)
})

it("passes a TLS listener's host through when the GatewayClass has trusted proxies", () => {
  const parametersRef = { group: '', kind: 'ConfigMap', namespace: 'shop', name: 'class' }
  const named = { ...gatewayBaseObjects[0], spec: { ...gatewayBaseObjects[0].spec, parametersRef } }
  const passedWith = (data) =>
    serve(own, [https(), tls('db.test')], { more: [named, configMap('shop/class', data)] }).passed
  expect(passedWith({ 'trusted-proxies': '10.0.0.0/8' })).toEqual(['db.test'])
  expect(passedWith({ 'trusted-proxies': '10.0.0.0/8', 'use-proxy-protocol': 'true' })).toEqual(['db.test'])
})

it.each([
  ["a Gateway's own port", own, []],
  ['the shared address', shared, [simpleIngress('vault', { 'ssl-passthrough': 'true' })]],
])('enables proxy_half_close in every passthrough hop on %s', (_, options, more) => {
  const { stream } = serve(options, [https(), tls('db.test')], { more })
  const hops = stream.filter(({ name }) => name === 'server')
  expect(hops.map(({ children }) => children.find(({ name }) => name === 'proxy_half_close')?.args[0])).toEqual([
    'on',
    'on',
    ...more.map(() => 'on'),
  ])
})
