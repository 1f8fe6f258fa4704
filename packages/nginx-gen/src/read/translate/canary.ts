// Attaches the backends of canary Ingresses (annotation `canary: "true"`) to the main backends, which are those of the
// ordinary Ingresses with the same host and path. A canary attaches to the backend rather than the location, so it
// affects every location that uses that backend.
// Source: ingress-nginx 1.15 controller.go mergeAlternativeBackends.

import { type Problem, refOf } from '@kubewire/kube-model'
import { affinity } from '../annotations/affinity.ts'
import { acmeChallengePath } from '../claims/claims.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import { catchAllHost } from '../model/server.ts'
import type { BackendDraft, ParsedIngress, ServerDraft } from './drafts.ts'
import { defaultBackendField, type HostPath, type LocationDraft } from './rule-parts.ts'

const noMainPathMessage = 'expected an ordinary Ingress with the same host, path and path type, found none'

/**
 * Removes from each canary the paths and the default backend that repeat those of a main Ingress. Flagger and Argo
 * Rollouts copy them all, and rename only the Service that they release.
 *
 * COMPAT: a canary that renames none is a mistake, and is treated as in ingress-nginx (see `isCanaryOnly`).
 */
export function withoutCopiedPaths(ingresses: readonly ParsedIngress[]): readonly ParsedIngress[] {
  if (!ingresses.some((parsed) => parsed.isCanary)) return ingresses
  const isCopy = createCopyTest(ingresses)
  const mainDefaults = new Set(ingresses.flatMap((parsed) => (parsed.isCanary ? [] : defaultBackendKeys(parsed))))
  return ingresses.map((parsed) => {
    if (!parsed.isCanary) return parsed
    const paths = parsed.paths.filter((path) => !isCopy(path))
    const copiesDefault = defaultBackendKeys(parsed).some((key) => mainDefaults.has(key))
    if (paths.length === parsed.paths.length && !copiesDefault) return parsed
    const backendRefs = parsed.backendRefs.flatMap((reference) => {
      if (reference.field === defaultBackendField && !copiesDefault) return reference
      const user = paths.find(({ location }) => location.backend === (reference.name ?? ''))
      return user === undefined ? [] : { ...reference, field: `${user.location.field}.backend` }
    })
    return backendRefs.length === 0 ? parsed : { ...parsed, paths, backendRefs }
  })
}

/**
 * Returns a test of whether a canary's path only repeats that of a main Ingress. An ACME challenge path always counts,
 * because its copy outlasts the challenge.
 */
export function createCopyTest(ingresses: readonly ParsedIngress[]): (path: HostPath) => boolean {
  const mainKeys = new Set(ingresses.flatMap((parsed) => (parsed.isCanary ? [] : parsed.paths.map(pathKey))))
  return (path) => mainKeys.has(pathKey(path)) || acmeChallengePath.test(path.location.path)
}

function pathKey({ host, location }: HostPath): string {
  return `${host} ${location.backend} ${location.pathType} ${location.path}`
}

function defaultBackendKeys(parsed: ParsedIngress): readonly string[] {
  const name = defaultBackendOf(parsed)
  const hosts = parsed.hosts.length === 0 ? [catchAllHost] : parsed.hosts
  return name === undefined ? [] : hosts.map((host) => `${host} ${name}`)
}

function defaultBackendOf({ backendRefs }: ParsedIngress): string | undefined {
  return backendRefs.find(({ field }) => field === defaultBackendField)?.name
}

/**
 * Attaches every canary Ingress in `ingresses`, which must be sorted oldest first, and removes the canary backends
 * that attach to nothing. A backend is `isCanaryOnly` if a canary Ingress created it. The `alternatives` of a main
 * backend are the canary backends attached to it.
 *
 * COMPAT: if a canary has `/a` and `/b` with one backend, and the main Ingress on that host has only `/a`, the canary's
 * backend is removed. The canary then has no effect on `/a` either (mergeAlternativeBackends).
 */
export function attachCanaries(
  ingresses: readonly ParsedIngress[],
  backends: Map<string, BackendDraft>,
  servers: ReadonlyMap<string, ServerDraft>,
  problems: Problem[],
): void {
  if (!ingresses.some((parsed) => parsed.isCanary)) return
  const attachedBackendNames = new Set<string>()
  for (const parsed of ingresses) {
    if (!parsed.isCanary) continue
    for (const { canaryBackendName, field, mainLocations } of canaryPaths(parsed, servers)) {
      const canaryBackend = backends.get(canaryBackendName)
      if (canaryBackend === undefined) {
        // An earlier path has removed the backend, as described under COMPAT above.
        problems.push(unattachedProblem(parsed, field, 'another path of this canary has no main Ingress'))
        continue
      }
      const isAttached = attachToMainBackends(canaryBackend, parsed, mainLocations ?? [], backends)
      if (isAttached) {
        attachedBackendNames.add(canaryBackendName)
        continue
      }
      problems.push(unattachedProblem(parsed, field, noMainPathMessage))
      const hostExists = mainLocations !== undefined
      if (hostExists && canaryBackend.isCanaryOnly) backends.delete(canaryBackendName)
    }
  }
  for (const [name, backend] of backends)
    if (backend.isCanaryOnly && !attachedBackendNames.has(name)) backends.delete(name)
}

/** One path of a canary Ingress, or its default backend. */
interface CanaryPath {
  readonly canaryBackendName: string
  /** The Ingress field to name in a warning. */
  readonly field: string
  /** The locations with the same host, path and path type. `undefined` if no other Ingress has the host. */
  readonly mainLocations: readonly LocationDraft[] | undefined
}

function* canaryPaths(parsed: ParsedIngress, servers: ReadonlyMap<string, ServerDraft>): Iterable<CanaryPath> {
  // The default backend of a canary applies to every location of the catch-all server.
  const defaultBackend = defaultBackendOf(parsed)
  if (defaultBackend !== undefined) {
    const mainLocations = servers.get(catchAllHost)?.locations ?? []
    yield { canaryBackendName: defaultBackend, field: 'spec.defaultBackend', mainLocations }
  }
  for (const { host, location } of parsed.paths) {
    const { path, pathType, backend, field } = location
    const mainLocations = servers
      .get(host)
      ?.locations.filter((other) => other.path === path && other.pathType === pathType)
    if (backend !== '') yield { canaryBackendName: backend, field, mainLocations }
  }
}

/** Attaches the canary to the backend of each location that can have one, and reports whether there was any. */
function attachToMainBackends(
  canaryBackend: BackendDraft,
  canaryIngress: ParsedIngress,
  mainLocations: readonly LocationDraft[],
  backends: ReadonlyMap<string, BackendDraft>,
): boolean {
  let isAttached = false
  for (const location of mainLocations) {
    const main = backends.get(location.backend)
    if (main === undefined || main === canaryBackend) continue
    // Neither another canary nor the controller's global default backend can have a canary.
    if (main.isCanaryOnly || main.name === defaultBackendName) continue
    addAlternative(main, canaryBackend, canaryIngress)
    isAttached = true
  }
  return isAttached
}

function addAlternative(main: BackendDraft, canaryBackend: BackendDraft, canaryIngress: ParsedIngress): void {
  if (main.alternatives.includes(canaryBackend.name)) return
  main.alternatives.push(canaryBackend.name)
  // The canary inherits the main backend's affinity, so that its clients stay on the canary.
  // `affinity-canary-behavior: legacy` turns this off.
  if (featureOf(canaryIngress.features, affinity).canaryBehavior === 'legacy') return
  canaryBackend.affinity = main.affinity
  canaryBackend.affinityMode = main.affinityMode
}

function unattachedProblem(parsed: ParsedIngress, field: string, message: string): Problem {
  return {
    code: 'NGX_CANARY',
    severity: 'warning',
    object: refOf(parsed.ingress, 'Ingress'),
    path: field,
    message,
    fallback: 'this path of the canary has no effect',
  }
}
