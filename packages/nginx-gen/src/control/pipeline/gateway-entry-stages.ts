// The pipeline stages that render Gateway API routes into the routing table, which nginx's Lua router reads from shared
// memory. The table has one entry for each combination of listener port (`socket`), listener hostname and route
// hostname. A large entry is split into parts, so that a change rewrites only a few of them.
//
// The pipeline recomputes only what has changed: a stage is a function that runs once for each key in its `dirtyKeys`
// set. A `graph.table` passes values between stages. `put` adds a value under a key, and `getAllUntracked` lists the
// key's values. `getAllUntracked` does not make the stage run again when they change, so each table's `onChange` marks
// the key as dirty.

import { hostnamesIntersect, type ResolvedRoute } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { byRank, type RouteRank, rankOf } from '../../generate/routing/conflicts/route-precedence.ts'
import {
  type EntrySource,
  printEntry,
  type RouteMatches,
  splitEntryIntoParts,
} from '../../generate/routing/gateway-entries/gateway-entry-parts.ts'
import { rulesKey } from '../../generate/routing/gateway-entries/gateway-keys.ts'
import { renderRoute } from '../../generate/routing/gateway-entries/gateway-rules.ts'
import { challengeKeys } from '../../generate/routing/gateway-entries/gateway-table.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { ServedListener, ServedRoute } from './gateway-tables.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/**
 * The rendered matches of one route in an entry of the routing table, with the route's precedence. `classes` are its
 * settings classes.
 */
interface EntryRoute extends RouteMatches {
  readonly rank: RouteRank
}

/** Adds the stages, and returns the function that renders a route and adds it to its entries. */
export function addRoutingEntryStages(parts: StageContext): (served: ServedRoute) => void {
  const { graph, outputs } = parts
  // The routes of each entry, by the entry's key.
  const entryRoutes = graph.table<EntryRoute>({ onChange: (key) => entryStage.dirtyKeys.add(key) })
  // The parts of the large entries, each by its own key.
  const entryParts = graph.table<EntrySource<EntryRoute>>({
    isEqual: (a, b) => hasSameItems(a.routes, b.routes) && hasSameItems(a.classes, b.classes),
    onChange: (key) => partStage.dirtyKeys.add(key),
  })
  const putEntry = (source: EntrySource<EntryRoute>): void => {
    const routes = source.routes.toSorted((a, b) => byRank(a.rank, b.rank))
    outputs.sharedDictData.routes.put(source.key, printEntry({ ...source, routes }))
  }
  const entryStage = graph.stage('route-entries', (key) => {
    if (entryRoutes.getAllUntracked(key).length === 0) return
    // A small entry is written at once. The parts of a large one go to `partStage`, which rewrites only those that
    // changed.
    for (const source of splitEntryIntoParts(key, entryRoutes.getAllUntracked(key)))
      if (source.part === undefined) putEntry(source)
      else entryParts.put(source.key, source)
  })
  const partStage = graph.stage('route-parts', (key) => entryParts.getAllUntracked(key).forEach(putEntry))

  return (served) => renderRouteIntoEntries(parts, entryRoutes, served)
}

/** Renders a route, and adds it to `entryRoutes` under the key of each entry that must contain it. */
function renderRouteIntoEntries(
  { outputs, settings }: StageContext,
  entryRoutes: PipelineTable<EntryRoute>,
  { route, listeners, features }: ServedRoute,
): void {
  // `splitTarget` divides the settings of a route's backend into a settings class and the values that differ per route.
  const { render, splitTarget } = settings().buildRouting(settings().baseModel)
  const gateway = { features, denied: denialReasonOf(settings()) }
  const renderContext = { gateway, settings: render.model.settings, headers: render.requestHeaders, splitTarget }
  // Listeners with equal TLS and policy settings share one rendering of the route.
  for (const group of Map.groupBy(listeners, renderingKey).values()) {
    const { clientPairFile, clientValidation, policy } = group[0] as ServedListener
    const validatesClients = clientValidation !== undefined
    const rendered = renderRoute(route, { ...renderContext, clientPairFile, validatesClients, policy })
    const keys = group.flatMap((listener) => routingTableKeysOf(route, listener))
    if (keys.length === 0) continue
    // A route that solves ACME challenges also goes into separate entries that contain only such routes, so that no
    // other route can intercept a challenge.
    keys.push(...group.flatMap(({ socket, hostname }) => challengeKeys(route, socket, hostname)))
    const entryRoute = { rank: rankOf(route), matches: rendered.matches, classes: rendered.classes }
    // `sharedEntries` has the other table entries that the route's matches refer to, such as their filters and
    // backends.
    outputs.putRoutingEntries(rendered.sharedEntries, rendered.classes)
    for (const key of keys) entryRoutes.put(key, entryRoute)
  }
}

/** Returns the keys of the routing table entries that contain a route on one listener. */
export function routingTableKeysOf(
  { hostnames }: ResolvedRoute,
  { socket, hostname }: ServedListener,
): readonly string[] {
  return hostnames.filter((name) => hostnamesIntersect(name, hostname)).map((name) => rulesKey(socket, hostname, name))
}

/**
 * Returns why every route must answer 503 (an access restriction in the main ConfigMap cannot be applied), or
 * `undefined`. To find out, `ingressReader` parses an Ingress without annotations, whose settings all come from the
 * ConfigMap.
 */
const denialReasonOf = memoizeByIdentity(({ ingressReader }: PipelineSettings) => ingressReader({}).denialReason)

function renderingKey({ clientPairFile, clientValidation, policy }: ServedListener): string {
  return `${clientPairFile} ${clientValidation?.caFile} ${policy?.source}`
}

function hasSameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index])
}
