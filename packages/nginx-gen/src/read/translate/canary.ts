// Attaches the backends of canary Ingresses to the main backends that have the same host and path. Called by
// model-parts.ts. A canary attaches to the backend rather than the location, so it affects every location that uses
// that backend.
// Source: ingress-nginx 1.15 controller.go mergeAlternativeBackends.

import { type Problem, refOf } from '@kubewire/kube-model'
import { affinity } from '../annotations/affinity.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import { catchAllHost } from '../model/server.ts'
import type { BackendDraft, ParsedIngress, ServerDraft } from './drafts.ts'
import { backendName, hostOf, type LocationDraft, normalPath } from './rule-parts.ts'

/**
 * Attaches every canary Ingress, oldest first, and removes the canary backends that attach to nothing.
 *
 * COMPAT: if the host of a canary's path exists but has no such path, the canary's backend is removed. Its other paths
 * then have no effect either, even if they match (mergeAlternativeBackends).
 */
export function attachCanaries(
  ingresses: readonly ParsedIngress[],
  backends: Map<string, BackendDraft>,
  servers: ReadonlyMap<string, ServerDraft>,
  problems: Problem[],
): void {
  if (!ingresses.some((parsed) => parsed.isCanary)) return
  const attached = new Set<string>()
  for (const parsed of ingresses) {
    if (!parsed.isCanary) continue
    const { spec } = parsed.ingress
    const defaultBackend = backendName(parsed, spec?.defaultBackend)
    if (defaultBackend !== undefined)
      attach(parsed, defaultBackend, servers.get(catchAllHost)?.locations ?? [], 'spec.defaultBackend')
    for (const [i, rule] of (spec?.rules ?? []).entries()) {
      const server = servers.get(hostOf(rule))
      for (const [j, rulePath] of (rule.http?.paths ?? []).entries()) {
        const { path, pathType } = normalPath(rulePath)
        const matchingLocations = server?.locations.filter(
          (location) => location.path === path && location.pathType === pathType,
        )
        const name = backendName(parsed, rulePath.backend)
        if (name !== undefined) attach(parsed, name, matchingLocations, `spec.rules[${i}].http.paths[${j}]`)
      }
    }
  }
  for (const [name, backend] of backends) {
    // A backend is "ordinary" if an Ingress other than a canary created it.
    if (backend.isCanaryOnly && !attached.has(name)) backends.delete(name)
  }

  /**
   * Attaches the canary backend `name` to the backends of `locations`, which is `undefined` if the host has no server.
   * `path` is the Ingress field to name in a warning, not a URL path.
   */
  function attach(
    parsed: ParsedIngress,
    name: string,
    locations: readonly LocationDraft[] | undefined,
    path: string,
  ): void {
    const canaryBackend = backends.get(name)
    if (canaryBackend === undefined) {
      problems.push(unattachedProblem(parsed, path, 'another path of this canary has no main Ingress'))
      return
    }
    const mainBackends = new Set(locations?.map((location) => backends.get(location.backend)))
    let isAttached = false
    for (const main of mainBackends) {
      if (main === undefined || main === canaryBackend) continue
      if (main.isCanaryOnly || main.name === defaultBackendName) continue
      isAttached = true
      attached.add(name)
      if (main.alternatives.includes(name)) continue
      main.alternatives.push(name)
      // The canary inherits the main backend's affinity, so that its clients stay on the canary.
      // `affinity-canary-behavior: legacy` turns this off.
      if (featureOf(parsed.features, affinity).canaryBehavior !== 'legacy') {
        canaryBackend.affinity = main.affinity
        canaryBackend.affinityMode = main.affinityMode
      }
    }
    if (isAttached) return
    problems.push(unattachedProblem(parsed, path))
    if (locations !== undefined && canaryBackend.isCanaryOnly) backends.delete(name)
  }
}

const noEqualPath = 'expected an ordinary Ingress with the same host, path and path type, found none'

function unattachedProblem(parsed: ParsedIngress, path: string, message: string = noEqualPath): Problem {
  return {
    code: 'NGX_CANARY',
    severity: 'warning',
    object: refOf(parsed.ingress, 'Ingress'),
    path,
    message,
    fallback: 'this path of the canary has no effect',
  }
}
