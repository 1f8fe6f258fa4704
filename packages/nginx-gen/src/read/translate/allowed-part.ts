// Reduces an Ingress to the part that may be served, before it is converted to nginx configuration. Two rules apply,
// both decided by the caller from the other objects in the cluster. With `--host-ownership`, an Ingress may not use a
// host name that another namespace owns. `--max-server-blocks` limits the nginx server blocks of each namespace.

import type { Problem } from '@kubewire/kube-model'
import type { RejectedClaim } from '../claims/ownership.ts'
import { ingressWithoutRejectedHosts, rejectedClaimWarning } from '../claims/without-claims.ts'
import { serverBlockLimit } from './block-budget.ts'
import { buildClosedVersionIfProtected } from './closed-version.ts'
import type { ParsedIngress } from './drafts.ts'
import type { TranslationBase } from './model-parts.ts'

/**
 * The decisions about one Ingress: its host names that another namespace owns, and whether it exceeds the server block
 * limit.
 */
export interface IngressRestrictions {
  readonly rejectedClaims: readonly RejectedClaim[]
  readonly exceedsServerBlockLimit: boolean
}

/**
 * Returns the Ingress without its rejected names, or `undefined` if nothing is left to serve. An Ingress over the limit
 * is dropped. If it has access rules, such as authentication, and is not a canary, it is replaced with a *closed
 * version*: an Ingress that answers 503 on its paths. The reasons are appended to `problems`.
 */
export function restrictIngress(
  parsed: ParsedIngress,
  { rejectedClaims, exceedsServerBlockLimit }: IngressRestrictions,
  { context, ingressReader }: TranslationBase,
  problems: Problem[],
): ParsedIngress | undefined {
  if (rejectedClaims.length === 0 && !exceedsServerBlockLimit) return parsed
  problems.push(...rejectedClaims.map((claim) => rejectedClaimWarning(parsed.ref, claim)))
  if (exceedsServerBlockLimit)
    problems.push({
      code: 'NGX_BUDGET',
      severity: 'error',
      object: parsed.ref,
      path: 'spec.rules',
      message: `its hosts need server blocks, and namespace ${parsed.namespace} would have more than ${serverBlockLimit(context.options)} (--max-server-blocks)`,
      fallback: 'the Ingress is rejected; other Ingresses are not affected',
    })
  // The closed version must not add a server block either. `'routed'` builds one that Lua can serve from shared memory.
  const ingress = exceedsServerBlockLimit
    ? buildClosedVersionIfProtected(parsed.ingress, context, 'routed')
    : parsed.ingress
  if (ingress === undefined) return undefined
  const remainder = ingressWithoutRejectedHosts(ingress, rejectedClaims, context.options.annotationsPrefix)
  if (remainder === undefined) return undefined
  // Parse the changed Ingress again. The original has already been checked against `annotations-risk-level`
  // and `annotation-value-word-blocklist`, so those checks are skipped.
  const skipsRiskChecks = true
  const reparsed = ingressReader(remainder, skipsRiskChecks)
  return reparsed.isRejected ? undefined : reparsed
}
