// Finds the canary Ingresses that ingress-nginx and ingress-ts (Kubewire's ingress controller) treat differently.
// A result's `witness` is the example that the report shows.

import type { Model } from '@kubewire/nginx-gen'
import { backendsByName } from '@kubewire/nginx-gen/internal'
import type { SampleResult } from './comparison.ts'
import { improvementsLink } from './ingress-compare-context.ts'

/**
 * Reports each path where only the canary has endpoints: ingress-nginx answers 503, and ingress-ts uses the canary.
 * This is derived from the objects, because nginx.conf does not list endpoints.
 */
export function canaryDifferences(model: Model): readonly SampleResult[] {
  const backends = backendsByName(model)
  return model.servers.flatMap(({ host, locations }) =>
    locations.flatMap(({ route, denied }): SampleResult | [] => {
      const stable = backends.get(route.backend)
      // `alternatives` lists the canary backends, of which nginx uses only the first.
      const canary = backends.get(stable?.alternatives[0] ?? '')
      if (denied !== undefined || stable === undefined || canary === undefined) return []
      const hasOnlyCanaryEndpoints = stable.endpoints.length === 0 && canary.endpoints.length > 0
      if (!hasOnlyCanaryEndpoints) return []
      const requestText = `a request for the canary of ${host}${route.path}`
      const sample = {
        subject: host,
        question: requestText,
        running: 'answers 503',
        kubewire: `goes to ${canary.name}`,
      }
      return {
        verdict: 'different',
        cause: 'only the canary has endpoints',
        intended: improvementsLink,
        witness: sample,
      }
    }),
  )
}
