import { printRef } from '@kubewire/kube-model'
import { extensionRef } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { configMap } from '../../../fixtures/objects.ts'
import { incrementalAndFullOutputs } from '../../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../../fixtures/sync-cluster.ts'
import { backend, gatewayBaseObjects, httpRoute } from '../../../fixtures/sync-objects.ts'
import { simulateGateway } from '../../../simulate/gateway.ts'

const backendRefs = [{ name: 'tea', port: 80 }]
const route = (key, host, rule = {}) => httpRoute(key, { hostnames: [host], rules: [{ backendRefs, ...rule }] })
const grpcRoute = (key, host, rule = {}) => ({ ...route(key, host, rule), kind: 'GRPCRoute' })
const filtered = (name) => ({ filters: [extensionRef(name)] })
const withHeader = (value) => ({ matches: [{ headers: [{ name: 'x-version', value }] }] })
const externalAuth = { type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: backendRefs[0] } }
const basics = [
  ...gatewayBaseObjects,
  ...backend('team/tea', '10.20.3.5'),
  configMap('shop/office', { 'allowlist-source-range': '10.0.0.0/8' }),
  configMap('shop/large', { 'proxy-body-size': '1g' }),
]

/** Returns the cluster's model, after checking that the incremental pipeline agrees with a full translation. */
function modelOf(cluster) {
  const [found, wanted] = incrementalAndFullOutputs(cluster)
  expect(found).toEqual(wanted)
  return wanted.model
}

function kindOfWinner(model, host, type, method = 'POST') {
  const request = { host, method, path: '/a.B/C', headers: { 'content-type': type, 'x-version': '2' } }
  return simulateGateway(model, request).rules[0].route.kind
}

function conditionOf(model, name) {
  const { parents } = model.gateway.resolution.routes.find(({ ref }) => printRef(ref) === `GRPCRoute shop/${name}`)
  return parents[0].conditions.find(({ type }) => type === 'kubewire/ShadowedByHTTPRoute')?.message
}

const named = { matches: [{ method: { service: 'a.B' } }] }
const cases = [
  ['an open HTTPRoute', 'shop', {}, {}, undefined],
  ['an HTTPRoute with a body limit', 'shop', filtered('large'), {}, undefined],
  ['an HTTPRoute for the same service', 'shop', { matches: [{ path: { value: '/a.B' } }] }, named, undefined],
  ['an HTTPRoute of lower precedence', 'shop', filtered('office'), named, undefined],
  ['an HTTPRoute for another header value', 'team', withHeader('1'), withHeader('2'), undefined],
  ['an HTTPRoute with source ranges', 'shop', filtered('office'), {}, 'has access rules'],
  ['an HTTPRoute with ExternalAuth', 'shop', { filters: [externalAuth] }, {}, 'has access rules'],
  ['an HTTPRoute whose ExtensionRef is missing', 'shop', filtered('missing'), {}, 'has access rules'],
  ['an HTTPRoute of another namespace', 'team', {}, {}, 'is in another namespace'],
].map(([title, namespace, http, grpc, reason], at) => ({ title, namespace, http, grpc, reason, name: `r${at}` }))
const model = modelOf(
  new SimulatedCluster([
    ...basics,
    ...cases.flatMap(({ namespace, name, http, grpc }) => [
      route(`${namespace}/${name}`, `${name}.test`, http),
      grpcRoute(name, `${name}.test`, grpc),
    ]),
  ]),
)

it.each(cases.filter(({ reason }) => !reason))('a GRPCRoute gets the calls alongside $title', ({ name }) => {
  expect(kindOfWinner(model, `${name}.test`, 'application/grpc')).toBe('GRPCRoute')
  expect(conditionOf(model, name)).toBeUndefined()
})

it.each(cases.filter(({ reason }) => reason))(
  "$title keeps the gRPC calls, and the GRPCRoute's condition names it",
  ({ namespace, name, reason }) => {
    expect(kindOfWinner(model, `${name}.test`, 'application/grpc')).toBe('HTTPRoute')
    expect(conditionOf(model, name)).toMatch(new RegExp(`^HTTPRoute ${namespace}/${name} gets the calls .* ${reason}$`))
  },
)

it.each([
  ['POST', 'application/grpc+proto', 'GRPCRoute'],
  ['POST', 'application/grpc; charset=utf-8', 'GRPCRoute'],
  ['POST', 'application/grpc-web', 'HTTPRoute'],
  ['POST', 'application/grpc-web+proto', 'HTTPRoute'],
  ['POST', 'application/json', 'HTTPRoute'],
  ['GET', 'application/grpc', 'HTTPRoute'],
])('in a tie, a %s of %s goes to the %s', (method, type, kind) => {
  expect(kindOfWinner(model, 'r0.test', type, method)).toBe(kind)
})

it('updates the winner and the condition when the HTTPRoute or its ConfigMap changes', () => {
  const guarded = route('web', 'a.test', filtered('large'))
  const cluster = new SimulatedCluster([...basics, grpcRoute('calls', 'a.test'), guarded])
  const state = () => {
    const current = modelOf(cluster)
    return [kindOfWinner(current, 'a.test', 'application/grpc'), conditionOf(current, 'calls') !== undefined]
  }
  expect(state()).toEqual(['GRPCRoute', false])
  cluster.put(configMap('shop/large', { 'denylist-source-range': '10.0.0.0/8' }))
  expect(state()).toEqual(['HTTPRoute', true])
  cluster.remove(guarded)
  expect(state()).toEqual(['GRPCRoute', false])
})
