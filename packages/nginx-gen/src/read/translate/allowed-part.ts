// Applies to one Ingress the decisions that depend on other objects: host ownership (read/claims/), and its namespace's
// limit on server blocks (block-budget.ts). Called before the Ingress is translated.

import type { Problem } from '@kubewire/kube-model'
import type { RejectedClaim } from '../claims/ownership.ts'
import { claimProblem, ingressWithout } from '../claims/without-claims.ts'
import { blockLimit } from './block-budget.ts'
import { denialOf } from './denial.ts'
import type { ReadIngress } from './drafts.ts'
import type { TranslationBase } from './model-parts.ts'

/**
 * The decisions about one Ingress: its host names that another namespace owns, and whether it exceeds the server block
 * limit.
 */
export interface Decisions {
  readonly rejected: readonly RejectedClaim[]
  readonly isOverBudget: boolean
}

/**
 * Returns the Ingress without its rejected names, or `undefined` if nothing is left to serve. An Ingress over the limit
 * is dropped, or, if it has access rules, replaced with one that denies its paths (see denial.ts).
 */
export function allowedPart(
  reading: ReadIngress,
  { rejected, isOverBudget }: Decisions,
  { context, reader }: TranslationBase,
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
  // An Ingress over the limit must not add a server block, so its denial takes the form `routed`, which needs none.
  const whole = isOverBudget ? denialOf(reading.ingress, context, 'routed') : reading.ingress
  const part = whole && ingressWithout(whole, rejected, context.options.annotationsPrefix)
  // `true` skips the checks of the risk level and the word blocklist, which the Ingress has already been through.
  const allowed = part && reader(part, true)
  return allowed?.isRefused ? undefined : allowed
}
