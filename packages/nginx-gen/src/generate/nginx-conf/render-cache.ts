// Decides which results of the previous rendering of nginx.conf are still valid.
//
// The `Model` is the translated Ingresses and settings. A location's `features` are its parsed annotations, and
// `extraFamilies` are the annotations that a user's plug-in (an extension) adds.

import { deepEqual } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hasLua } from '../../read/flags/form.ts'
import type { Backend } from '../../read/model/backend.ts'
import type { FeatureValues, Location } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import type { ConfigPaths } from './paths.ts'
import { hasCustomCatchAllTls } from './tls-context.ts'

/** The inputs of the previous rendering, and the server blocks that it produced. */
interface PreviousRendering<Rendered> {
  readonly model: Model
  readonly paths: ConfigPaths
  readonly backends: ReadonlyMap<string, Backend>
  readonly serverBlockCache: WeakMap<Server, Rendered>
}

/**
 * Returns the cached servers that are still valid, for a configuration without Lua. There a server's text also depends
 * on the endpoints and canaries of its backends.
 */
export function unchangedServers<Rendered>(
  previous: PreviousRendering<Rendered>,
  model: Model,
  backends: ReadonlyMap<string, Backend>,
): WeakMap<Server, Rendered> {
  const isSameBackend = (name: string): boolean => deepEqual(previous.backends.get(name), backends.get(name))
  const hasSameBackends = ({ route }: Location): boolean => {
    if (!isSameBackend(route.backend)) return false
    const canaries = backends.get(route.backend)?.alternatives ?? []
    return canaries.every(isSameBackend)
  }
  const isSameServer = createServerComparison()
  const byHost = new Map(previous.model.servers.map((server) => [server.host, server]))
  const stillValid: WeakMap<Server, Rendered> = new WeakMap()
  for (const server of model.servers) {
    const old = byHost.get(server.host)
    if (old === undefined) continue
    if (old !== server && !isSameServer(server, old)) continue
    const rendered = previous.serverBlockCache.get(old)
    if (server.locations.every(hasSameBackends) && rendered) stillValid.set(server, rendered)
  }
  return stillValid
}

/**
 * Returns a `deepEqual` for servers that compares each pair of `features` objects only once, because thousands of
 * locations share a few of them.
 */
function createServerComparison(): (current: Server, old: Server) => boolean {
  const isSameFeatures = memoizeByIdentity((current: FeatureValues) =>
    memoizeByIdentity((old: FeatureValues) => deepEqual(old, current)),
  )
  // These two compare one field separately, then overwrite it with the old value so that `deepEqual` checks the rest.
  const isSameLocation = (current: Location, old: Location | undefined): boolean =>
    old !== undefined &&
    isSameFeatures(current.features)(old.features) &&
    deepEqual({ ...current, features: old.features }, old)
  return (current, old) =>
    current.locations.length === old.locations.length &&
    current.locations.every((location, index) => isSameLocation(location, old.locations[index])) &&
    deepEqual({ ...current, locations: old.locations }, old)
}

/** Reports whether the inputs that affect every server are unchanged. If they are not, no cache may be reused. */
export function hasSameGlobalInputs(previous: PreviousRendering<unknown>, model: Model, paths: ConfigPaths): boolean {
  const globalInputs = (compared: Model, configPaths: ConfigPaths): unknown => [
    // The `lua_shared_dict` sizes change with the amount of data, but no server or location depends on them.
    { ...configPaths, sharedDicts: undefined },
    compared.options,
    compared.settings,
    compared.global,
    compared.defaults,
    // Whether an Ingress has changed the default server's TLS settings, so that every server needs its own.
    hasCustomCatchAllTls(compared),
  ]
  // Without Lua, `unchangedServers` compares servers with `deepEqual`. That is unreliable for the arbitrary values that
  // an extension may store in `features`, so nothing is reused then.
  const isComparable = hasLua(model.options) || model.options.extraFamilies.length === 0
  return isComparable && deepEqual(globalInputs(previous.model, previous.paths), globalInputs(model, paths))
}
