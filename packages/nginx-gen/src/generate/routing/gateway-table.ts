// Builds the entries for Gateway listeners and their routes in the routing table: the JSON values in nginx's shared
// memory from which Lua routes requests (gateway-entry.ts defines the format). It also collects the *settings classes*
// that the routes use. Each is a named location in nginx.conf, shared by all routes with equal settings.
//
// `renderGatewayTable` renders all entries at once. The controller uses the other exports to update single entries.
//
// A Gateway either has its own ports or shares nginx's HTTP and HTTPS ports with Ingresses. A *socket* identifies a
// port in the table's keys: `http` or `https` for a shared port, or else the port's local number.
//
// A listener's key has its socket and hostname, as in `Lhttps *.example.org`. The key of its rules for one route
// hostname also ends with that hostname, as in `Rhttps *.example.org shop.example.org`.

import {
  anyHostname,
  compareMatches,
  coversHostname,
  hostnamesIntersect,
  type ResolvedListener,
  type ResolvedRoute,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import { listenersIncludingWaiting } from '@kubewire/kube-model/internal/gateway'
import type { RestrictedRoute } from '../../read/claims/without-claims.ts'
import { type GatewayModel, routerPortKey } from '../../read/model/gateway.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'
import type { RenderModel } from '../nginx-conf/render-model.ts'
import {
  challengeSocket,
  listenerKey,
  partCount,
  partKey,
  printRulesEntry,
  rejectedHostKey,
  rulesKey,
} from './gateway-entry.ts'
import { type RenderedRoute, renderCommonSettingsClasses, renderRoute } from './gateway-rules.ts'
import type { TargetSplitter } from './gateway-settings-class.ts'
import { withGrpcCallsFirst } from './grpc-ties.ts'
import type { SettingsClass } from './settings-class.ts'

/** The Gateway API entries of a routing table, with the settings classes that they use. */
export interface GatewayTable {
  readonly entries: ReadonlyMap<string, string>
  readonly classes: readonly SettingsClass[]
}

/**
 * Renders the entries of all listeners and their attached routes.
 *
 * @param split - divides the settings of a route's backend into a settings class and values for the routing table
 */
export function renderGatewayTable(
  gateway: GatewayModel,
  { requestHeaders, model: { settings } }: RenderModel,
  splitTarget: TargetSplitter,
): GatewayTable {
  const entries = new Map<string, string>()
  // The common settings classes are included even if unused, so that adding a typical route needs no reload.
  const classes = new Map(
    renderCommonSettingsClasses(gateway, splitTarget, settings).map((settingsClass) => [
      settingsClass.name,
      settingsClass,
    ]),
  )
  for (const port of gateway.ports) {
    const { clientPairFile, policy } = port
    const validatesClients = port.clientValidation !== undefined
    // Renders a route once for each port, and records the shared entries and settings classes that it needs.
    const renderAndRecord = memoizeByIdentity((route: ResolvedRoute) => {
      const result = renderRoute(route, {
        gateway,
        clientPairFile,
        validatesClients,
        policy,
        settings,
        headers: requestHeaders,
        splitTarget,
      })
      for (const [key, text] of result.sharedEntries) entries.set(key, text)
      for (const settingsClass of result.classes) classes.set(settingsClass.name, settingsClass)
      return result
    })
    const socket = routerPortKey(port)
    for (const listener of port.listeners) {
      entries.set(listenerKey(socket, listener.hostname), printListener(listener))
      for (const [key, routes] of routesByKey(listener, socket)) {
        const renderedRoutes = routes.map(renderAndRecord)
        for (const source of splitEntryIntoParts(key, renderedRoutes)) entries.set(source.key, printEntry(source))
      }
    }
  }
  // These listeners serve no HTTP rules, but need entries so that other listeners do not get their requests.
  addPassthroughListeners(entries, gateway)
  addNonServingListeners(entries, gateway)
  addRejectedHosts(entries, gateway)
  return { entries, classes: [...classes.values()] }
}

function printListener({ hostname, object }: ResolvedListener): string {
  return JSON.stringify({ name: hostname, port: object.port })
}

/** Adds a listener entry on the HTTPS port for each TLS passthrough hostname. */
function addPassthroughListeners(entries: Map<string, string>, gateway: GatewayModel): void {
  for (const { own: ownPorts, hosts, port } of gateway.passthrough ?? []) {
    // `ownPorts` is absent if the HTTPS port is shared.
    const socket = String(ownPorts?.httpsPort ?? 'https')
    for (const { hostname: name } of hosts)
      entries.set(listenerKey(socket, name), JSON.stringify({ name, port, isPassthrough: true }))
  }
}

/** Adds an entry for each of the `nonServingListeners` that has a hostname, unless another listener has that entry. */
function addNonServingListeners(entries: Map<string, string>, gateway: GatewayModel): void {
  for (const { listener, socket } of nonServingListeners(gateway)) {
    const key = listenerKey(socket, listener.hostname)
    if (listener.hostname !== anyHostname && !entries.has(key)) entries.set(key, printListener(listener))
  }
}

function addRejectedHosts(entries: Map<string, string>, gateway: GatewayModel): void {
  for (const listener of invalidSharedListeners(gateway))
    for (const route of listener.routes)
      for (const [key, text] of rejectedHostEntries(route, listener)) entries.set(key, text)
}

type ListenerSource = Pick<GatewayModel, 'resolution' | 'ports'>

/**
 * Returns the listeners that occupy a hostname on an HTTP or HTTPS port but serve no HTTP requests there: invalid
 * listeners (those with a `fault`) and TLS listeners. They keep their hostname, so that a less specific listener does
 * not get its requests.
 */
function nonServingListeners({
  resolution,
  ports,
}: ListenerSource): readonly { listener: ResolvedListener; socket: string }[] {
  // Maps each port's name in `resolution`, the validated Gateway API objects, to its name in table keys.
  const socketNames = new Map<string | undefined, string>(ports.map((port) => [port.socket ?? '', routerPortKey(port)]))
  // The listeners of ListenerSets that wait for their Gateway to be accepted can reserve a hostname too.
  return resolution.gateways.flatMap(listenersIncludingWaiting).flatMap((listener) => {
    // `heldSocket` is the port on which the listener reserves its hostname, even while it is invalid.
    const socket = socketNames.get(listener.heldSocket)
    const isIdle = listener.fault !== undefined || listener.object.protocol === 'TLS'
    return isIdle && socket !== undefined ? { listener, socket } : []
  })
}

/**
 * Returns the invalid listeners on the ports shared with Ingresses, each with the socket that its clients connect to.
 * They are called *closed*, because the hosts of their routes answer 503 (see `rejectedHostEntries`).
 */
export function invalidSharedListeners({ resolution }: ListenerSource): readonly ResolvedListener[] {
  return resolution.gateways
    .flatMap(({ listeners }) => listeners)
    .flatMap((listener) => {
      const { fault: error, heldSocket: socket } = listener
      const isShared = socket === 'http' || socket === 'https'
      return error !== undefined && isShared ? { ...listener, socket } : []
    })
}

/**
 * Returns the entries that mark the hosts of a route on an invalid listener. Those hosts answer 503, so that a rule
 * without a hostname cannot get their requests.
 */
export function rejectedHostEntries(
  { hostnames }: ResolvedRoute,
  { socket, hostname }: Pick<ResolvedListener, 'socket' | 'hostname'>,
): readonly (readonly [key: string, text: string])[] {
  return servedHostnames(hostnames, hostname)
    .filter((name) => name !== anyHostname)
    .map((name) => [rejectedHostKey(socket, name), '{}'])
}

/**
 * Returns the keys of the entries through which the route answers ACME HTTP-01 challenges on a listener. These entries
 * contain only such routes, so no other route can intercept a challenge.
 *
 * @param listener - the listener's hostname
 */
export function challengeKeys(
  { challenges = [] }: RestrictedRoute,
  socket: string,
  listenerHostname: string,
): readonly string[] {
  if (socket !== 'http') return []
  const hosts = new Set(challenges.map(({ host }) => host).filter((host) => coversHostname(listenerHostname, host)))
  return Array.from(hosts, (host) => rulesKey(challengeSocket, listenerHostname, host))
}

/** The fields of a rendered route that are needed to build its entries. */
export type RouteMatches = Pick<RenderedRoute, 'matches' | 'classes'>

/** The input from which one table entry is serialized. `splitEntryIntoParts` divides a large entry into several *parts*. */
export interface EntrySource<R extends RouteMatches> {
  readonly key: string
  readonly routes: readonly R[]
  /**
   * The settings classes that any part of the entry uses. Every part lists them all, so that if a new settings class
   * needs a reload, all parts wait for it.
   */
  readonly classes: readonly string[]
  /** Absent if the hostname's entry is not split into parts. */
  readonly part?: number
}

const maxRoutesInEntry = 128

/**
 * Returns the entries for the routes of one listener and hostname. More than `maxRoutesInEntry` routes are split into
 * parts by path, so that a change rewrites only a few small entries.
 */
export function splitEntryIntoParts<R extends RouteMatches>(
  key: string,
  routes: readonly R[],
): readonly EntrySource<R>[] {
  const settingsClassNames = new Set<string>()
  for (const route of routes) for (const { name } of route.classes) settingsClassNames.add(name)
  const classes = [...settingsClassNames].sort()
  if (routes.length <= maxRoutesInEntry) return [{ key, routes, classes }]
  // Part 0 is the main entry, which keeps the regex paths. Other paths are hashed to the parts 1 to `partCount`.
  const parts = Array.from({ length: partCount + 1 }, (): R[] => [])
  // Adds each route once to every part in which it has a match.
  for (const route of routes)
    for (const { part } of route.matches) {
      const isAlreadyAdded = parts[part]?.at(-1) === route
      if (!isAlreadyAdded) parts[part]?.push(route)
    }
  return parts.map((routesOfPart, part) => ({ key: partKey(key, part), routes: routesOfPart, classes, part }))
}

/** Serializes one entry. Its routes must be in order of precedence. */
export function printEntry({ key, routes, classes, part }: EntrySource<RouteMatches>): string {
  const matches = routes.flatMap((route) => route.matches.filter((match) => part === undefined || match.part === part))
  matches.sort((a, b) => compareMatches(a.match, b.match))
  const routeHostname = key.slice(key.lastIndexOf(' ') + 1)
  // Part 0 is the main entry, which tells Lua how many further parts to read.
  const furtherParts = part === 0 ? partCount : undefined
  // If a GRPCRoute match wins a tie with HTTPRoute matches, a copy that matches only gRPC calls is put before them.
  return printRulesEntry(routeHostname, withGrpcCallsFirst(matches), classes, furtherParts)
}

// Groups a listener's routes by entry key. Precedence depends on the hostname as written in the route, not on its
// intersection with the listener's hostname.
function routesByKey(
  { hostname, routes }: ResolvedListener,
  socket: string,
): ReadonlyMap<string, readonly ResolvedRoute[]> {
  const byKey = new Map<string, ResolvedRoute[]>()
  for (const route of routes) {
    const keys = route.hostnames
      .filter((name) => hostnamesIntersect(name, hostname))
      .map((name) => rulesKey(socket, hostname, name))
    for (const key of [...keys, ...challengeKeys(route, socket, hostname)]) {
      if (!byKey.has(key)) byKey.set(key, [])
      byKey.get(key)?.push(route)
    }
  }
  return byKey
}
