// Lets `dns explain`, `proxy explain` and `ingress explain` reuse the diagnoses of the full `explain` engine. They run
// part of that engine, and print the cause of its failing hop.

import type { Explanation } from '@kubewire/kube-model'
import type { Hop } from '../../engine/hop.ts'

/**
 * Finds the first hop in one of `stages` whose verdict is not `reaches`, and returns it as one explanation step.
 * Returns an empty list if there is no such hop.
 */
export function explainFirstFailure(hops: readonly Hop[], ...stages: readonly Hop['stage'][]): readonly Explanation[] {
  const hop = hops.find(({ verdict, stage }) => verdict !== 'reaches' && stages.includes(stage))
  if (hop === undefined) return []
  const { what, cause, objects } = hop
  const detail = cause === undefined || cause.message === what ? '' : `: ${cause.message}`
  const field = cause?.field ? ` (${cause.field})` : ''
  return [{ where: 'why', what: what + detail + field, origin: objects }]
}
