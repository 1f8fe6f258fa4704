// Builds the simulator's model of the Lua code for a translated cluster, by giving `kubewireLua` the data that a
// running nginx would have in its shared dictionaries.

import { namesUnderAliases } from '../generate/routing/listed-names.ts'
import type { RouteLookup } from '../generate/routing/match.ts'
import type { Model } from '../read/model/model.ts'
import { servingBackends } from './canary.ts'
import { kubewireLua, type LuaPort } from './lua-port.ts'

const cache = new WeakMap<Model, LuaPort>()

/**
 * Returns the `lua` option of `simulateRequest` for a model. It simulates HTTPS redirects by the model's certificates,
 * and 503 for backends without endpoints. The result is cached per model.
 */
export function modelLua(model: Model): LuaPort {
  const lua = cache.get(model) ?? createLua(model)
  cache.set(model, lua)
  return lua
}

/** Like `modelLua`, but for a configuration with dynamic routing and this routing table. The result is not cached. */
export function dynamicRoutingLua(model: Model, routes: RouteLookup): LuaPort {
  return createLua(model, routes)
}

function createLua(model: Model, routes?: RouteLookup): LuaPort {
  const counts = new Map(model.backends.map((backend) => [backend.name, backend.endpoints.length]))
  // The host names that must not use the wildcard certificate of another host's alias.
  const underAliases = new Set(namesUnderAliases(model))
  return kubewireLua({
    isUnderAlias: (host) => underAliases.has(host),
    hasCertificate: (host) => Object.hasOwn(model.tls.hosts, host),
    // If several Services would get the same backend name, a longer, qualified name tells them apart. Lua asks with
    // that name whether such a backend exists.
    isQualified: (backend) => counts.has(backend),
    endpointCount: (backend) => counts.get(backend),
    canaryShare: (name, headers) => {
      const serving = servingBackends(model, name, { host: '', headers: Object.fromEntries(headers) })
      return serving.find(({ backend }) => backend.name !== name)?.probability ?? 0
    },
    ...(routes === undefined ? {} : { routes }),
  })
}
