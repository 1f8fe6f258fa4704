import { snapshotOf } from '@kubewire/kube-model'
import { gateway, gatewayObject, httpRoute, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { defaultConfigPaths } from '../../nginx-conf/paths.ts'
import { translateCluster } from '../../translate-cluster.ts'
import { createRoutingContext } from '../routing.ts'
import { renderRoute } from './gateway-rules.ts'

function readsOfManagedHeaders(matchCount) {
  const matches = Array.from({ length: matchCount }, (_, at) => ({ path: { type: 'Exact', value: `/${at}` } }))
  const objects = [
    gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b' }),
    gateway('shop/edge'),
    service('shop/web', { clusterIP: '10.96.0.1' }),
    httpRoute('shop/web', [{ matches, backendRefs: [{ name: 'web', port: 80 }] }], { parentRefs: [{ name: 'edge' }] }),
  ]
  const { value: model } = translateCluster(snapshotOf(objects), { gateway: { controllerName: 'a/b' } })
  const { render, splitTarget } = createRoutingContext(model, defaultConfigPaths)
  let reads = 0
  const headers = new Proxy(render.requestHeaders, { get: (all, key) => ++reads && all[key] })
  const rendered = renderRoute(model.gateway.resolution.routes[0], { ...model, headers, splitTarget })
  expect(rendered.matches.length).toBe(matchCount)
  return reads
}

it('computes the reserved headers once per rule, not once per match', () => {
  expect(readsOfManagedHeaders(50)).toBe(readsOfManagedHeaders(1))
})
