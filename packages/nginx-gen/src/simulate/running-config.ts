// What the nginx of ingress-ts holds for a model. Requests to Ingresses and to Gateways are simulated on it.

import type { RouteLookup } from '../generate/routing/match.ts'
import { renderRouted } from '../generate/routing/render-routed.ts'
import type { HostEntry } from '../generate/routing/route.ts'
import { lookupIn, type RouteTable } from '../generate/routing/table.ts'
import { withRouteData } from '../read/flags/form.ts'
import type { Model } from '../read/model/model.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import type { LuaPort } from './lua-port.ts'
import { routedLua } from './model-lua.ts'
import { type SourceNode, sourceTree } from './source-tree.ts'

/** nginx.conf, the routing table, and the Lua that reads the table. */
export interface RunningConfig {
  readonly nodes: readonly SourceNode[]
  readonly table: RouteTable
  readonly lua: LuaPort
}

/** Renders a model once, in the form that `chooseForm` gives the daemon for the same options. */
export const runningConfig: (model: Model) => RunningConfig = oncePerObject((model: Model) => {
  const { tree, table } = renderRouted({ ...model, options: withRouteData(model.options) })
  return { nodes: sourceTree(tree), table, lua: routedLua(model, cachedLookup(table)) }
})

/** An entry is JSON with all paths of its host, and a tool may send a request to each of them. */
function cachedLookup(table: RouteTable): RouteLookup {
  const lookup = lookupIn(table)
  const entries = new Map<string, HostEntry | undefined>()
  return (key) => {
    if (!entries.has(key)) entries.set(key, lookup(key))
    return entries.get(key)
  }
}
