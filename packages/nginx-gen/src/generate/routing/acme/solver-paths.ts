// Recognizes hosts whose Ingresses only answer ACME HTTP-01 challenges, like the solver Ingresses of cert-manager. Such
// an Ingress does not take over its host: Gateway API routes still get the other paths.

import { acmeChallengePath } from '../../../read/claims/claims.ts'
import { defaultBackendName } from '../../../read/model/backend.ts'
import { catchAllHost, type Server } from '../../../read/model/server.ts'

/** Returns the challenge paths of a host that has no other paths, or `undefined` for any other host. */
export function acmeSolverPaths({ host, aliases, locations, passthrough }: Server): readonly string[] | undefined {
  if (host === catchAllHost || host.startsWith('*')) return undefined
  if (aliases.length > 0 || passthrough !== undefined) return undefined
  // Ignores the `/` location that every server gets by default, unless the Ingress has its own default backend.
  const ruleLocations = locations.filter(
    ({ isDefaultBackend, route }) => !isDefaultBackend || route.backend !== defaultBackendName,
  )
  const isSolver =
    ruleLocations.length > 0 && ruleLocations.every(({ route }) => acmeChallengePath.test(route.rulePath))
  return isSolver ? [...new Set(ruleLocations.map(({ route }) => route.rulePath))] : undefined
}
