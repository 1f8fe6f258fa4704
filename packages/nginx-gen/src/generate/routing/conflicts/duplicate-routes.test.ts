import { printProblem } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { SimulatedCluster, simulatedOptions } from '../../../fixtures/sync-cluster.ts'
import { gateway, gatewayBaseObjects, httpRoute } from '../../../fixtures/sync-objects.ts'
import { translateCluster } from '../../translate-cluster.ts'
import { duplicateRouteReason, findDuplicateRoutes } from './duplicate-routes.ts'

const backendRefs = [{ name: 'tea', port: 80 }]
const path = (value, more = {}) => ({ path: { type: 'PathPrefix', value }, ...more })
const header = (name) => ({ name, value: 'yes' })
const route = (name, minute, matches, spec = {}) =>
  httpRoute(name, { hostnames: ['shop.test'], rules: [{ matches, backendRefs }], ...spec }, minute)
const grpc = (name, minute) => ({ ...route(name, minute, undefined), kind: 'GRPCRoute' })
const twoListeners = gateway('shop/edge', [{}, { hostname: 'shop.test' }])
const onListener = (sectionName) => ({ parentRefs: [{ name: 'edge', sectionName }] })

const warningsOf = (cluster) => findDuplicateRoutes(translateCluster(cluster.snapshot(), simulatedOptions).value)

it.each([
  ['an equal path', [route('z', 1, [path('/a')]), route('new', 2, [path('/a/')])], 'HTTPRoute shop/z'],
  [
    'equal headers in another order',
    [route('old', 1, [{ headers: ['A', 'b'].map(header) }]), route('new', 2, [{ headers: ['B', 'a'].map(header) }])],
    'HTTPRoute shop/old',
  ],
  [
    'two routes',
    [route('a', 1, [path('/a')]), route('b', 1, [path('/b')]), route('new', 2, [path('/a'), path('/b')])],
    'HTTPRoute shop/a or HTTPRoute shop/b',
  ],
  ['an equal GRPCRoute', [grpc('old', 1), grpc('new', 2)], 'GRPCRoute shop/old'],
])('warns of a newer route that loses to %s', (_, routes, winner) => {
  expect(warningsOf(new SimulatedCluster([...gatewayBaseObjects, ...routes]))).toMatchObject([
    { object: { name: 'new' }, message: expect.stringContaining(winner) },
  ])
})

it.each([
  ['one match of its own', [route('new', 2, [path('/'), path('/b')])]],
  ['a method', [route('new', 2, [path('/', { method: 'GET' })])]],
  ['one hostname of its own', [route('new', 2, [path('/')], { hostnames: ['shop.test', 'other.test'] })]],
  ['a listener of its own', [twoListeners, route('new', 2, [path('/')])]],
  ['another kind', [grpc('new', 2)]],
])('does not warn of a newer route with %s', (_, objects) => {
  const old = route('old', 1, [path('/')], onListener('l0'))
  expect(warningsOf(new SimulatedCluster([...gatewayBaseObjects, old, ...objects]))).toEqual([])
})

it.each([
  [0, '/.well-known/acme-challenge/token'],
  [1, '/.well-known/security.txt'],
])('gives %i warnings for two routes with the Exact path %s', (count, value) => {
  const routes = ['old', 'new'].map((name, minute) => route(name, minute, [{ path: { type: 'Exact', value } }]))
  expect(warningsOf(new SimulatedCluster([...gatewayBaseObjects, ...routes]))).toHaveLength(count)
})

it('gives the same warnings in the pipeline while routes change', async () => {
  const edit = fc.record({
    name: fc.constantFrom('a', 'b', 'c'),
    minute: fc.integer({ min: 0, max: 2 }),
    paths: fc.subarray(['/a', '/b']),
  })
  const property = fc.property(fc.array(edit, { minLength: 8 }), (edits) => {
    const cluster = new SimulatedCluster(gatewayBaseObjects)
    for (const { name, minute, paths } of edits) {
      const matches = paths.map((value) => path(value))
      cluster[paths.length === 0 ? 'remove' : 'put'](route(name, minute, matches))
      const reported = cluster.updatePipeline().outputs.diagnostics.values()
      expect(
        reported
          .filter(({ reason }) => reason === duplicateRouteReason)
          .map(printProblem)
          .sort(),
      ).toEqual(warningsOf(cluster).map(printProblem).sort())
    }
  })
  await fc.assert(property, { numRuns: 15 })
})
