// The same model in both enclosures answers the same: hosts as servers of a tree, and hosts as data for the router's twin.
// The simulator is asked both times; routes.kernel.ts asks nginx.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import {
  explainRequest,
  type Model,
  modelLua,
  renderConfig,
  type SimulatedRequest,
  type Trace,
  translateIngresses,
} from '@kubewire/nginx-gen'
import {
  type Decision,
  decideRequest,
  simulateIngressesOnly,
  simulateSource,
  sourceTree,
} from '@kubewire/nginx-gen/internal'
import { expect, it } from 'vitest'
import { createRandom, randomObjects, randomRequests } from './random-world.ts'

const firstSeed = Number(process.env['KUBEWIRE_SEED'] ?? 1)
const seeds = Array.from({ length: 100 }, (_, at) => firstSeed + at)

it('the router answers what servers answer, for random clusters and requests', () => {
  let routedRequests = 0
  for (const seed of seeds) {
    const random = createRandom(seed)
    const objects = randomObjects(random)
    const translate = (routeData: boolean): Model =>
      translateIngresses(snapshotOf(objects), { routeData, watchWithoutClass: true }).value
    // The tools choose a `default-backend` when they translate, and the daemon at each request.
    const [model, ofTools] = [translate(true), translate(false)]
    const servers = sourceTree(renderConfig(model))
    const cluster = describe(objects)
    for (const drawn of randomRequests(random, 60)) {
      if (drawn.bodySize > 0) continue
      const request: SimulatedRequest = { ...drawn, clientAddress: random(2) === 0 ? '127.0.0.1' : '192.0.2.99' }
      const label = `seed ${seed}: ${JSON.stringify(request)} to ${cluster}`
      const asServers = simulateSource(servers, request, { lua: modelLua(model) })
      const { trace, decision } = simulateIngressesOnly(model, request)
      if ('route_host' in trace.variables) routedRequests++
      expect(said(trace), label).toEqual(said(asServers))
      expect(place(trace), label).toEqual(place(asServers))
      expect(decided(decision), label).toEqual(decided(decideRequest(model, request, asServers)))
      expect(decided(simulateIngressesOnly(ofTools, request).decision), label).toEqual(decided(decision))
    }
  }
  expect(routedRequests).toBeGreaterThan(30 * seeds.length)
}, 240_000)

function decided({ server, location, ruleBackends: _targets, receivingBackends, ...outcome }: Decision): unknown {
  return {
    ...outcome,
    host: server?.host,
    path: location?.route.rulePath,
    backends: receivingBackends.map(({ backend }) => backend.name),
  }
}

// What an explanation names.
function place(trace: Trace): unknown {
  const { origin, steps = [] } = explainRequest(trace)
  return {
    origin,
    unknown: trace.unknownVariables,
    steps: steps.filter(({ where }) => where === 'server' || where === 'location'),
    location: trace.location.map(({ args }) => args),
  }
}

// What a client and a backend see, and what logs and metrics say.
function said({ outcome, responseHeaders, variables }: Trace): unknown {
  const names = ['namespace', 'ingress_name', 'service_name', 'service_port', 'location_path', 'proxy_upstream_name']
  const labels = Object.fromEntries(names.map((name) => [name, variables[name] ?? '']))
  return { outcome, responseHeaders, ...(outcome.kind === 'proxy' ? { labels } : {}) }
}

function describe(objects: readonly KubeObject[]): string {
  return JSON.stringify(objects.filter(({ kind }) => kind === 'Ingress'))
}
