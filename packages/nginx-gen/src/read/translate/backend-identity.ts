// Resolves collisions between backend names, for model-parts.ts. The Services `shop/eu-api` and `shop-eu/api` both give
// the name `shop-eu-api-80`. All backends with such a name get a unique suffix, so that one never receives the traffic
// of another.

import { defaultBackendName } from '../model/backend.ts'
import type { ReadIngress } from './drafts.ts'
import { ruleParts } from './rule-parts.ts'

/** Returns the Ingresses with unique backend names. Returns the same array if there is no collision. */
export function withDistinctBackends(ingresses: readonly ReadIngress[]): readonly ReadIngress[] {
  const owners = new Map<string, string>()
  const ambiguous = new Set<string>()
  for (const { namespace, backendRefs: mentions } of ingresses) {
    for (const { name, backend } of mentions) {
      if (name === undefined || name === defaultBackendName) continue
      const service = `${namespace}/${backend.service?.name}`
      if ((owners.get(name) ?? service) !== service) ambiguous.add(name)
      owners.set(name, service)
    }
  }
  if (ambiguous.size === 0) return ingresses
  return ingresses.map((one) => {
    if (!one.backendRefs.some(({ name = '' }) => ambiguous.has(name))) return one
    const qualified = { ...one, ambiguous }
    return { ...qualified, ...ruleParts(one.ingress, qualified) }
  })
}
