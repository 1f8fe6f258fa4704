// The one-layer commands have no reasons of their own. They ask a hop of `explain`, and print its cause.

import type { Explanation } from '@kubewire/kube-model'
import type { Hop } from '../../engine/hop.ts'

/** One step for the first hop of these stages that does not pass, or none. */
export function why(hops: readonly Hop[], ...stages: readonly Hop['stage'][]): readonly Explanation[] {
  const hop = hops.find(({ verdict, stage }) => verdict !== 'reaches' && stages.includes(stage))
  if (hop === undefined) return []
  const { what, cause, objects } = hop
  const detail = cause === undefined || cause.message === what ? '' : `: ${cause.message}`
  const field = cause?.field ? ` (${cause.field})` : ''
  return [{ where: 'why', what: what + detail + field, origin: objects }]
}
