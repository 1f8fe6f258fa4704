// The Gateways that claim a connection: as ingress-ts serves them for its classes, and by the specification for all others.

import { keyOf, printRef } from '@kubewire/kube-model'
import {
  anyHostname,
  coveringHostnames,
  type GatewayResolution,
  type GatewaySnapshot,
  parentKey,
} from '@kubewire/kube-model/gateway'
import type { Model } from '@kubewire/nginx-gen'
import { resolveOtherGateways } from '../../input/spec-gateways.ts'
import type { Peer } from '../../policy/network-policy.ts'
import type { Entrance, WebRequest } from './entrance.ts'
import { throughGateway } from './http-route-hop.ts'
import type { Scene } from './scene.ts'

/** One entrance for each Gateway that a route for the host names. */
export function gatewayEntrances(scene: Scene, model: Model, host: string): readonly Entrance[] {
  const own = model.gateway?.resolution
  const others = resolveOtherGateways(scene.snapshot, own)
  const names = coveringHostnames(host)
  const rankOf = (hostname: string): number => (hostname === host ? 0 : hostname === anyHostname ? 2 : 1)
  const entrances = (resolution: GatewayResolution | undefined): readonly Entrance[] => {
    const claiming = (resolution?.routes ?? []).filter(({ hostnames }) => hostnames.some((one) => names.includes(one)))
    return (resolution?.gateways ?? []).flatMap((gateway) => {
      const keys = [gateway, ...gateway.listenerSets].map(({ ref }) => printRef(ref))
      const listeners = gateway.listeners.filter(({ hostname }) => names.includes(hostname))
      const routes = claiming.filter(
        ({ ref, object, hostnames }) =>
          object.spec?.parentRefs?.some((one) => keys.includes(parentKey(ref, one))) &&
          (listeners.length > 0 || !hostnames.includes(anyHostname)),
      )
      const named = routes.flatMap(({ hostnames }) => hostnames).filter((one) => names.includes(one))
      const viaListener =
        named.includes(anyHostname) || routes.length === 0 ? listeners.map(({ hostname }) => hostname) : []
      if (routes.length === 0 && !viaListener.includes(host)) return []
      const written = (scene.snapshot as GatewaySnapshot).gateways?.get(gateway.ref.name, gateway.ref.namespace)
      const { spec, status } = (written ?? {}) as {
        readonly [part in 'spec' | 'status']?: { readonly addresses?: readonly { readonly value?: string }[] }
      }
      const parent = {
        gateway,
        routes,
        model: resolution === own ? model : undefined,
        isAssumed: others.assumed.has(keyOf(gateway.object)),
      }
      const labels = ['gateway.networking.k8s.io/gateway-name', 'gateway.envoyproxy.io/owning-gateway-name']
      const selectors = parent.model
        ? [{ 'app.kubernetes.io/name': 'ingress-ts' }]
        : labels.map((key) => ({ [key]: gateway.ref.name }))
      return {
        name: printRef(gateway.ref),
        isOther: parent.model === undefined && !parent.isAssumed,
        rank: Math.min(...[...named, ...viaListener].map(rankOf)) + (routes.length === 0 ? 1.5 : 0),
        pods: selectors.flatMap((matchLabels) => scene.pods.select(undefined, { matchLabels })),
        addresses: [...(status?.addresses ?? []), ...(spec?.addresses ?? [])].flatMap(({ value }) => value ?? []),
        route: (from: Peer, request: WebRequest) => throughGateway(scene, parent, from, request),
      }
    })
  }
  return [...entrances(own), ...entrances(others.resolution)]
}
