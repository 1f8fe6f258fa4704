// Tests the invariant of docs/threat-model.md: adding a randomly generated tenant does not change how a victim is
// served.

import { snapshotOf } from '@kubewire/kube-model'
import { extensionRef } from '@kubewire/kube-model/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { configMap, secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { simulatedOptions } from '../../fixtures/sync-cluster.ts'
import {
  backend,
  gateway,
  gatewayBaseObjects,
  gatewayObject,
  httpRoute,
  settingsConfigMap,
  simpleIngress,
} from '../../fixtures/sync-objects.ts'
import { renderConfig } from '../../generate/nginx-conf/render.ts'
import { renderRouted } from '../../generate/routing/render-routed.ts'
import { lookupIn } from '../../generate/routing/table/table.ts'
import { dynamicData } from '../../generate/shared-memory/backends.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { captureGroupNames } from '../../language/syntax/snippet.ts'
import { simulateGateway } from '../../simulate/gateway.ts'
import { dynamicRoutingLua, modelLua } from '../../simulate/model-lua.ts'
import { simulateSource } from '../../simulate/run.ts'
import { httpDirectives, sourceTree } from '../../simulate/source-tree.ts'
import { annotations } from '../annotations/registry.ts'

const pair = { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate }
const auth = { 'auth-url': 'http://auth.example.org/', 'auth-cache-key': '$cookie_session$http_x_token' }
const victim = [
  ...gatewayBaseObjects,
  secret('shop/pair', pair),
  ...backend('shop/sticky', '10.20.3.5'),
  simpleIngress('tls', { 'from-to-www-redirect': 'true' }, { host: 'tea.example', tlsSecretName: 'pair' }),
  simpleIngress('plain', { 'server-alias': 'other.example.org' }, { host: 'plain.tea.example' }),
  simpleIngress('wild', {}, { host: '*.apps.example.org' }),
  simpleIngress('clients', { 'auth-tls-secret': 'shop/pair' }, { host: '*.clients.example.org' }),
  simpleIngress('secure', { 'backend-protocol': 'HTTPS' }),
  simpleIngress('cached', auth),
  simpleIngress('sticky', { affinity: 'cookie', 'session-cookie-name': 'route' }, { serviceName: 'sticky' }),
  simpleIngress('rewritten', { 'rewrite-target': '/v2/$rest' }, { path: '/(?<rest>.*)' }),
  httpRoute('menu', { hostnames: ['menu.tea.example', '*.routes.example'] }),
]
const exactHosts = [
  ...['tea.example', 'www.tea.example', 'plain.tea.example', 'other.example.org', 'menu.tea.example'],
  ...['secure', 'cached', 'sticky', 'rewritten'].map((name) => `${name}.example.org`),
]
const wildcards = ['*.apps.example.org', '*.clients.example.org', '*.routes.example']
const hosts = [...exactHosts, ...wildcards.map((name) => name.replace('*', 'one'))]

const variables = [
  'cookie_session',
  'cookie_route',
  'http_x_token',
  'http_authorization',
  'best_http_host',
  'args',
  'rest',
]
const group = fc
  .tuple(
    fc.constantFrom('(?<_>.*)', '(?P<_>.*)', "(?'_'.*)", '(?<_>a)\\k<_>'),
    fc.constantFrom(...variables),
    fc.boolean(),
  )
  .map(([form, name, isUpper]) => form.replaceAll('_', isUpper ? name.toUpperCase() : name))
const alias = fc.oneof(
  fc.constantFrom(...exactHosts).chain((host) => fc.constantFrom(host, host.toUpperCase(), `.${host}`)),
  fc.constantFrom(...hosts).chain((host) => fc.constantFrom(host.replace(/^\w+/, '*'), host.replace(/\w+$/, '*'))),
  fc.constantFrom(
    '*.org',
    '.example',
    '~.',
    '~^.+\\.example\\.org$',
    '~^one\\.|\\.tenant\\.test$',
    '~^a\\.tenant\\.test$',
  ),
  group.map((one) => `~^${one}$`),
)
const texts = [
  'true',
  'on',
  '1',
  '3',
  '64k',
  'cookie',
  'HTTPS',
  'GRPCS',
  'HIGH',
  'basic',
  'tea',
  'tenant/pair',
  'shop/pair',
  '404,503',
].concat(
  ['/$1', 'http://$host/auth', '192.0.2.0/24', 'X-Token', 'route'],
  variables.map((name) => `$${name}`),
)
/** These annotations claim host names, so they have their own generators. */
const claiming = /^(?:server-alias|from-to-www-redirect)$/
const anyAnnotation = fc
  .constantFrom(...annotations.filter(({ names }) => !claiming.test(names[0])))
  .chain(({ names, value }) => {
    const valid = texts.filter((text) => value.parse(text) !== undefined)
    return fc.constantFrom(...valid, ...valid, texts[0]).map((text) => ({ [names[0]]: text }))
  })
const annotation = fc.oneof(
  anyAnnotation,
  fc.array(alias, { minLength: 1, maxLength: 3 }).map((names) => ({ 'server-alias': names.join() })),
  group.map((one) => ({ 'auth-tls-secret': 'tenant/pair', 'auth-tls-match-cn': `CN=${one}` })),
  group.map((one) => ({
    'proxy-cookie-path': `~${one} /`,
    'proxy-redirect-from': `~${one}`,
    'proxy-redirect-to': '/',
  })),
  fc.constantFrom(
    { 'use-regex': 'true' },
    { 'rewrite-target': '/' },
    { 'proxy-ssl-secret': 'tenant/pair', 'proxy-ssl-verify': 'on' },
    { 'ssl-ciphers': 'ECDHE-ECDSA-AES256-GCM-SHA384' },
    { 'auth-tls-secret': 'tenant/missing' },
    { canary: 'true', 'canary-weight': '100' },
    auth,
  ),
)

const asks = (backendRef, http) => ({ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef, http } })
const filter = fc.oneof(
  fc
    .constantFrom(...variables)
    .map((name) =>
      asks({ name: 'tea', port: 80 }, { path: `/$${name}`, allowedHeaders: [name], allowedResponseHeaders: [name] }),
    ),
  fc.constantFrom(asks({ namespace: 'shop', name: 'tea', port: 80 }, {}), extensionRef('own')),
)
const access = [
  auth,
  { 'allowlist-source-range': '192.0.2.0/24', satisfy: 'any' },
  { 'auth-type': 'basic', 'auth-secret': 'missing' },
]

/** Generates routes with filters, and a Gateway with parameters and a TLS passthrough listener. */
function gatewayObjects(names) {
  const choices = fc.record({
    hostnames: fc.subarray(names, { maxLength: 2 }),
    filters: fc.array(filter, { maxLength: 2 }),
    path: fc.constantFrom({ value: '/' }, { type: 'Exact', value: '/.well-known/acme-challenge/x' }),
    own: fc.constantFrom(...access, { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'off' }),
    parameters: fc.constantFrom(...access, { 'use-gzip': 'true', 'gzip-types': '*' }, { 'use-gzip': 'false' }),
    passed: fc.constantFrom(...names),
  })
  return choices.map(({ hostnames, filters, path, own, parameters, passed }) => {
    const backendRefs = [{ name: 'tea', port: 80 }]
    const tls = { protocol: 'TLS', port: 443, hostname: passed, tls: { mode: 'Passthrough' } }
    const edge = gateway('tenant/edge', [{ hostname: 'b.tenant.test' }, tls], 1)
    const infrastructure = { parametersRef: { group: '', kind: 'ConfigMap', name: 'parameters' } }
    const [parentRefs, rules] = [[{ name: 'edge' }], [{ matches: [{ path }], filters, backendRefs }]]
    const passing = gatewayObject('TLSRoute', 'tenant/passed', { parentRefs, rules: [{ backendRefs }] })
    return [
      { ...edge, spec: { ...edge.spec, infrastructure } },
      configMap('tenant/parameters', parameters),
      configMap('tenant/own', own),
      httpRoute('tenant/route', { hostnames, rules }, 1),
      httpRoute('tenant/guarded', { parentRefs, hostnames: [], rules }, 1),
      { ...passing, metadata: { ...edge.metadata, name: 'passed' } },
    ]
  })
}

/** Generates a tenant. Its rules and routes use the victim's hosts only under `--host-ownership`. */
function aTenant(hostOwnership) {
  const names = [
    '',
    '',
    'a.tenant.test',
    '*.tenant.test',
    ...(hostOwnership ? [...hosts, ...wildcards, '*.tea.example'] : []),
  ]
  const ingress = fc.record({
    annotations: fc.array(annotation, { maxLength: 3 }).map((all) => Object.assign({}, ...all)),
    host: fc.constantFrom(...names),
    path: fc.oneof(
      fc.constantFrom('/', '/x', '/.well-known/acme-challenge/x'),
      group.map((one) => `/${one}`),
    ),
    tlsSecretName: fc.constantFrom(undefined, 'pair'),
  })
  return fc
    .tuple(fc.array(ingress, { minLength: 1, maxLength: 4 }), gatewayObjects([...new Set(names.filter(Boolean))]))
    .map(([ingresses, routed]) => [
      secret('tenant/pair', pair),
      ...backend('tenant/tea', '10.20.9.9'),
      ...routed,
      ...ingresses.map(({ annotations, ...options }, at) =>
        simpleIngress(`tenant/i${at}`, annotations, { ...options, creationMinute: 1 }),
      ),
    ])
}

const lineOf = ({ name, args, children }) => `${name} ${args.join(' ')} {${children.map(lineOf)}}`
const named = (nodes, pattern) => nodes.filter(({ name }) => pattern.test(name))
const handshake = /^ssl_(?:ciphers|prefer|verify|client_certificate$|crl)/
/** Directives to ignore: they only identify a server, or define something that has no effect until it is referenced. */
const identifying =
  /^(?:listen|server_name|server|location|map|geo|upstream|ssl_certificate.*|ssl_client_hello.*|limit_\w+_zone|proxy_cache_path|server_names_hash.*)$/

/** Returns the variables that named groups define. A non-regex location and a `set` contain a path only as text. */
function groupsIn(nodes) {
  return nodes.flatMap(({ name, args, children }) => {
    const isText = name === 'set' || (name === 'location' && !args[0].startsWith('~'))
    return [...(isText ? [] : [name, ...args].flatMap(captureGroupNames)), ...groupsIn(children)]
  })
}

/** Returns what the client and the backend can observe of one request. */
function observe(nodes, trace) {
  const http = httpDirectives(nodes)
  const isDefault = ({ children }) =>
    children.some(({ name, args }) => name === 'listen' && args.includes('default_server'))
  const ownsContext = named(trace.server.children, /^ssl_certificate$/).length > 0
  const context = ownsContext ? trace.server : named(http, /^server$/).find(isDefault)
  return {
    outcome: trace.outcome,
    headers: trace.responseHeaders,
    handshake: named(context.children, handshake).map(lineOf),
    around: [...http, ...trace.server.children].filter(({ name }) => !identifying.test(name)).map(lineOf),
    location: trace.location.map(lineOf),
  }
}

function served(objects, options) {
  const { value: model } = translateCluster(snapshotOf(objects), { ...simulatedOptions, ...options })
  const { tree, table } = renderRouted(model)
  const [routed, blocks] = [tree, renderConfig(model)].map(sourceTree)
  const data = dynamicData(model, () => [], table)
  const certificateOf = (host, mask = host.replace(/^\w+/, '*')) =>
    data.servers[host] ?? (data.servers[`C ${host}`] || data.servers[`C ${mask}`] ? undefined : data.servers[mask])
  const answers = hosts.flatMap((host) =>
    ['http', 'https'].map((scheme) => {
      const request = {
        scheme,
        port: scheme === 'http' ? 80 : 442,
        host,
        path: '/x?a=1',
        headers: { cookie: 'session=alice' },
      }
      const isRoute = /^menu|routes/.test(host)
      if (isRoute) {
        const { outcome, location } = simulateGateway(model, { ...request, scheme: 'http', port: 80 }).branches[0].trace
        return [observe(routed, { ...simulateSource(routed, request), outcome }), location.map(lineOf)]
      }
      return [
        observe(routed, simulateSource(routed, request, { lua: dynamicRoutingLua(model, lookupIn(table)) })),
        observe(blocks, simulateSource(blocks, request, { lua: modelLua(model) })),
      ]
    }),
  )
  const isVictims = ([, text]) => /"namespace","shop"|"name":"shop[-_]/.test(text)
  return {
    answers,
    passedThrough: model.gateway.passthrough
      .flatMap((one) => one.hosts)
      .filter(({ hostname }) => hosts.includes(hostname)),
    certificates: hosts.map((host) => certificateOf(host)),
    routes: Object.entries(table).filter(isVictims).sort(),
    backends: Object.entries(data.backends).filter(isVictims),
    groups: [...new Set(groupsIn([...routed, ...blocks]))].filter((name) => !name.startsWith('capture_')).sort(),
  }
}

const situations = [false, true].flatMap((hostOwnership) =>
  [true, false].map((validatesAnnotations) => ({ hostOwnership, validatesAnnotations })),
)

it.each(situations)('a random tenant does not change how the victim is served, with %o', async (options) => {
  const configMaps = [{}, { 'use-forwarded-headers': 'true', 'custom-http-errors': '404' }].map(settingsConfigMap)
  const alone = configMaps.map((configMap) => served([...victim, configMap], options))
  expect(alone[0].answers.flat().filter((one) => one.outcome?.kind === 'proxy').length).toBeGreaterThan(20)
  const property = fc.property(aTenant(options.hostOwnership), fc.nat(1), (tenant, at) => {
    expect(served([...victim, configMaps[at], ...tenant], options)).toEqual(alone[at])
  })
  await fc.assert(property, { numRuns: process.env.KUBEWIRE_THOROUGH ? 40 : 1, endOnFailure: true })
})
