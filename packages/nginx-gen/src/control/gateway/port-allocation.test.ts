// Tests the local ports of a Gateway's port on which HTTPS and passthrough listeners come and go.

import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, gateway, gatewayObject } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { resourceLimits } from '../../read/flags/budgets.ts'
import { planGatewaySlices } from './endpoint-slices.ts'
import { planGatewayServices } from './services.ts'

const options = { controllerName: 'a/b', serviceType: 'LoadBalancer', portsConfigMap: 'system/ports' }
const base = [
  gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b' }),
  endpointSlice('system/controller', ['10.0.0.1']),
]
const tls = { name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } }
const certificateRefs = [{ name: 'app' }]
const https = { name: 'https', protocol: 'HTTPS', port: 443, hostname: 'app.example.org', tls: { certificateRefs } }
const edge = (...listeners) => gateway('shop/edge', listeners)
const modelOf = (objects) => translateCluster(snapshotOf(objects), { gateway: options }).value
const sliceWrites = (objects) => planGatewaySlices(snapshotOf(objects), options, 'system/controller')
const written = (objects, model = modelOf(objects)) =>
  [...planGatewayServices(model, snapshotOf(objects)), ...sliceWrites(objects)].map(({ object }) => object)
const latest = (objects, kind) => objects.findLast((object) => object.kind === kind)

/** Applies each version of the Gateway, and then the planned writes until there are none. */
function settle(...versions) {
  const objects = [...base]
  for (const version of versions) {
    objects.push(version)
    for (let round = 0; round < 3; round++) objects.push(...written(objects))
    expect(written(objects)).toEqual([])
  }
  return objects
}

/** What nginx serves on each local port. */
function rolesOf(objects) {
  const { ports, streams = [], passthrough = [] } = modelOf(objects).gateway
  return Object.fromEntries([
    ...ports.map(({ localPort, scheme }) => [localPort, scheme]),
    ...streams.map(({ localPort }) => [localPort, 'stream']),
    ...passthrough.map(({ own }) => [own.localPort, 'passthrough']),
  ])
}

it.each([
  ['HTTPS joins TLS', [[tls], [tls, https]], { 20000: 'passthrough', 20001: 'https' }, 'https-443', 20000],
  ['TLS joins HTTPS', [[https], [tls, https]], { 20000: 'https', 20001: 'passthrough' }, 'https-443', 20001],
  ['HTTPS leaves TLS', [[https], [tls, https], [tls]], { 20001: 'stream' }, 'tls-443', 20001],
  ['HTTPS joins TLS and leaves', [[tls], [tls, https], [tls]], { 20000: 'stream' }, 'tls-443', 20000],
  ['TLS leaves HTTPS', [[tls], [tls, https], [https]], { 20001: 'https' }, 'https-443', 20001],
])('keeps the local port of the unchanged listener when %s', (_, versions, roles, name, port) => {
  const objects = settle(...versions.map((listeners) => edge(...listeners)))
  expect(rolesOf(objects)).toEqual(roles)
  const names = { stream: 'shop/edge:443', https: 'shop/edge:443', passthrough: 'shop/edge:443/TLS' }
  const entries = Object.entries(latest(objects, 'ConfigMap').data).filter(([key]) => key.startsWith('2'))
  expect(entries).toEqual(Object.entries(roles).map(([key, role]) => [key, names[role]]))
  expect(latest(objects, 'Service').spec.ports).toMatchObject([{ name, targetPort: port }])
  expect(latest(objects, 'EndpointSlice').ports).toMatchObject([{ name, port }])
})

it.each([
  ['HTTPS joins TLS', [tls], [tls, https], { 20000: 'stream' }],
  ['TLS joins HTTPS', [https], [tls, https], { 20000: 'https' }],
  ['HTTPS leaves TLS', [https, tls], [tls], { 20001: 'stream' }],
])(
  'keeps serving the unchanged listener when %s, before the leader has written anything',
  (_, before, after, roles) => {
    expect(rolesOf([...settle(edge(...before)), edge(...after)])).toEqual(roles)
  },
)

it('keeps serving TLS on a replica that sees the new ports before the HTTPS listener', () => {
  const ports = latest(settle(edge(tls), edge(tls, https)), 'ConfigMap')
  expect(rolesOf([...settle(edge(tls)), ports])).toEqual({ 20000: 'stream' })
})

it('keeps serving TLS if the namespace has no port left for a new HTTPS listener', () => {
  const others = Array.from({ length: resourceLimits.gatewayPortsPerNamespace - 1 }, (_, at) => ({
    name: `http-${at}`,
    port: 1000 + at,
  }))
  const objects = settle(edge(tls, ...others), edge(tls, https, ...others))
  expect(rolesOf(objects)[20000]).toBe('stream')
  expect(latest(objects, 'ConfigMap').data[20000]).toBe('shop/edge:443')
})

it("lists the next name of the Service's port in the EndpointSlice before the Service has it", () => {
  const objects = [...settle(edge(tls)), edge(tls, https)]
  objects.push(...written(objects))
  expect(sliceWrites(objects)[0]?.object.ports).toMatchObject([
    { name: 'tls-443', port: 20000 },
    { name: 'https-443', port: 20000 },
  ])
})

it.each([
  ['keeps a port of the Service while HTTPS joins', [tls], [tls, https], ['http-80', 'tls-443']],
  ['keeps a port of the Service while HTTPS leaves', [tls, https], [tls], ['http-80', 'https-443']],
  ['removes a port of the Service whose listeners have gone', [tls], [], ['http-80']],
  ['adds no port to the Service', [], [tls], ['http-80']],
])('%s, if neither nginx has it open', (_, before, after, names) => {
  const objects = [...settle(edge({}, ...before)), edge({}, ...after)]
  objects.push(...written(objects).filter(({ kind }) => kind === 'ConfigMap'))
  const model = modelOf(objects)
  const ports = model.gateway.ports.filter(({ port }) => port === 80)
  objects.push(...written(objects, { ...model, gateway: { ...model.gateway, ports, streams: [], passthrough: [] } }))
  expect(latest(objects, 'Service').spec.ports.map(({ name }) => name)).toEqual(names)
})
