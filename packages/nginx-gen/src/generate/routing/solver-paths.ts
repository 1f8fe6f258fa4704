// Ingresses that only answer ACME challenges, as cert-manager creates them. They leave the other paths of their host to routes.

import { challengePath } from '../../read/claims/claims.ts'
import { defaultBackendName } from '../../read/model/backend.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'

/** The paths of a host that has only challenges; `undefined` for any other host. */
export function solverPaths({ host, aliases, locations, passthrough }: Server): readonly string[] | undefined {
  const isPlain = host !== catchAllHost && !host.startsWith('*') && aliases.length === 0 && passthrough === undefined
  const own = locations.filter(
    ({ isDefaultBackend, route }) => !isDefaultBackend || route.backend !== defaultBackendName,
  )
  const isSolver = isPlain && own.length > 0 && own.every(({ route }) => challengePath.test(route.rulePath))
  return isSolver ? [...new Set(own.map(({ route }) => route.rulePath))] : undefined
}
