import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { incrementalAndFullOutputs } from '../../../fixtures/sync-checks.ts'
import { SimulatedCluster } from '../../../fixtures/sync-cluster.ts'
import { gateway, gatewayBaseObjects, httpRoute, simpleIngress } from '../../../fixtures/sync-objects.ts'
import { simulateGateway } from '../../../simulate/gateway.ts'

const host = 'a.example.org'
const token = '/.well-known/acme-challenge/a_B-9'
const rule = (value) => ({ matches: [{ path: { type: 'Exact', value } }], backendRefs: [{ name: 'tea', port: 80 }] })
const solver = (namespace, minute = 2, rules = [rule(token)]) =>
  httpRoute(`${namespace}/solver`, { hostnames: [host], rules }, minute)
const moved = httpRoute('team/site', { hostnames: [host] }, 1)

/**
 * Returns the namespace whose route gets the request, after checking that the incremental pipeline agrees with a full
 * translation.
 */
function answering(cluster, request = {}) {
  const [found, wanted] = incrementalAndFullOutputs(cluster)
  expect(found).toEqual(wanted)
  return simulateGateway(wanted.model, { host, path: token, ...request })?.rules[0]?.route.namespace
}

describe.each([
  ['an Ingress in the routing table', simpleIngress('team/a'), false],
  ['an Ingress with a server block, under host ownership', simpleIngress('team/a', { 'ssl-ciphers': 'HIGH' }), true],
  ['a wildcard Ingress, under host ownership', simpleIngress('team/a', {}, { host: '*.example.org' }), true],
])('an ACME solver route alongside %s', (_, ingress, hostOwnership) => {
  it('gets challenges only if it is in the namespace of the Ingress, or of the Gateway that the host is moving to', () => {
    const cluster = new SimulatedCluster([...gatewayBaseObjects, ingress, solver('third', 1), solver('shop')], {
      hostOwnership,
    })
    expect(answering(cluster)).toBeUndefined()
    expect(answering(cluster.put(moved))).toBe('shop')
    expect(answering(cluster.remove(moved).put(solver('team', 3)))).toBe('team')
    expect(answering(cluster, { scheme: 'https' })).toBe('team')
    expect(answering(cluster, { path: `${token}x` })).toBeUndefined()
    expect(
      cluster.pipeline.outputs.problems
        .values()
        .filter(({ object, reason }) => object.namespace === 'team' && reason === 'HostnameConflict'),
    ).toEqual([])
  })
})

it('a route with both a challenge path and another path gets no challenges for the host of an Ingress', () => {
  expect(
    answering(
      new SimulatedCluster([...gatewayBaseObjects, simpleIngress('a'), solver('shop', 2, [rule(token), rule('/b')])]),
    ),
  ).toBeUndefined()
})

it('the pipeline agrees with a full translation while solvers, Ingresses and listeners are added and removed', async () => {
  const objects = [
    simpleIngress('team/a'),
    simpleIngress('team/a', { 'ssl-ciphers': 'HIGH' }),
    simpleIngress('team/a', {}, { host: '*.example.org' }),
    simpleIngress('shop/b', { 'server-alias': host }),
    moved,
    ...['shop', 'team', 'third'].map((namespace) => solver(namespace)),
    solver('team', 2, [rule(`${token}2`)]),
    solver('team', 2, [rule(token), rule('/b')]),
    gateway('shop/edge', [{}]),
    gateway('shop/edge', [{ hostname: 'other.example' }]),
  ]
  const change = fc.tuple(fc.constantFrom('put', 'put', 'remove'), fc.constantFrom(...objects))
  const answers = new Set()
  const property = fc.property(fc.array(change, { minLength: 12, maxLength: 12 }), (changes) => {
    const cluster = new SimulatedCluster(gatewayBaseObjects)
    for (const [verb, object] of changes) answers.add(answering(cluster[verb](object)))
  })
  await fc.assert(property, {
    seed: Number(process.env.KUBEWIRE_SEED ?? 1),
    numRuns: process.env.KUBEWIRE_THOROUGH ? 10 : 1,
  })
  expect(answers.size).toBeGreaterThan(1)
})
