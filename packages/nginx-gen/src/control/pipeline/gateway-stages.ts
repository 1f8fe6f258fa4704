// The pipeline stages for Gateway API (../graph/graph.ts explains stages, cells and tables).
//
// They resolve the listeners, attach each route to them, and render the routes into the *routing table*, which nginx's
// Lua router reads from shared memory. The table has one entry for each socket, listener hostname and route hostname.
// Each route and each entry has its own cell, so editing a route recomputes only that route and the entries that
// contain it.

import { compareText, creationTimeMs, deepEqual, groupBy, keyOf, type ObjectRef, printRef } from '@kubewire/kube-model'
import {
  type GatewayResolution,
  type GatewayRoute,
  gatewayKinds,
  hostnamesIntersect,
  type ResolvedListener,
  type ResolvedRoute,
  resolutionFaults,
  routeServices,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import {
  type AttachedRoute,
  grantFault,
  listenerId,
  listenersByParent,
  type ParentListener,
  type RouteScope,
  resolveParents,
  resolveRoute,
  routeKinds,
  routeScope,
  takenListeners,
  withAncestors,
  withLostHosts,
  withRoutes,
} from '@kubewire/kube-model/internal/gateway'
import { rulesKey } from '../../generate/routing/gateway-entry.ts'
import {
  gatewayFaults,
  gatewayProblem,
  ownerOf,
  withConflicts,
  withShadowedHost,
} from '../../generate/routing/gateway-problems.ts'
import { renderRoute } from '../../generate/routing/gateway-rules.ts'
import {
  challengeKeys,
  closedEntries,
  closedListeners,
  type EntrySource,
  entryOf,
  type RouteMatches,
  splitEntry,
} from '../../generate/routing/gateway-table.ts'
import { contendersOf, withLostTies } from '../../generate/routing/grpc-ties.ts'
import { namesOfRoute } from '../../generate/routing/listed-names.ts'
import { attachmentKeys, withChallenges } from '../../generate/routing/solver-routes.ts'
import { listenerClaimants, routeClaimant, servesOthers } from '../../read/claims/gateway-claims.ts'
import { type RestrictedRoute, routeWithout, withForeignHosts } from '../../read/claims/without-claims.ts'
import { type GatewayOptions, sharesAddress } from '../../read/flags/gateway-options.ts'
import {
  type Challenge,
  type GatewayModel,
  type GatewayPassthrough,
  type GatewayPolicy,
  type GatewayPort,
  type GatewayStream,
  regexesOf,
  socketName,
} from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import {
  type Extensions,
  Resources,
  resolveOptions,
  servesGateways,
  withGatewayParts,
} from '../../read/translate/gateway.ts'
import { gatewayPorts } from '../../read/translate/gateway-ports.ts'
import { gatewayPassthrough, gatewayStreams } from '../../read/translate/gateway-streams.ts'
import type { Stage, Table } from '../graph/graph.ts'
import { objectOf } from '../graph/inputs.ts'
import { diagnoseStreamRoutes } from './diagnostics.ts'
import { type Layout, listingOf } from './ingress-stages.ts'
import type { StageParts } from './stage-parts.ts'

/** The stages and tables that later stages and the status writer use. */
export interface GatewayStages {
  /** The stages that have a single cell. */
  readonly singles: readonly Stage[]
  /** One cell for each route, keyed by `KIND namespace/name`. */
  readonly routeStage: Stage
  /** The Gateways and their ports, without routes. */
  readonly gateways: Table<GatewayModel>
  readonly streams: Table<readonly GatewayStream[]>
  readonly passthrough: Table<readonly GatewayPassthrough[]>
  readonly policies: Table<GatewayResolution['policies']>
  /** The routes, with all their status conditions. */
  readonly routes: Table<ResolvedRoute>
  /** The set of hostnames that listeners and routes use. */
  readonly hostnames: Table<true>
  /** The ACME HTTP-01 challenges that routes answer on the hosts of Ingresses. */
  readonly challenges: Table<Challenge>
  /** Returns the parsed values of the ExtensionRef filters with this `extensionKey`, if a served route uses them. */
  featuresOf(key: string): FeatureValues | undefined
  /** Reports whether a route may refer to a Service, which needs a ReferenceGrant across namespaces. */
  permits(route: ObjectRef, service: ObjectRef): boolean
  /**
   * Returns `gateway` with the attached routes added to each listener, and with `routes` in its resolution. `isSorted`
   * orders each listener's routes by precedence; a status only counts them, so it can skip that.
   */
  complete(gateway: GatewayModel, routes: readonly ResolvedRoute[], isSorted: boolean): GatewayModel
}

/** A listener that nginx serves, with the settings of its port. */
interface Serving extends ParentListener {
  readonly socket: string
  readonly isShared: boolean
  readonly clientPairFile: string | undefined
  readonly policy: GatewayPolicy | undefined
  readonly clientValidation: GatewayPort['clientValidation']
}

/** A route with the listeners that serve it. */
interface ServedRoute {
  readonly route: ResolvedRoute
  readonly places: readonly Serving[]
  readonly features: GatewayModel['features']
}

/** The rendered matches of one route in an entry of the routing table, with the route's precedence. */
type Member = RouteMatches & { readonly rank: Rank }

const nothing: GatewayResolution = { classes: [], gateways: [], routes: [], policies: [] }

/** Adds the stages of Gateway API to the graph. */
export function addGatewayStages({ graph, view, outputs, settings }: StageParts, layout: Table<Layout>): GatewayStages {
  // The options and indexes for resolving routes. Empty if Gateway API is not served.
  const scopes = graph.table<RouteScope>()
  // The listeners of each Gateway or ListenerSet.
  const parents = graph.table<readonly ParentListener[]>({ isEqual: deepEqual })
  // The Gateways that share the address of the Ingresses.
  const shared = graph.table<{ readonly servesOthers: boolean }>({ isEqual: deepEqual })
  // Each route with the listeners that it attaches to.
  const resolved = graph.table<AttachedRoute & { readonly extensions: Extensions }>({
    onChange: (key) => serve.dirty.add(key),
  })
  const taken = outputs.takenListeners
  const gateways = graph.table<GatewayModel>({ hasJournal: true })
  const streams = graph.table<readonly GatewayStream[]>({ isEqual: deepEqual })
  const passthrough = graph.table<readonly GatewayPassthrough[]>({ isEqual: deepEqual })
  // The listeners that nginx serves, by `listenerId`.
  const serving = graph.table<Serving>({ isEqual: deepEqual })
  // The socket of each invalid listener on the shared address. The hosts of its routes answer 503.
  const closedSockets = graph.table<string>()
  const routes = graph.table<ResolvedRoute>({ hasJournal: true })
  const grpcRoutes = graph.table<ServedRoute>({ onChange: (key) => tieStage.dirty.add(key) })
  const httpRoutesByHostname = graph.table<ServedRoute>()
  // The routes of each listener, by `listenerId`.
  const attached = graph.table<ResolvedRoute>()
  const features = graph.table<FeatureValues>()
  const hostnames = graph.table<true>()
  // The `attachmentKeys` of routes that attach to a parent in another namespace.
  const attachments = graph.table<true>()
  const challenges = graph.table<Challenge>({ isEqual: deepEqual })
  // For each Service, the Gateways whose routes use it, for the status of BackendTLSPolicies.
  const policyUsers = graph.table<ObjectRef>({ isEqual: deepEqual })
  const policies = graph.table<GatewayResolution['policies']>({ hasJournal: true })
  // The routes of each routing table entry. A large entry is split into `parts`, so that a change rewrites only a few.
  const members = graph.table<Member>({ onChange: (key) => entries.dirty.add(key) })
  const parts = graph.table<EntrySource<Member>>({
    isEqual: (a, b) => hasSameItems(a.routes, b.routes) && hasSameItems(a.classes, b.classes),
    onChange: (key) => partStage.dirty.add(key),
  })
  const report = (faults: ReturnType<typeof resolutionFaults>): void =>
    outputs.putProblems(faults.map((fault) => gatewayProblem(fault, settings().model.options.gateway)))

  const scopeStage = graph.stage('gateway-scope', () => {
    const { context, reader, snapshot } = settings()
    if (servesGateways(context)) scopes.put('', routeScope(snapshot, resolveOptions(context, reader, new Map())))
  })
  const parentStage = graph.stage('gateway-parents', () => {
    const scope = scopes.get('')
    const all = scope ? resolveParents(scope).gateways : []
    for (const [key, listeners] of listenersByParent(all)) parents.put(key, listeners)
    for (const gateway of all) {
      if (!sharesAddress(settings().model.options.gateway as GatewayOptions, gateway.object)) continue
      shared.put(printRef(gateway.ref), { servesOthers: servesOthers(gateway.object) })
      for (const one of listenerClaimants(gateway)) outputs.gatewayClaimants.put(printRef(one.ref), one)
    }
  })
  // Resolves one route against its parents, and records the host names that it claims.
  const routeStage = graph.stage('routes', (key) => {
    const [kind, name] = key.split(' ') as [(typeof routeKinds)[number], string]
    const [object] = wellFormed<GatewayRoute>(kind, [objectOf(view.snapshot()[gatewayKinds[kind]], name) ?? []].flat())
    const scope = object && scopes.get('')
    if (!object || !scope || scope.options.watches?.(object.metadata?.namespace ?? '') === false) return
    const extensions: Extensions = new Map()
    const options = resolveOptions(settings().context, settings().reader, extensions)
    const result = resolveRoute({ ...scope, options }, kind, object, (parent) => parents.get(parent))
    resolved.put(key, { ...result, extensions })
    const onShared = result.listeners.flatMap((listener) => {
      const gateway = shared.get(printRef(listener.gateway))
      return gateway === undefined ? [] : { ...listener, ...gateway }
    })
    if (onShared.length > 0) {
      const claimant = routeClaimant(result.route, onShared)
      outputs.gatewayClaimants.put(key, claimant)
      for (const one of attachmentKeys(claimant)) attachments.put(one, true)
    }
    for (const one of takenListeners(result)) taken.put(one.id, one)
    for (const pattern of regexesOf(result.route.rules)) outputs.patterns.put(pattern, {})
    for (const { namespace, name } of scope.policies.all.length === 0 ? [] : routeServices(object))
      for (const { gateway } of result.listeners) policyUsers.put(`${namespace}/${name}`, gateway)
  })
  // Assigns the listeners to nginx's ports, without those whose hostname belongs to another object.
  const portStage = graph.stage('gateway-ports', () => {
    const { context, model, reader } = settings()
    const scope = scopes.get('')
    if (scope === undefined || model.options.gateway === undefined) return
    const resolution = { ...nothing, ...resolveParents({ ...scope, taken: (id) => taken.all(id) }) }
    const resources = new Resources(context, reader, model)
    const ports = gatewayPorts(resolution.gateways, context.snapshot, model.options.gateway, resources)
    const gateway = { resolution, ports, features: resources.features, denied: reader({}).denied, loaded: [] }
    const whole = withGatewayParts(model, gateway, { ...resources, backends: [] })
    gateways.put('', gateway)
    outputs.putResources(whole)
    report(gatewayFaults(whole))
    for (const listener of closedListeners(gateway)) closedSockets.put(listenerId(listener), listener.socket)
    const byId = new Map([...listenersByParent(resolution.gateways).values()].flat().map((one) => [one.id, one]))
    for (const port of ports)
      for (const listener of port.listeners) {
        const place = {
          socket: socketName(port),
          isShared: port.localPort === undefined,
          clientPairFile: port.clientPairFile,
          policy: port.policy,
          clientValidation: port.clientValidation,
        }
        serving.put(listenerId(listener), { ...(byId.get(listenerId(listener)) as ParentListener), ...place })
        hostnames.put(listener.hostname, true)
      }
  })
  const policyStage = graph.stage('backend-policies', () => {
    const [scope, gateway] = [scopes.get(''), gateways.get('')]
    if (scope === undefined || gateway === undefined) return
    const refs = gateway.resolution.gateways.map(({ ref }) => ref)
    const found = withAncestors(scope.policies, refs, (service) => policyUsers.all(service))
    policies.put('', found)
    report(resolutionFaults({ ...nothing, policies: found }))
  })
  // Removes the host names that a route may not use, completes its status, and renders its rules.
  const serve = graph.stage('served-routes', (key) => {
    const [found] = resolved.peek(key)
    if (found === undefined) return
    const { listeners, extensions } = found
    const rejected = outputs.rejectedClaims.get(printRef(found.route.ref)) ?? []
    const places = listeners.flatMap(({ id }) => serving.get(id) ?? [])
    const allowed = (one: ResolvedRoute): RestrictedRoute => {
      const own = withForeignHosts(routeWithout(one, rejected), (namespace) => outputs.foreignHosts.get(namespace))
      return withChallenges(own, {
        hosts: outputs.hosts,
        isAttached: (attachment) => attachments.get(attachment) !== undefined,
        listeners: () => places.filter(({ socket }) => socket === 'http').map(({ hostname }) => hostname),
      })
    }
    const route = allowed(found.route)
    for (const one of route.challenges ?? []) challenges.put(`${one.host}${one.path}`, one)
    const { context, model, reader } = settings()
    const resources = new Resources(context, reader, model)
    if (places.length > 0) resources.addRoute(route, extensions)
    const passing = listeners.filter(
      ({ object, gateway }) => object.protocol === 'TLS' && shared.get(printRef(gateway)),
    )
    const shadowed = withShadowedHost(
      allowed(withLostHosts(found.route, places)),
      [...places.filter(({ isShared }) => isShared), ...passing],
      outputs.hosts,
    )
    const marked = withConflicts(shadowed, places, resources.features, model.settings)
    const served = { route: marked, places, features: resources.features }
    if (route.ref.kind === 'GRPCRoute') grpcRoutes.put(key, served)
    else putStatus(key, marked)
    if (route.ref.kind === 'HTTPRoute') for (const name of route.hostnames) httpRoutesByHostname.put(name, served)
    for (const { id, hostname } of listeners) {
      attached.put(id, route)
      const socket = closedSockets.get(id)
      const current = socket === undefined ? undefined : layout.get('')
      if (socket === undefined || current?.isWhole !== false) continue
      outputs.putRoutes(closedEntries(route, { socket, hostname }), [])
      outputs.putTableNames(namesOfRoute(route.hostnames, hostname), listingOf(current))
    }
    if (places.length === 0) return
    for (const [name, backend] of resources.backends) outputs.claims.put(name, { backend, hasEndpoints: false })
    for (const file of resources.files) outputs.files.put(file.name, file)
    for (const [name, values] of Object.entries(resources.features)) if (name !== '') features.put(name, values)
    for (const name of route.hostnames) hostnames.put(name, true)
    for (const place of places) {
      const { socket, policy, clientValidation } = place
      const common = { route, features: resources.features, socket, policy, clientValidation }
      for (const entryKey of entryKeysOf(route, place))
        outputs.attachments.put(`${entryKey} ${key}`, { ...common, entryKey })
    }
    const current = layout.get('')
    if (current?.isWhole !== false) return
    putEntries(route, places, resources.features)
    for (const { hostname, isShared } of places)
      if (isShared) outputs.putTableNames(namesOfRoute(route.hostnames, hostname), listingOf(current))
  })
  const putStatus = (key: string, route: ResolvedRoute): void => {
    routes.put(key, route)
    report(resolutionFaults({ ...nothing, routes: [route] }))
  }
  // Adds a condition to a GRPCRoute if an HTTPRoute takes precedence for some of its calls.
  const tieStage = graph.stage('grpc-ties', (key) => {
    const [served] = grpcRoutes.peek(key)
    if (served === undefined) return
    const listeners = served.places.map(({ id, ref, hostname }) => {
      const contenders = (name: string): ReturnType<typeof contendersOf> =>
        httpRoutesByHostname
          .all(name)
          .filter(({ places }) => places.some((place) => place.id === id))
          .sort((a, b) => byPrecedence(a.route, b.route))
          .flatMap((one) => contendersOf(one.route, one.features))
      return { ref, hostname, contenders }
    })
    putStatus(key, withLostTies(served.route, listeners))
  })
  const deniedOf = oncePerObject(({ reader }: ReturnType<typeof settings>) => reader({}).denied)
  // Renders a route once for each set of listeners with equal TLS and policy settings, and adds it to their entries.
  const putEntries = (route: ResolvedRoute, places: readonly Serving[], own: GatewayModel['features']): void => {
    const { render, splitTarget: split } = settings().routingOf(settings().model)
    const gateway = { features: own, denied: deniedOf(settings()) }
    const common = { gateway, settings: render.model.settings, headers: render.headers, split }
    for (const alike of groupBy(
      places,
      ({ clientPairFile, clientValidation, policy }) =>
        `${clientPairFile} ${clientValidation?.caFile} ${policy?.source}`,
    ).values()) {
      const { clientPairFile, clientValidation, policy } = alike[0] as Serving
      const validatesClients = clientValidation !== undefined
      const rendered = renderRoute(route, { ...common, clientPairFile, validatesClients, policy })
      const keys = alike.flatMap((place) => entryKeysOf(route, place))
      if (keys.length === 0) continue
      keys.push(...alike.flatMap(({ socket, hostname }) => challengeKeys(route, socket, hostname)))
      const member = { rank: rankOf(route), matches: rendered.matches, classes: rendered.classes }
      outputs.putRoutes(rendered.shared, rendered.classes)
      for (const key of keys) members.put(key, member)
    }
  }
  const putEntry = (one: EntrySource<Member>): void =>
    outputs.data.routes.put(one.key, entryOf({ ...one, routes: one.routes.toSorted((a, b) => byRank(a.rank, b.rank)) }))
  // Merges the routes of one routing table entry in order of precedence.
  const entries = graph.stage('route-entries', (key) => {
    if (members.peek(key).length === 0) return
    for (const one of splitEntry(key, members.peek(key)))
      if (one.part === undefined) putEntry(one)
      else parts.put(one.key, one)
  })
  const partStage = graph.stage('route-parts', (key) => parts.peek(key).forEach(putEntry))
  const streamStage = graph.stage('stream-routes', () => {
    const { slicesOf } = settings()
    const parents = gateways.get('')?.resolution.gateways
    if (parents === undefined) return
    const routesOf = (one: ResolvedListener): readonly ResolvedRoute[] =>
      attached.all(listenerId(one)).toSorted(byPrecedence)
    const isTaken = (name: string): boolean => ownerOf(outputs.hosts, name) !== undefined
    const ports = gatewayStreams(parents, settings(), slicesOf, routesOf)
    const passed = gatewayPassthrough(parents, settings(), slicesOf, routesOf, isTaken)
    streams.put('', ports)
    passthrough.put('', passed)
    outputs.putDiagnostics([...ports, ...passed].flatMap(diagnoseStreamRoutes))
  })

  const complete = (gateway: GatewayModel, listed: readonly ResolvedRoute[], isSorted: boolean): GatewayModel => {
    const routesOf = (id: string): readonly ResolvedRoute[] =>
      isSorted ? attached.all(id).toSorted(byPrecedence) : attached.all(id)
    return {
      ...gateway,
      features: { ...gateway.features, ...Object.fromEntries(features.entries()) },
      resolution: {
        ...gateway.resolution,
        gateways: withRoutes(gateway.resolution.gateways, routesOf),
        routes: listed.toSorted(byPrecedence),
        policies: policies.get('') ?? [],
      },
      ports: gateway.ports.map((port) => ({
        ...port,
        listeners: port.listeners.map((listener) => ({ ...listener, routes: routesOf(listenerId(listener)) })),
      })),
    }
  }
  return {
    singles: [scopeStage, parentStage, portStage, policyStage, streamStage],
    routeStage,
    gateways,
    streams,
    passthrough,
    policies,
    routes,
    hostnames,
    challenges,
    featuresOf: (key) => (key === '' ? gateways.peek('')[0]?.features[''] : features.peek(key)[0]),
    permits: (route, service) => scopes.peek('').some((scope) => grantFault(scope, route, service) === undefined),
    complete,
  }
}

function entryKeysOf({ hostnames }: ResolvedRoute, { socket, hostname }: Serving): readonly string[] {
  return hostnames.filter((name) => hostnamesIntersect(name, hostname)).map((name) => rulesKey(socket, hostname, name))
}

/** Returns the sort key of a route's precedence: by kind, then oldest first, then by namespace and name. */
const rankOf = oncePerObject(({ ref, object }: ResolvedRoute) => ({
  kind: (routeKinds as readonly string[]).indexOf(ref.kind),
  createdMs: creationTimeMs(object) ?? Number.MAX_VALUE,
  key: keyOf(object),
}))

function byPrecedence(one: ResolvedRoute, other: ResolvedRoute): number {
  return byRank(rankOf(one), rankOf(other))
}

type Rank = ReturnType<typeof rankOf>

function byRank(a: Rank, b: Rank): number {
  return a.kind - b.kind || a.createdMs - b.createdMs || compareText(a.key, b.key)
}

function hasSameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at])
}
