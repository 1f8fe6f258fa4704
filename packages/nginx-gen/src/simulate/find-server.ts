// Finds the server and location that handle a simulated request in the `Model`, the translated form of a cluster's
// Ingresses. The simulator itself knows only the blocks of nginx.conf.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { aliasPatterns, matchesHost } from '../read/claims/name-pattern.ts'
import type { Location } from '../read/model/location.ts'
import type { Model } from '../read/model/model.ts'
import { catchAllHost, type Server } from '../read/model/server.ts'
import type { Trace } from './trace.ts'

/**
 * The lookup tables of `findServerForHost`, cached per model. `aliasMatchers` serves aliases with wildcards or regexes.
 */
const serverIndex = memoizeByIdentity(({ servers, wwwRedirects }: Model) => ({
  byName: new Map(servers.flatMap((server) => [server.host, ...server.aliases].map((name) => [name, server]))),
  aliasMatchers: servers.flatMap((server) =>
    server.aliases.flatMap(aliasPatterns).map((pattern) => ({ pattern, server })),
  ),
  wwwRedirectHosts: new Set(wwwRedirects.map(({ from }) => from)),
}))

/** Returns the model's server for a host, or `undefined` for a host that only has a www redirect. */
export function findServerForHost(model: Model, host: string): Server | undefined {
  const { byName, aliasMatchers, wwwRedirectHosts } = serverIndex(model)
  if (wwwRedirectHosts.has(host)) return undefined
  return (
    byName.get(host) ??
    byName.get(host.replace(/^[^.]+/, '*')) ??
    aliasMatchers.find(({ pattern }) => matchesHost(pattern, host))?.server ??
    byName.get(catchAllHost)
  )
}

/**
 * Finds the model's location by the nginx variables that name the request's Ingress and path. If no path matches, it
 * returns the first location of that Ingress.
 */
export function findTracedLocation(server: Server | undefined, { variables }: Trace): Location | undefined {
  const ofIngress = server?.locations.filter(
    ({ route: { ingress } }) =>
      ingress !== undefined &&
      ingress.name === variables['ingress_name'] &&
      ingress.namespace === variables['namespace'],
  )
  return ofIngress?.find(({ route }) => route.rulePath === variables['location_path']) ?? ofIngress?.[0]
}
