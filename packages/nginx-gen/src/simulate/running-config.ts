// Renders the configuration that the nginx of ingress-ts would run for a model, in the form that the simulator needs.
// Requests to both Ingresses and Gateways are simulated against it.

import type { RouteLookup } from '../generate/routing/match.ts'
import { renderRouted } from '../generate/routing/render-routed.ts'
import type { HostEntry } from '../generate/routing/route.ts'
import { lookupIn, type RouteTable } from '../generate/routing/table.ts'
import { withRouteData } from '../read/flags/form.ts'
import type { Model } from '../read/model/model.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import type { LuaPort } from './lua-port.ts'
import { dynamicRoutingLua } from './model-lua.ts'
import { type SourceNode, sourceTree } from './source-tree.ts'

/** The nodes of nginx.conf, the routing table, and the model of the Lua code that reads the table. */
export interface SimulatedConfig {
  readonly nodes: readonly SourceNode[]
  readonly table: RouteTable
  readonly lua: LuaPort
}

/**
 * Renders a model as ingress-ts would with the same options, that is, with hosts in the Lua routing table where
 * possible. The result is cached per model.
 */
export const runningConfig: (model: Model) => SimulatedConfig = oncePerObject((model: Model) => {
  const { tree, table } = renderRouted({ ...model, options: withRouteData(model.options) })
  return { nodes: sourceTree(tree), table, lua: dynamicRoutingLua(model, cachedLookup(table)) }
})

/**
 * Caches parsed entries, because one entry contains all paths of its host and a tool may send a request to each of
 * them.
 */
function cachedLookup(table: RouteTable): RouteLookup {
  const lookup = lookupIn(table)
  const entries = new Map<string, HostEntry | undefined>()
  return (key) => {
    if (!entries.has(key)) entries.set(key, lookup(key))
    return entries.get(key)
  }
}
