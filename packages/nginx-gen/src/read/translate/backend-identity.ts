// Keeps the backends of different Services from sharing a name, and so from receiving each other's traffic.
//
// A backend is named `<namespace>-<service>-<port>`, so port 80 of the Services `shop/eu-api` and `shop-eu/api` both
// give `shop-eu-api-80`. All backends with such a name get a unique suffix.

import { defaultBackendName } from '../model/backend.ts'
import type { ParsedIngress } from './drafts.ts'
import { extractRuleParts } from './rule-parts.ts'

/** Returns the Ingresses with unique backend names. Returns the same array if there is no collision. */
export function withUniqueBackendNames(ingresses: readonly ParsedIngress[]): readonly ParsedIngress[] {
  const serviceByName = new Map<string, string>()
  const collidingBackendNames = new Set<string>()
  for (const { namespace, backendRefs } of ingresses) {
    for (const { name, backend } of backendRefs) {
      // The default backend has one fixed name that all Ingresses share, so that is no collision.
      if (name === undefined || name === defaultBackendName) continue
      const service = `${namespace}/${backend.service?.name}`
      const earlierService = serviceByName.get(name)
      if (earlierService !== undefined && earlierService !== service) collidingBackendNames.add(name)
      serviceByName.set(name, service)
    }
  }
  if (collidingBackendNames.size === 0) return ingresses
  return ingresses.map((parsed) => {
    if (!parsed.backendRefs.some(({ name = '' }) => collidingBackendNames.has(name))) return parsed
    // Reading the Ingress's rules again adds the suffix to the names in `collidingBackendNames`.
    const qualified = { ...parsed, collidingBackendNames }
    return { ...qualified, ...extractRuleParts(parsed.ingress, qualified) }
  })
}
