// Classifies a change to the access checks of one path. A change that adds protection is urgent: until nginx applies
// it, the path admits clients that it should reject.

import { deepEqual } from '@kubewire/kube-model'
import type { PathProtections } from '../../read/protections/path-protections.ts'
import { type AccessCheckKind, accessCheckKinds } from '../../read/protections/sources.ts'

/** The part of a path's protections that is compared. */
export type PathAccess = Pick<
  PathProtections,
  'checks' | 'mandatoryChecks' | 'satisfiesAny' | 'allowlistAdmitsAll' | 'exemptsHttpFromClientCert'
>

/** The access of a path that has no checks. */
export const openAccess: PathAccess = {
  checks: {},
  mandatoryChecks: {},
  satisfiesAny: false,
  allowlistAdmitsAll: false,
  exemptsHttpFromClientCert: false,
}

/**
 * How the checks of a path have changed.
 *
 * - `gained`: a new kind of check rejects clients that are admitted now.
 * - `gained-on-https`: the same, but only for HTTPS requests.
 * - `edited`: any other change after which the path still has a check. That includes making an existing check stricter.
 */
export type AccessChange = 'gained' | 'gained-on-https' | 'edited'

/** Classifies a change. Returns `undefined` if the checks are unchanged, or if the path has no check afterwards. */
export function compareAccess(before: PathAccess, after: PathAccess): AccessChange | undefined {
  const kinds = kindsOf(after)
  const mandatory = Object.keys(after.mandatoryChecks)
  if (kinds.length + mandatory.length === 0) return undefined
  const hasSameChecks =
    deepEqual(before.checks, after.checks) && deepEqual(before.mandatoryChecks, after.mandatoryChecks)
  if (hasSameChecks && before.satisfiesAny === after.satisfiesAny) return undefined
  const hasNewKind = kinds.some((kind) => isRestrictedBy(after, kind) && !isRestrictedBy(before, kind))
  if (hasNewKind && rejectsAdmittedClient(before, after)) return 'gained'
  const added = mandatory.filter((name) => !Object.hasOwn(before.mandatoryChecks, name))
  if (added.some((name) => name !== 'certificate')) return 'gained'
  if (added.length > 0) return after.exemptsHttpFromClientCert ? 'gained-on-https' : 'gained'
  return 'edited'
}

/** Reports whether a change adds protection, and is therefore urgent. */
export function addsProtection(change: AccessChange | undefined): boolean {
  return change === 'gained' || change === 'gained-on-https'
}

function kindsOf({ checks }: PathAccess): readonly AccessCheckKind[] {
  return accessCheckKinds.filter((kind) => checks[kind] !== undefined)
}

/** Reports whether a path has a check of this kind. An allow list that admits everyone counts as no check. */
function isRestrictedBy(access: PathAccess, kind: AccessCheckKind): boolean {
  if (kind === 'allowlist' && access.allowlistAdmitsAll) return false
  return access.checks[kind] !== undefined
}

/**
 * Reports whether `after` rejects a client that `before` admits. With `satisfy any`, a new check can also admit more
 * clients, so this tries every combination of checks that a client could pass.
 */
function rejectsAdmittedClient(before: PathAccess, after: PathAccess): boolean {
  return subsetsOf(accessCheckKinds).some((passed) => admits(before, passed) && !admits(after, passed))
}

function subsetsOf<T>(items: readonly T[]): readonly (readonly T[])[] {
  let subsets: (readonly T[])[] = [[]]
  for (const item of items) subsets = [...subsets, ...subsets.map((subset) => [...subset, item])]
  return subsets
}

/** Reports whether nginx's access phase admits a client that passes exactly the checks in `passed`. */
function admits(access: PathAccess, passed: readonly AccessCheckKind[]): boolean {
  const kinds = kindsOf(access)
  const passes = (kind: AccessCheckKind): boolean =>
    passed.includes(kind) || (kind === 'allowlist' && access.allowlistAdmitsAll)
  const rangeChecks = kinds.filter((kind) => kind === 'allowlist' || kind === 'denylist')
  const authChecks = kinds.filter((kind) => kind !== 'allowlist' && kind !== 'denylist')
  if (!access.satisfiesAny || authChecks.length === 0) return kinds.every(passes)
  // With `satisfy any`, being absent from a deny list is not enough: the client must be on the allow list or
  // authenticate.
  return (rangeChecks.includes('allowlist') && rangeChecks.every(passes)) || authChecks.some(passes)
}
