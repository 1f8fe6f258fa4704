// Finds Ingress regex paths that nginx's regex library rejects. `nginx -t` finds those in server blocks. Other hosts
// are not in nginx.conf: Lua serves them from a routing table in shared memory, where an invalid regex would silently
// never match. This module has the running nginx compile their regexes. Deprecated, and kept for library users.

import { type ObjectKey, objectKey } from '@kubewire/kube-model'
import type { PatternCompiler } from '../control/quarantine/state-options.ts'
import type { WantedState } from './render-state.ts'

/** An Ingress path whose regex nginx rejects, with the error message. */
export interface RefusedPath {
  readonly ingress: ObjectKey
  /** The location of the invalid value in the Ingress manifest, as a field path. */
  readonly field: string
  readonly message: string
}

/** Returns the invalid regex paths of those servers in `model` whose host is in the routing table, `data.routes`. */
export type PatternAudit = (wanted: Pick<WantedState, 'model' | 'data'>) => Promise<readonly RefusedPath[]>

/**
 * Creates a `PatternAudit`. A valid regex is sent to nginx only once, for as long as some path uses it.
 *
 * @deprecated Since 0.2.0. There is no public successor.
 */
export function createPatternAudit(compiler: PatternCompiler): PatternAudit {
  let validPatterns: ReadonlySet<string> = new Set()
  return async ({ model, data }) => {
    const regexLocations = model.servers.flatMap((server) =>
      server.usesRegex && Object.hasOwn(data.routes, server.host)
        ? server.locations.filter(({ route }) => route.match === 'regex' && route.ingress !== undefined)
        : [],
    )
    const patterns = new Set(regexLocations.map(({ route }) => anchoredPattern(route.path)))
    const unchecked = [...patterns].filter((pattern) => !validPatterns.has(pattern))
    const errors = unchecked.length === 0 ? new Map<string, string>() : await compiler.refusedPatterns(unchecked)
    validPatterns = new Set([...patterns].filter((pattern) => !errors.has(pattern)))
    return regexLocations.flatMap(({ route, field }) => {
      const message = errors.get(anchoredPattern(route.path))
      if (message === undefined) return []
      const ingress = objectKey(route.ingress?.namespace, route.ingress?.name ?? '')
      return [{ ingress, field, message: `the path is not a valid regex: ${message}` }]
    })
  }
}

/** Returns the regex that nginx compiles for a path, which must match from the start of the request's path. */
function anchoredPattern(path: string): string {
  return `^${path}`
}
