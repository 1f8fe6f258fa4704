// Applies to one Ingress the decisions that depend on other objects: host ownership (read/claims/), and its namespace's
// limit on server blocks (block-budget.ts). Called before the Ingress is translated.

import type { Problem } from '@kubewire/kube-model'
import type { RejectedClaim } from '../claims/ownership.ts'
import { claimProblem, ingressWithout } from '../claims/without-claims.ts'
import { blockLimit } from './block-budget.ts'
import { denialOf } from './denial.ts'
import type { ParsedIngress } from './drafts.ts'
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
  parsed: ParsedIngress,
  { rejected, isOverBudget }: Decisions,
  { context, reader }: TranslationBase,
  problems: Problem[],
): ParsedIngress | undefined {
  if (rejected.length === 0 && !isOverBudget) return parsed
  problems.push(...rejected.map((claim) => claimProblem(parsed.ref, claim)))
  if (isOverBudget)
    problems.push({
      code: 'NGX_BUDGET',
      severity: 'error',
      object: parsed.ref,
      path: 'spec.rules',
      message: `its hosts need server blocks, and namespace ${parsed.namespace} would have more than ${blockLimit(context.options)} (--max-server-blocks)`,
      fallback: 'the Ingress is rejected; other Ingresses are not affected',
    })
  // An Ingress over the limit must not add a server block, so its denial (the replacement that answers 503) is built in
  // the `routed` form, which Lua serves from the routing table.
  const ingress = isOverBudget ? denialOf(parsed.ingress, context, 'routed') : parsed.ingress
  if (ingress === undefined) return undefined
  const remainder = ingressWithout(ingress, rejected, context.options.annotationsPrefix)
  if (remainder === undefined) return undefined
  // The Ingress has already passed the checks of the risk level and the word blocklist.
  const skipsChecks = true
  const allowed = reader(remainder, skipsChecks)
  return allowed.isRefused ? undefined : allowed
}
