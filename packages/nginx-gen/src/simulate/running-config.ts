// Prepares the input of the simulator, which predicts how nginx handles a request to an Ingress or Gateway without
// running nginx. It renders the configuration that the controller (ingress-ts) would give nginx for a `Model`, that is,
// for the translated objects of a cluster.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { renderRouted } from '../generate/routing/render-routed.ts'
import type { RouteLookup } from '../generate/routing/table/match.ts'
import type { HostEntry } from '../generate/routing/table/route.ts'
import { lookupIn, type RouteTable } from '../generate/routing/table/table.ts'
import { withRouteData } from '../read/flags/form.ts'
import type { Model } from '../read/model/model.ts'
import type { LuaPort } from './lua-port.ts'
import { dynamicRoutingLua } from './model-lua.ts'
import { type SourceNode, sourceTree } from './source-tree.ts'

/** What the simulator needs to follow a request through nginx. */
export interface SimulatedConfig {
  /** The directives and blocks of nginx.conf. */
  readonly nodes: readonly SourceNode[]
  /** The hosts and paths that Lua routes, instead of `server` blocks. */
  readonly table: RouteTable
  /** A TypeScript reimplementation of the Lua code that reads `table`. */
  readonly lua: LuaPort
}

/**
 * Renders a model as ingress-ts would with the same options, that is, with hosts in the Lua routing table where
 * possible. The result is cached per model.
 */
export const simulatedConfigOf: (model: Model) => SimulatedConfig = memoizeByIdentity((model: Model) => {
  // Like the controller, `withRouteData` puts per-route settings, such as timeouts, in the table too.
  const { tree, table } = renderRouted({ ...model, options: withRouteData(model.options) })
  return { nodes: sourceTree(tree), table, lua: dynamicRoutingLua(model, cachedLookup(table)) }
})

/**
 * Returns a lookup that parses each entry of the table only once. An entry contains all paths of its host, and a caller
 * may simulate a request to each of them.
 */
function cachedLookup(table: RouteTable): RouteLookup {
  const lookup = lookupIn(table)
  const entries = new Map<string, HostEntry | undefined>()
  return (key) => {
    if (!entries.has(key)) entries.set(key, lookup(key))
    return entries.get(key)
  }
}
