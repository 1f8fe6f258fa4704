// What is left of an Ingress after the decisions that depend on other objects: the owners of its names, and the budget of
// its namespace.

import type { Problem } from '@kubewire/kube-model'
import type { RejectedClaim } from '../claims/ownership.ts'
import { claimProblem, ingressWithout } from '../claims/without-claims.ts'
import { blockLimit } from './block-budget.ts'
import { denialOf } from './denial.ts'
import type { ReadIngress } from './drafts.ts'
import type { Base } from './model-parts.ts'

/** The decisions about one Ingress. */
export interface Decisions {
  readonly rejected: readonly RejectedClaim[]
  readonly isOverBudget: boolean
}

/** The part of an Ingress that is translated, or a denial; `undefined` if nothing is left. */
export function allowedPart(
  reading: ReadIngress,
  { rejected, isOverBudget }: Decisions,
  { context, reader }: Base,
  problems: Problem[],
): ReadIngress | undefined {
  if (rejected.length === 0 && !isOverBudget) return reading
  problems.push(...rejected.map((claim) => claimProblem(reading.ref, claim)))
  if (isOverBudget)
    problems.push({
      code: 'NGX_BUDGET',
      severity: 'error',
      object: reading.ref,
      path: 'spec.rules',
      message: `its hosts need server blocks, and namespace ${reading.namespace} would have more than ${blockLimit(context.options)} (--max-server-blocks)`,
      fallback: 'the Ingress is rejected; other Ingresses are not affected',
    })
  const whole = isOverBudget ? denialOf(reading.ingress, context, 'routed') : reading.ingress
  const part = whole && ingressWithout(whole, rejected, context.options.annotationsPrefix)
  const allowed = part && reader(part, true)
  return allowed?.isRefused ? undefined : allowed
}
