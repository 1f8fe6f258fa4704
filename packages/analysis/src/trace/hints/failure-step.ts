// Lets `dns explain`, `proxy explain` and `ingress explain` reuse the diagnoses of the full `explain` engine. They run
// part of that engine, and print the cause of its failing hop (step of the connection).

import type { Explanation } from '@kubewire/kube-model'
import type { Hop } from '../../engine/hop.ts'

/** Converts the first hop of the given stages that does not pass into an explanation step. Empty if all pass. */
export function failureStep(hops: readonly Hop[], ...stages: readonly Hop['stage'][]): readonly Explanation[] {
  const hop = hops.find(({ verdict, stage }) => verdict !== 'reaches' && stages.includes(stage))
  if (hop === undefined) return []
  const { what, cause, objects } = hop
  const detail = cause === undefined || cause.message === what ? '' : `: ${cause.message}`
  const field = cause?.field ? ` (${cause.field})` : ''
  return [{ where: 'why', what: what + detail + field, origin: objects }]
}
