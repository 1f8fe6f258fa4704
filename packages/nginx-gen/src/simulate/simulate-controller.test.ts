import { ingress } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { renderShop, type ShopOptions } from '../fixtures/shop.ts'
import { offlineGatewayOptions } from '../read/flags/gateway-options.ts'
import { explainRequest } from './explain.ts'
import { effectiveArgument } from './host-block.ts'
import type { SimulatedRequest } from './request.ts'
import { simulateController } from './simulate-controller.ts'

function ask(options: ShopOptions, request: Partial<SimulatedRequest> = {}) {
  const { value: model } = renderShop(options).translation
  return { model, ...simulateController(model, { host: 'tea.example', ...request }).branches[0] }
}

const gateway = {
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'Gateway',
  metadata: { namespace: 'shop', name: 'edge' },
  spec: { gatewayClassName: 'edge', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
}
const withGateway = { objects: [gateway], options: { gateway: { ...offlineGatewayOptions, assumedClasses: ['edge'] } } }

it.each<[string, ShopOptions, boolean]>([
  ['a host of the routing table', {}, true],
  ['a host on an address that a Gateway shares', withGateway, true],
  ['a host with a server block', { annotations: { 'ssl-ciphers': 'HIGH' } }, false],
  ['a controller without Lua', { options: { balancing: 'static' } }, false],
])('the trace names the path and the Ingress for %s', (_name, options, isRouted) => {
  const { model, trace, decision } = ask({ ...options, path: '/cups' }, { path: '/cups/1' })
  expect(decision.kind).toBe('proxied')
  expect('route_host' in trace.variables).toBe(isRouted)
  expect(trace.steps.map(({ phase }) => phase)).toEqual(['server', 'location', 'content'])
  expect(trace.location.map(({ args }) => args)).toEqual([['/cups/']])
  expect(explainRequest(trace).origin).toMatchObject([{ name: 'front' }])
  expect(effectiveArgument(model, trace, 'proxy_read_timeout')).toBe('60s')
})

it('expands $subdomain in the rewrite-target of a wildcard host', () => {
  const options = { host: '*.example', annotations: { 'rewrite-target': '/$subdomain' } }
  expect(ask(options).trace.outcome).toMatchObject({ path: '/tea' })
})

it('redirects /cups to the path /cups/ without selecting a location or backend', () => {
  const { decision } = ask({ path: '/cups/' }, { path: '/cups' })
  expect(decision).toMatchObject({ kind: 'redirected', location: undefined, ruleBackends: [] })
})

it('names the server in the trace of a malformed request that gets 400', () => {
  const { trace } = ask({}, { path: '/../x' })
  expect(trace).toMatchObject({ outcome: { status: 400 }, server: undefined, steps: [{ what: 'server tea.example' }] })
})

it.each([{ 'use-regex': 'true' }, { 'rewrite-target': '/$uri/$1' }])(
  'reports an unknown outcome only for the host whose regex cannot be evaluated, with %j',
  (annotations) => {
    const defaultBackend = { service: { name: 'tea', port: { number: 80 } } }
    const objects = [ingress('shop/other', { defaultBackend, rules: [{ host: 'milk.example' }] })]
    const options = { path: '/([a-z]+-?)+$', pathType: 'ImplementationSpecific', annotations, objects }
    const path = `/${'a'.repeat(60)}_`
    expect(ask(options, { path }).decision).toMatchObject({ kind: 'unknown', by: 'regex' })
    expect(ask(options, { host: 'milk.example', path }).decision.kind).toBe('proxied')
  },
)
