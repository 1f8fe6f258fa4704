// Follows the remedy of each kind of doubt at each entry point. The setting is taken from the printed message, so a
// remedy in another entry point's syntax fails.

import { join } from 'node:path'
import { explain, printDiagnosis } from '@kubewire/analysis'
import { loadCluster, matchers } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { writeFiles, yamlOf } from './shapes/entry-points.ts'
import {
  admitting,
  app,
  configMap,
  controller,
  headerSnippet,
  ingress,
  luaSnippet,
  node,
  object,
  service,
  snippetsAllowed,
  workload,
} from './shapes/objects.ts'
import { kubewire } from './workflow/generated-workflow.ts'

const [host, url, web] = ['shop.test', 'http://shop.test/', 'deploy/shop/web']
const api = [workload('shop/web'), app('shop/api')]
const front = (annotations, spec) => ingress('shop/api', host, annotations, spec)
const gatewayObject = (kind, key, spec) => object('gateway.networking.k8s.io/v1', kind, key, { spec })
const gateway = (listener) => gatewayObject('Gateway', 'shop/edge', { gatewayClassName: 'eg', listeners: [listener] })
const route = (kind) =>
  gatewayObject(kind, 'shop/api', {
    parentRefs: [{ name: 'edge' }],
    hostnames: [host],
    rules: [{ backendRefs: [{ name: 'api', port: 80 }] }],
  })
const httpGateway = gateway({ name: 'http', port: 80, protocol: 'HTTP' })

/** What a user puts in place of the placeholders of a remedy. */
const fill = (text) => text.replace('CIDR', '10.42.0.0/16').replace('ADDRESS', '198.51.100.7').replace('VALUE', 'shop')

const settingsNamedIn = (keys) => Object.fromEntries(keys.split(' and ').map((key) => [key, snippetsAllowed[key]]))

async function scenario(objects, keys, more = {}) {
  const root = writeFiles({
    'k8s/all.yaml': yamlOf(objects),
    'test.yaml': JSON.stringify({ manifests: ['k8s'], ...keys, ...more }),
  })
  const { code, text } = await kubewire('test', join(root, 'test.yaml'))
  expect(code, text).toBeLessThan(2)
  return text
}

/** Returns the keys that a message tells the author of a scenario to set. */
function scenarioKeysIn(message) {
  const [, keys] = /set ([\w -]+) in the scenario's configMap/.exec(message) ?? []
  return keys
    ? { configMap: settingsNamedIn(keys) }
    : parse(fill(/\bset (\w+: (?:\[.*?\]|\{.*?\}|\w+))/.exec(message)[1]))
}

/** Returns the options that a message tells a program to pass. */
function optionsIn(message) {
  if (message.includes('address as from')) return { from: fill('ADDRESS') }
  if (message.includes('set podCidrs on the input')) return { podCidrs: [fill('CIDR')] }
  return parse(fill(/pass (\{ .*? \})/.exec(message)[1]))
}

async function matcher(objects, name, argsOf, { from, credentials, headers, ...options } = {}) {
  try {
    const { message } = await matchers[name](loadCluster(objects, options), ...argsOf({ from, credentials, headers }))
    return message()
  } catch (error) {
    return error.message
  }
}

/** Each entry point returns what it prints: first without `message`, and then with the setting that this names. */
const connectionEntryPoints = {
  async explain(objects, { from, to }, message = '') {
    const [, keys] = /set ([\w -]+) under controller.config/.exec(message) ?? []
    const environment = {
      sources: [{ directory: 'k8s' }],
      ...(keys && { controller: { config: settingsNamedIn(keys) } }),
      ...(message.includes('set networks.pods in kubewire.yaml') && { networks: { pods: [fill('CIDR')] } }),
    }
    const root = writeFiles({
      'k8s/all.yaml': yamlOf(objects),
      'kubewire.yaml': JSON.stringify({ environments: { only: environment } }),
    })
    const [, ...words] = /(?:pass|with) (?:(--from|--credentials) (\S+)|(-H) '(.*)'|(--\S+))/.exec(message) ?? []
    const flags = [...(from ? ['--from', from] : []), ...words.filter(Boolean).map(fill)]
    return (await kubewire('explain', to, '-f', root, ...flags)).text
  },
  connections(objects, question, message) {
    const { from = question.from, credentials, headers, ...keys } = message ? scenarioKeysIn(message) : {}
    const connection = { ...question, from, credentials, headers, expect: { verdict: 'reaches' } }
    return scenario(objects, { connections: [connection] }, keys)
  },
  toReach: (objects, question, message) =>
    matcher(
      objects,
      'toReach',
      ({ from = question.from ?? '', ...request }) => [from, question.to, request],
      message && optionsIn(message),
    ),
  async 'explain()'(objects, question, message) {
    const { podCidrs, isComplete, ingress: flags, ...more } = message ? optionsIn(message) : {}
    const input = { ...loadCluster(objects).input, podCidrs }
    return printDiagnosis(await explain(input, { ...question, ...more }, { isComplete, ingress: flags }))
  },
}

const requestEntryPoints = {
  requests: (objects, _, message) =>
    scenario(objects, { requests: [{ host, expect: { status: 418 } }] }, message && scenarioKeysIn(message)),
  toServe: (objects, _, message) => matcher(objects, 'toServe', () => [url, '418'], message && optionsIn(message)),
}

const flow = { from: { kind: 'pod', ip: '10.244.0.9' }, to: { ip: '10.96.0.9', port: 80, protocol: 'tcp' } }
const otherEntryPoints = {
  flows: (objects, _, message) =>
    scenario(
      objects,
      { config: { nodeName: 'one' }, flows: [{ ...flow, expect: { dnat: ['10.244.0.1:80'] } }] },
      message && scenarioKeysIn(message),
    ),
  toDeliver: (objects, _, message) =>
    matcher(objects, 'toDeliver', () => [web, 'svc/shop/api:80', 'dropped'], message && optionsIn(message)),
  queries: (objects, _, message) =>
    scenario(
      objects,
      { queries: [{ q: 'api.shop.svc.cluster.local. A', expect: { answerCount: 7 } }] },
      message && scenarioKeysIn(message),
    ),
  toAnswer: (objects, _, message) =>
    matcher(objects, 'toAnswer', () => ['api.shop.svc.cluster.local. A', 'SERVFAIL'], message && optionsIn(message)),
  isolated(objects, _, message) {
    return scenario(objects, { isolated: [{ from: web, to: 'svc/shop/api' }] }, message && scenarioKeysIn(message))
  },
  requireLogin: (objects, _, message) =>
    scenario(objects, { requireLogin: [{ to: url }] }, message && scenarioKeysIn(message)),
}

const entryPoints = { ...connectionEntryPoints, ...requestEntryPoints, ...otherEntryPoints }
const connections = Object.keys(connectionEntryPoints)
const requests = Object.keys(requestEntryPoints)
const inside = { from: web, to: 'api:80' }
const withoutPods = (spec) => [workload('shop/web'), service('shop/api', spec)]
const tlsGateway = gatewayObject('Gateway', 'shop/edge', {
  gatewayClassName: 'eg',
  addresses: [{ value: '203.0.113.1' }],
  listeners: [{ name: 'tls', port: 443, protocol: 'TLS', tls: { mode: 'Passthrough' } }],
})
const byLabel = admitting('shop/api', { namespaceSelector: { matchLabels: { team: 'shop' } } })

describe.each([
  ['a missing Gateway', [api, route('HTTPRoute')], { to: url }, /Gateway shop\/edge is not in the files/, connections],
  ['missing Pods', withoutPods(), inside, /endpoints of .* are not known/, connections],
  ['missing Pods of a backend', [withoutPods(), front()], {}, /Pods of .* are not in the files/, requests],
  [
    'missing Pods of a cluster IP',
    withoutPods({ clusterIP: '10.96.0.9' }),
    {},
    /are not in the files/,
    ['flows', 'toDeliver'],
  ],
  [
    'missing Pods of a headless Service',
    withoutPods({ clusterIP: 'None' }),
    {},
    /are not in the files/,
    ['queries', 'toAnswer'],
  ],
  ['a missing Namespace', [api, byLabel], inside, /label team of Namespace/, [...connections, 'isolated']],
  [
    'a missing Pod CIDR',
    [api, admitting('shop/api', '10.42.0.0/16')],
    inside,
    /is in ipBlock/,
    [...connections, 'isolated'],
  ],
  [
    'a missing address',
    [api, front({ 'allowlist-source-range': '198.51.100.0/24' })],
    { to: url },
    /client's address/,
    connections,
  ],
  [
    'missing credentials',
    [api, front({ 'auth-url': 'https://sso.test/' })],
    { to: url },
    /credentials decide/,
    connections,
  ],
  [
    'a missing server name',
    [api, tlsGateway, route('TLSRoute')],
    { to: '203.0.113.1:443' },
    /TLS server name, which/,
    connections,
  ],
  [
    'missing ConfigMap keys',
    [api, front(headerSnippet)],
    { to: url },
    /under its default settings/,
    ['explain', 'connections', 'requests', 'requireLogin'],
  ],
  [
    'a missing flag',
    [api, front(luaSnippet), configMap('ingress-nginx/ingress-nginx-controller', snippetsAllowed)],
    { to: url },
    /only if it is ingress-ts/,
    [...connections, ...requests, 'requireLogin'],
  ],
  [
    "a flag's missing value",
    [api, front(), controller('nginx', { args: ['--watch-namespace=$(NAMESPACE)'] })],
    { to: url },
    /it is not known whether --watch-namespace/,
    [...connections, ...requests],
  ],
  ["another controller's Ingress", [api, front({}, { ingressClassName: 'traefik' })], {}, /may serve/, requests],
  ['an Ingress without a class', [api, front({}, { ingressClassName: undefined })], {}, /may serve/, requests],
  ["another controller's Gateway", [api, httpGateway, route('HTTPRoute')], {}, /may serve/, requests],
])('the setting in the remedy for %s', (_, objects, question, doubt, names) => {
  it.each(names)('removes that doubt in %s', async (name) => {
    const all = objects.flat(Number.POSITIVE_INFINITY)
    const message = await entryPoints[name](all, question)
    expect(message).toMatch(doubt)
    const next = await entryPoints[name](all, question, message)
    expect(next).not.toMatch(doubt)
    expect(next).not.toMatch(/unknown flag|Cannot read|is not a function/)
  })
})

function placedPod(name) {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid: name }]
  const { spec, metadata } = workload(`shop/${name}`).spec.template
  return object('v1', 'Pod', `shop/${name}-a`, {
    metadata: { ...metadata, ownerReferences },
    spec: { ...spec, nodeName: 'one' },
  })
}

const local = [
  workload('shop/web'),
  app('shop/api', { internalTrafficPolicy: 'Local', clusterIP: '10.96.0.9' }),
  node('one', '192.168.0.1'),
]
const controllerSettings = configMap('ingress-nginx/ingress-nginx-controller', snippetsAllowed)

describe.each([
  [
    'a missing object',
    [api, route('HTTPRoute')],
    { to: url },
    /add the files that define the Gateway/,
    [httpGateway],
    connections,
  ],
  [
    'a missing ConfigMap',
    [api, front(headerSnippet)],
    { to: url },
    /add the controller's ConfigMap/,
    [controllerSettings],
    [...connections, ...requests],
  ],
  [
    'unknown nodes',
    local,
    inside,
    /nodeName and with ownerReferences/,
    ['web', 'api'].map(placedPod),
    [...connections, 'flows', 'toDeliver'],
  ],
  [
    'an invalid field',
    [
      api,
      controllerSettings,
      front({ 'configuration-snippet': 'expirse 1h;' }),
      controller('nginx', { config: snippetsAllowed }),
    ],
    { to: url },
    /correct the snippet/,
    [front({ 'configuration-snippet': 'expires 1h;' })],
    connections,
  ],
])('the edit in the remedy for %s', (_, objects, question, remedy, added, names) => {
  it.each(names)('decides the answer in %s', async (name) => {
    const all = objects.flat(Number.POSITIVE_INFINITY)
    expect(await entryPoints[name](all, question)).toMatch(remedy)
    const kept = all.filter(({ kind }) => kind !== 'Ingress' || added[0].kind !== kind)
    expect(await entryPoints[name]([...kept, ...added], question)).not.toMatch(/unknown|not known/)
  })
})

it.each(connections)('the remedy for what cannot be simulated names no setting in %s', async (name) => {
  const mesh = object('networking.istio.io/v1', 'VirtualService', 'shop/api', { spec: { hosts: ['api'] } })
  expect(await entryPoints[name]([...api.flat(), mesh], inside)).toMatch(
    /to decide it: check it with istioctl analyze, or try the request$/m,
  )
})

it('the remedy for an isolation behind a login names no credentials, which it cannot take', async () => {
  const message = await scenario([api, front({ 'auth-url': 'https://sso.test/' })], {
    isolated: [{ to: 'svc/shop/api' }],
  })
  expect(message).toMatch(/to decide it: some requests may get in; test one connection, or its login$/m)
})

it.each([
  [{ podCidr: '10.42.0.0' }, /podCidr.*a CIDR/],
  [{ flags: ['--ingres-class=a'] }, /flags of the ingress controller/],
])('a scenario with %j is invalid', async (keys, message) => {
  const root = writeFiles({ 'test.yaml': JSON.stringify({ ...keys, isolated: [{ to: 'svc/shop/api' }] }) })
  expect(await kubewire('test', join(root, 'test.yaml'))).toEqual({ code: 3, text: expect.stringMatching(message) })
})

it.each([
  [{ connections: [{ ...inside, expect: { verdict: 'reaches' } }] }],
  [{ queries: [{ q: 'api.shop.svc.cluster.local. A', expect: { answerCount: 1 } }] }],
  [{ config: { nodeName: 'one' }, flows: [{ ...flow, expect: { dnat: [] } }] }],
  [{ requests: [{ host, expect: { backend: 'shop/api' } }] }],
])('%j accepts every setting that a remedy can name', async (keys) => {
  const settings = {
    complete: true,
    podCidr: '10.244.0.0/16',
    flags: ['--ingress-class=nginx'],
    configMap: snippetsAllowed,
  }
  expect(await scenario([api, front()], keys, settings)).not.toMatch(/^not ok|# SKIP/m)
})

it('decides a sign of a private load balancer by private, in a scenario, an environment and on the command line', async () => {
  const objects = [api, front({ internal: 'true' }, { ingressClassName: 'lan' })]
  const isolated = [{ to: 'svc/shop/api' }]
  const message = await scenario(objects, { isolated })
  expect(await scenario(objects, { isolated }, scenarioKeysIn(message))).toContain('1 passed')
  const environment = { sources: [{ directory: 'k8s' }], ...scenarioKeysIn(message) }
  const root = writeFiles({
    'k8s/all.yaml': yamlOf(objects),
    'kubewire.yaml': JSON.stringify({ environments: { only: environment } }),
    'test.yaml': JSON.stringify({ isolated }),
  })
  expect((await kubewire('test', join(root, 'test.yaml'))).text).toContain('1 passed')
  expect((await kubewire('explain', url, '-f', root)).text).toContain('is listed as private')
  expect((await kubewire('explain', url, '-f', join(root, 'k8s'))).text).toContain('pass --private lan')
  expect((await kubewire('explain', url, '-f', join(root, 'k8s'), '--private', 'lan')).text).toContain('is listed')
  expect(matchers.toIsolate(loadCluster(root), '', 'svc/shop/api').pass).toBe(true)
})

it('decides an unknown annotation by reviewed, in a scenario, an environment and on the command line', async () => {
  const objects = [api, front({ 'allowlist-source-range': '198.51.100.0/24', 'new-one': 'on', 'new-two': 'on' })]
  const isolated = [{ from: '203.0.113.9', to: 'svc/shop/api' }]
  const message = await scenario(objects, { isolated })
  expect(message).toContain('set reviewed: [new-one, new-two]')
  expect(await scenario(objects, { isolated }, scenarioKeysIn(message))).toContain('1 passed')
  const project = (reviewed, own) =>
    writeFiles({
      'k8s/all.yaml': yamlOf(objects),
      'kubewire.yaml': JSON.stringify({ environments: { only: { sources: [{ directory: 'k8s' }], reviewed } } }),
      'test.yaml': JSON.stringify({ isolated, reviewed: own }),
    })
  const [half, whole] = [project(['new-one'], ['new-two']), project(['new-one', 'new-two'], [])]
  expect((await kubewire('test', join(half, 'test.yaml'))).text).toContain('1 passed')
  const explain = async (...args) => (await kubewire('explain', url, '--from', '203.0.113.9', ...args)).text
  const flags = ['--reviewed', 'new-one', '--reviewed', 'new-two']
  expect(await explain('-f', join(whole, 'k8s'))).toContain(`pass ${flags.join(' ')}`)
  expect(await explain('-f', join(whole, 'k8s'), ...flags)).toMatch(/^fails/m)
  expect(await explain('-f', whole)).toMatch(/^fails/m)
  expect(matchers.toIsolate(loadCluster(whole), '203.0.113.9', 'svc/shop/api').pass).toBe(true)
  expect((await kubewire('test', join(project([], ['a b']), 'test.yaml'))).text).toContain('KIND/NAMESPACE/NAME')
  expect((await kubewire('diff', half, whole)).text).toMatch(/kubewire\.yaml.*reviewed/s)
})
