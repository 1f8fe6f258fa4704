// Provides the lookups (`SessionRules`) with which the controller checks, after a configuration change, whether open
// sessions such as WebSockets and TCP connections are still allowed.
//
// The lookups read the tables of the pipeline, which translates the cluster's objects into nginx configuration
// incrementally. `table.peek(key)` returns the list of values under a key. `memoizeByIdentity` caches a function's result
// for each argument.

import { effectiveSourceRanges } from '../../generate/nginx-conf/gateway-streams.ts'
import { listenerKey } from '../../generate/routing/gateway-entry.ts'
import { gatewayEntriesOf } from '../../generate/routing/gateway-match.ts'
import { acmeSolverPaths } from '../../generate/routing/solver-paths.ts'
import type { RouteTable } from '../../generate/routing/table.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { compilePattern } from '../../language/values/pattern.ts'
import { aliasPatterns, matchesHost, type ServerNamePattern } from '../../read/claims/name-pattern.ts'
import { type GatewayStream, routerPortKey } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'
import type { Server } from '../../read/model/server.ts'
import { parseOwnerAndServices } from '../../read/model/session.ts'
import type { TranslatedHosts } from '../../read/translate/model-parts.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { SessionRules, SessionServer, StreamHost } from '../sessions/session-rules.ts'
import type { GatewayStages } from './gateway-stages.ts'
import type { IngressStages } from './ingress-stages.ts'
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
    // The parsed values of a Gateway API rule's ExtensionRef filters.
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

const toSessionServer = memoizeByIdentity(
  (server: Server): SessionServer => ({
    locations: server.locations,
    clientAuth: server.clientAuth,
    snippet: server.snippet,
    hasCertificate: server.certificate !== undefined,
    isPassthrough: server.passthrough !== undefined,
    // Whether the server has only ACME challenge paths, and leaves all other paths to Gateway API routes.
    isAcmeSolver: acmeSolverPaths(server) !== undefined,
  }),
)

/** Returns a server's aliases, including the names that a `server_name` directive in its snippet adds. */
function aliasesOf({ aliases, snippet }: Server): readonly ServerNamePattern[] {
  const added = snippetDirectives(snippet).flatMap(({ name, args }) => (name === 'server_name' ? args : []))
  return [...aliases, ...added].flatMap(aliasPatterns)
}

/** Indexes servers by host and exact alias. A host takes precedence over an alias of the same name. */
function indexServers(servers: readonly Server[]): ReadonlyMap<string, Server> {
  const byName = new Map(servers.map((server) => [server.host.toLowerCase(), server]))
  for (const server of servers)
    for (const { match, name } of aliasesOf(server))
      if (match === 'exact' && !byName.has(name)) byName.set(name, server)
  return byName
}

const serversOfGroup = memoizeByIdentity(({ servers }: TranslatedHosts) =>
  indexServers(servers.map(({ server }) => server)),
)
const serversOfBaseConfig = memoizeByIdentity(({ servers }: Model) => indexServers(servers))

/**
 * Returns the servers with a wildcard or regex alias that matches a host. A regex that JavaScript cannot compile may
 * still match in nginx, so its server is returned as uncertain.
 */
function serversAliasing(baseModel: Model, host: string): ReturnType<SessionRules['serversMatchingAlias']> {
  const found: { server: SessionServer; isCertain: boolean }[] = []
  for (const { pattern, server } of patternAliases(baseModel)) {
    if (isUncompilableRegex(pattern)) found.push({ server: toSessionServer(server), isCertain: false })
    else if (matchesHost(pattern, host)) found.push({ server: toSessionServer(server), isCertain: true })
  }
  return found
}

function isUncompilableRegex({ match, name }: ServerNamePattern): boolean {
  // `slice(1)` drops the `~` that marks a regex in `server_name`.
  return match === 'regex' && compilePattern(name.slice(1), /* ignoresCase */ true) === undefined
}

/**
 * Lists the wildcard and regex aliases in nginx's order: the longest wildcard first, and regexes last. A server with
 * such an alias always has a server block in nginx.conf, so `baseModel` has all of them.
 */
const patternAliases = memoizeByIdentity(({ servers }: Model) => {
  const rank = ({ match, name }: ServerNamePattern): number => (match === 'regex' ? 0 : name.length)
  return (
    servers
      .flatMap((server) => aliasesOf(server).map((pattern) => ({ pattern, server })))
      // `unclaimed` is the catch-all name, `_`.
      .filter(({ pattern }) => pattern.match !== 'exact' && pattern.match !== 'unclaimed')
      .sort((a, b) => rank(b.pattern) - rank(a.pattern))
  )
})

/** Indexes the Gateway, policy and client certificate validation of each port by the keys of its listeners. */
const portsByListener = memoizeByIdentity((baseModel: Model) => {
  const byListener = new Map<string, ReturnType<SessionRules['gatewayPortOf']>>()
  for (const port of baseModel.gateway?.ports ?? []) {
    const { gateway, policy, clientValidation } = port
    for (const { hostname } of port.listeners)
      byListener.set(listenerKey(routerPortKey(port), hostname), { gateway, policy, clientValidation })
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
