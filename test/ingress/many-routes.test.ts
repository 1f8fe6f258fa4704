// Many routes on one hostname, whose entry is split into parts: the steps that route-parts.kernel.ts takes on nginx.

import { snapshotOf } from '@kubewire/kube-model'
import { translateIngresses } from '@kubewire/nginx-gen'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import { allDynamicData, Pipeline, renderRouted } from '@kubewire/nginx-gen/internal'
import { expect, it } from 'vitest'
import { manyHost, manyRouteSteps } from './lab/many-routes.ts'
import { route } from './lab/objects.ts'
import { around, options } from './lab/one-gateway.ts'

const paths = { filesDir: '/files' }

it('the pipeline has the table of a whole translation, and the simulator follows the precedence of the routes', () => {
  let snapshot = snapshotOf([...around, route('ingress', 'first')])
  const httpRoutes = {
    size: 0,
    get: (...key) => snapshot.httpRoutes.get(...key),
    [Symbol.iterator]: () => snapshot.httpRoutes[Symbol.iterator](),
  }
  const live = { ...snapshot, httpRoutes }
  const view = {
    snapshot: () => live,
    endpointSlicesOf: () => [],
    unfetchedSecrets: () => new Set(),
    resolve: () => [],
  }
  const pipeline = new Pipeline(view, { options, paths, routes: 'data', ...paths, fallbackCertificate: '' })
  for (const { matchesOf, requests } of manyRouteSteps()) {
    const routes = Array.from(matchesOf, ([name, matches]) =>
      route('ingress', name, { hostnames: [manyHost], rules: [{ matches, backendRefs: [{ name: 'web', port: 80 }] }] }),
    )
    for (const { metadata } of [...snapshot.httpRoutes, ...routes])
      pipeline.markChanged({ kind: 'httpRoutes', key: `ingress/${metadata.name}` })
    snapshot = snapshotOf([...around, ...routes])
    pipeline.update()
    const { value: model } = translateIngresses(snapshot, options)
    expect(allDynamicData(pipeline.outputs).routes).toEqual(renderRouted(model, paths).table)
    for (const { uri, headers, name } of requests)
      expect(simulateGateway(model, { host: manyHost, path: uri, headers }).rules[0]?.route.name, uri).toBe(name)
  }
})
