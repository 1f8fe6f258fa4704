// Lets the request simulator predict the decisions of the controller's Lua code without running nginx. `kubewireLua`
// imitates that code in TypeScript. This file gives it the data that a running nginx would have in shared memory, taken
// from a `Model`: the hosts, backends and certificates computed from the cluster's objects.

import { namesUnderWildcardAliases } from '../generate/routing/hosts/alias-certificates.ts'
import type { RouteLookup } from '../generate/routing/table/match.ts'
import type { Model } from '../read/model/model.ts'
import { servingBackends } from './canary.ts'
import { kubewireLua, type LuaPort } from './lua-port.ts'

const cache = new WeakMap<Model, LuaPort>()

/**
 * Returns the `lua` option of `simulateRequest` for a model. The simulation then includes HTTPS redirects, which depend
 * on the model's certificates, and the 503 of a backend without endpoints. The result is cached per model.
 */
export function modelLua(model: Model): LuaPort {
  const lua = cache.get(model) ?? createLua(model)
  cache.set(model, lua)
  return lua
}

/** Like `modelLua`, but Lua also routes requests, using the routing table `routes`. The result is not cached. */
export function dynamicRoutingLua(model: Model, routes: RouteLookup): LuaPort {
  return createLua(model, routes)
}

function createLua(model: Model, routes?: RouteLookup): LuaPort {
  const endpointCounts = new Map(model.backends.map((backend) => [backend.name, backend.endpoints.length]))
  // If one Ingress has the `server-alias` `*.example.org`, another's host `shop.example.org` must not use the alias's
  // certificate. These are such hosts.
  const underAliases = new Set(namesUnderWildcardAliases(model))
  return kubewireLua({
    isUnderAlias: (host) => underAliases.has(host),
    hasCertificate: (host) => Object.hasOwn(model.tls.hosts, host),
    // Services such as `shop/eu-api` and `shop-eu/api` would get the same backend name, so they get longer, qualified
    // names. This is called with a qualified name, and reports whether the model uses it.
    isQualified: (backend) => endpointCounts.has(backend),
    endpointCount: (backend) => endpointCounts.get(backend),
    // The probability that the canary of the backend `name` gets a request. `serving` lists at most those two backends.
    canaryShare: (name, headers) => {
      const serving = servingBackends(model, name, { host: '', headers: Object.fromEntries(headers) })
      return serving.find(({ backend }) => backend.name !== name)?.probability ?? 0
    },
    ...(routes === undefined ? {} : { routes }),
  })
}
