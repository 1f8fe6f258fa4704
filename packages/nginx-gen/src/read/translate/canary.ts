// Attaches the backends of canary Ingresses to the main backends that have the same host and path. Called by
// model-parts.ts. A canary attaches to the backend rather than the location, so it affects every location that uses
// that backend.
// Source: ingress-nginx 1.15 controller.go mergeAlternativeBackends.

import { type Problem, refOf } from '@kubewire/kube-model'
import { affinity } from '../annotations/affinity.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import { catchAllHost } from '../model/server.ts'
import type { BackendDraft, ReadIngress, ServerDraft } from './drafts.ts'
import { backendName, hostOf, type LocationDraft, normalPath } from './rule-parts.ts'

/**
 * Attaches every canary Ingress, oldest first, and removes the canary backends that attach to nothing.
 *
 * COMPAT: if the host of a canary's path exists but has no such path, the canary's backend is removed. Its other paths
 * then have no effect either, even if they match (mergeAlternativeBackends).
 */
export function attachCanaries(
  ingresses: readonly ReadIngress[],
  backends: Map<string, BackendDraft>,
  servers: ReadonlyMap<string, ServerDraft>,
  problems: Problem[],
): void {
  if (!ingresses.some((reading) => reading.isCanary)) return
  const attached = new Set<string>()
  for (const reading of ingresses) {
    if (!reading.isCanary) continue
    const { spec } = reading.ingress
    const fallback = backendName(reading, spec?.defaultBackend)
    if (fallback !== undefined)
      attach(reading, fallback, servers.get(catchAllHost)?.locations ?? [], 'spec.defaultBackend')
    for (const [i, rule] of (spec?.rules ?? []).entries()) {
      const server = servers.get(hostOf(rule))
      for (const [j, rulePath] of (rule.http?.paths ?? []).entries()) {
        const { path, pathType } = normalPath(rulePath)
        const matchingLocations = server?.locations.filter(
          (location) => location.path === path && location.pathType === pathType,
        )
        const name = backendName(reading, rulePath.backend)
        if (name !== undefined) attach(reading, name, matchingLocations, `spec.rules[${i}].http.paths[${j}]`)
      }
    }
  }
  for (const [name, backend] of backends) {
    // A backend is "ordinary" if an Ingress other than a canary created it.
    if (!backend.isOrdinary && !attached.has(name)) backends.delete(name)
  }

  /** Attaches the backend `name` to the backends of `locations`, which is `undefined` if the host has no server. */
  function attach(
    reading: ReadIngress,
    name: string,
    locations: readonly LocationDraft[] | undefined,
    path: string,
  ): void {
    const alternative = backends.get(name)
    if (alternative === undefined) {
      problems.push(unattached(reading, path, 'another path of this canary has no main Ingress'))
      return
    }
    const mains = new Set(locations?.map((location) => backends.get(location.backend)))
    let isAttached = false
    for (const main of mains) {
      if (main === undefined || main === alternative || !main.isOrdinary) continue
      if (main.name === defaultBackendName) continue
      isAttached = true
      attached.add(name)
      if (main.alternatives.includes(name)) continue
      main.alternatives.push(name)
      // The canary inherits the main backend's affinity, so that its clients stay on the canary.
      // `affinity-canary-behavior: legacy` turns this off.
      if (featureOf(reading.features, affinity).canaryBehavior !== 'legacy') {
        alternative.affinity = main.affinity
        alternative.affinityMode = main.affinityMode
      }
    }
    if (isAttached) return
    problems.push(unattached(reading, path))
    if (locations !== undefined && !alternative.isOrdinary) backends.delete(name)
  }
}

const noEqualPath = 'expected an ordinary Ingress with the same host, path and path type, found none'

function unattached(reading: ReadIngress, path: string, message: string = noEqualPath): Problem {
  return {
    code: 'NGX_CANARY',
    severity: 'warning',
    object: refOf(reading.ingress, 'Ingress'),
    path,
    message,
    fallback: 'this path of the canary has no effect',
  }
}
