// Describes the access checks of one path, and classifies a change to them. A change that adds protection is urgent:
// until nginx applies it, the path admits clients that it should reject. host-changes.ts and route-changes.ts call this
// for each path.

import { deepEqual } from '@kubewire/kube-model'

/**
 * The kinds of access check. `external` is an auth subrequest, `certificate` is a client certificate, and `snippet`
 * covers access directives such as `deny` in an Ingress's snippets.
 */
export const accessCheckKinds = ['allowlist', 'denylist', 'basic', 'external', 'snippet', 'certificate'] as const

export type AccessCheckKind = (typeof accessCheckKinds)[number]

/** The checks that a client must pass to reach a path. */
export interface PathAccess {
  /** The configuration of each check on the path. The values are only compared for equality. */
  readonly checks: { readonly [K in AccessCheckKind]?: unknown }
  /** Whether passing one check is enough, as with nginx's `satisfy any`. */
  readonly satisfiesAny: boolean
  /** Whether the allow list contains `0.0.0.0/0`, which is the usual way to disable it. */
  readonly allowlistAdmitsAll: boolean
  /** Whether the `certificate` check covers only HTTPS, so that plain HTTP requests are served without one. */
  readonly exemptsHttpFromClientCert: boolean
}

/** The access of a path that has no checks. */
export const openAccess: PathAccess = {
  checks: {},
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
  if (kinds.length === 0) return undefined
  if (deepEqual(before.checks, after.checks) && before.satisfiesAny === after.satisfiesAny) return undefined
  const added = kinds.filter((kind) => isRestrictedBy(after, kind) && !isRestrictedBy(before, kind))
  if (added.some((kind) => kind !== 'certificate') && rejectsAdmittedClient(before, after)) return 'gained'
  // `satisfy any` does not apply to client certificates, so requiring one always adds protection.
  if (added.includes('certificate')) return after.exemptsHttpFromClientCert ? 'gained-on-https' : 'gained'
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

/**
 * Reports whether nginx's access phase admits a client that passes exactly the checks in `passed`. Client certificates
 * are ignored here, because nginx verifies them before that phase.
 */
function admits(access: PathAccess, passed: readonly AccessCheckKind[]): boolean {
  const kinds = kindsOf(access).filter((kind) => kind !== 'certificate')
  const passes = (kind: AccessCheckKind): boolean =>
    passed.includes(kind) || (kind === 'allowlist' && access.allowlistAdmitsAll)
  const rangeChecks = kinds.filter((kind) => kind === 'allowlist' || kind === 'denylist')
  const authChecks = kinds.filter((kind) => kind !== 'allowlist' && kind !== 'denylist')
  if (!access.satisfiesAny || authChecks.length === 0) return kinds.every(passes)
  // With `satisfy any`, being absent from a deny list is not enough: the client must be on the allow list or
  // authenticate.
  return (rangeChecks.includes('allowlist') && rangeChecks.every(passes)) || authChecks.some(passes)
}
