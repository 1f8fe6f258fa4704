// Provides the lookups (`SessionRules`) with which the controller checks, after a configuration change, whether open
// sessions such as WebSockets and TCP connections are still allowed.
//
// The lookups read the tables of the pipeline, which translates the cluster's objects into nginx configuration
// incrementally. `memoizeByIdentity` caches a function's result for each argument.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { effectiveSourceRanges } from '../../generate/nginx-conf/gateway-streams.ts'
import { listenerKey } from '../../generate/routing/gateway-entries/gateway-keys.ts'
import { gatewayEntriesOf } from '../../generate/routing/gateway-entries/gateway-match.ts'
import type { RouteTable } from '../../generate/routing/table/table.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import { routerPortKey } from '../../read/model/gateway-keys.ts'
import type { Model } from '../../read/model/model.ts'
import { parseOwnerAndServices } from '../../read/model/session.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { SessionRules, StreamHost } from '../sessions/session-rules.ts'
import type { GatewayStages } from './gateway-stages.ts'
import type { IngressStages } from './ingress-stages.ts'
import { serversAliasing, serversOfBaseConfig, serversOfGroup, toSessionServer } from './session-servers.ts'
import type { StageContext } from './stage-parts.ts'

/**
 * Creates the lookups for the pipeline's current state. They become invalid once anything but endpoints changes.
 *
 * A `Model` is a translated configuration before it is rendered. `baseModel` describes nginx.conf, and so lacks the
 * hosts that Lua routes from shared memory. `streamModel` describes the separate nginx process for TCP and UDP.
 */
export function createSessionRules(
  { outputs, view }: Pick<StageContext, 'outputs' | 'view'>,
  { ingress, gateway }: { readonly ingress: IngressStages; readonly gateway: GatewayStages },
  { baseModel, streamModel }: { readonly baseModel: Model; readonly streamModel: Model },
): SessionRules {
  const { httpPort, httpsPort, passthroughProxyPort } = baseModel.options
  return {
    // Adds `hasEntry` and `rulesEntry`, which read the routing table that Lua uses.
    ...gatewayEntriesOf(asRouteTable(outputs.sharedDictData.routes)),
    settings: () => baseModel.settings,
    // Whether nginx serves Ingresses on this port. A Gateway with its own IP address gets other ports.
    isIngressPort: (port) => [httpPort, httpsPort, passthroughProxyPort].includes(Number(port)),
    serverNamed: (name) => {
      // A group is a set of Ingresses that are translated together. All Ingresses with the same host are in one group.
      const group = ingress.hostsOfGroup(ingress.groups.anyIngressOnHost(name) ?? '')
      const server = (group && serversOfGroup(group).get(name)) ?? serversOfBaseConfig(baseModel).get(name)
      return server && toSessionServer(server)
    },
    serversMatchingAlias: (host) => serversAliasing(baseModel, host),
    canaryOf: (backend) => {
      // `alternatives` names the canary backends of a backend, of which only the first is used.
      const [main] = outputs.backends.getAllUntracked(backend)
      const [canary] = outputs.backends.getAllUntracked(main?.alternatives[0] ?? '')
      return canary && { name: canary.name, service: canary.service }
    },
    gatewayPortOf: (listener) => portsByListener(baseModel).get(listener),
    rulesOfRoute: (route) => gateway.routesWithStatus.getAllUntracked(route)[0]?.rules ?? [],
    extensionRefFeatures: gateway.filterFeaturesOf,
    // Whether all routes answer 503, because an access restriction in the main ConfigMap cannot be applied.
    deniesAllRoutes: () => baseModel.gateway?.denied !== undefined,
    // Whether a route may still use at least one of a session's Services; another namespace needs a ReferenceGrant.
    // `origin` encodes the route (`owner`) and the Services in one string.
    mayReferenceAnyService: (origin) => {
      const { owner, services } = parseOwnerAndServices(origin)
      return owner !== undefined && services.some((service) => gateway.isReferenceAllowed(owner, service))
    },
    anyServiceExists: (origin) =>
      parseOwnerAndServices(origin).services.some(({ name, namespace }) =>
        view.snapshot().services.get(name, namespace),
      ),
    // Whether the TCP or UDP ConfigMap lists a port, such as `TCP 9000`.
    isConfigMapStreamPort: (key) => streamModel.stream.some(({ protocol, port }) => `${protocol} ${port}` === key),
    streamHost: (key) => streamHosts(streamModel).get(key),
  }
}

/** Indexes the Gateway, policy and client certificate validation of each port by the keys of its listeners. */
const portsByListener = memoizeByIdentity((baseModel: Model) => {
  const byListener = new Map<string, ReturnType<SessionRules['gatewayPortOf']>>()
  for (const port of baseModel.gateway?.ports ?? []) {
    const { gateway, policy, clientValidation, checksPeer } = port
    for (const { hostname } of port.listeners)
      byListener.set(listenerKey(routerPortKey(port), hostname), { gateway, policy, clientValidation, checksPeer })
  }
  return byListener
})

/**
 * Indexes the hostnames of TLS, TCP and UDP listeners by protocol, nginx's port and hostname, such as `TCP 20000 *`.
 */
const streamHosts = memoizeByIdentity((model: Model): ReadonlyMap<string, StreamHost> => {
  const byKey = new Map<string, StreamHost>()
  const add = (listener: Omit<GatewayStream, 'localPort'>, port: number): void => {
    const { gateway, protocol, hosts } = listener
    const sourceRanges = effectiveSourceRanges(listener, model)
    for (const { hostname, route, targets } of hosts) {
      const services = targets.flatMap(({ backend }) => backend?.service ?? [])
      byKey.set(`${protocol === 'UDP' ? 'UDP' : 'TCP'} ${port} ${hostname}`, { gateway, route, services, sourceRanges })
    }
  }
  for (const listener of model.gateway?.streams ?? []) add(listener, listener.localPort)
  // `own` is set only if the Gateway has its own IP address. Otherwise TLS passthrough uses nginx's HTTPS port.
  for (const listener of model.gateway?.passthrough ?? [])
    add(listener, listener.own?.localPort ?? model.options.httpsPort)
  return byKey
})

/**
 * Presents the pipeline's table as a `RouteTable`. It uses a JavaScript `Proxy`, because copying the table after every
 * change would take time in proportion to the cluster's size.
 */
export function asRouteTable(routes: PipelineTable<string>): RouteTable {
  const entryOf = (key: string | symbol): string | undefined => routes.getAllUntracked(String(key))[0]
  return new Proxy({}, { get: (_, key) => entryOf(key), has: (_, key) => entryOf(key) !== undefined })
}
