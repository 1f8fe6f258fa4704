// Decides when the Secret cache (referenced-secrets.ts) treats a Secret that it cannot read as missing. Until then, the
// hosts that use the Secret wait for it, and a new controller Pod is not ready.
//
// The cache reads each referenced Secret separately. It also has a "metadata watch" on all Secrets, which shows which
// of them exist.

/** A failed attempt to read a Secret. */
export interface FailedSecretRead {
  /** The HTTP status, if the API server responded. */
  readonly status: number | undefined
  /** The number of failed reads of this Secret before this one. */
  readonly earlierFailures: number
  /**
   * What the metadata watch says: this Secret is `present` or `absent`, the watch has not synced yet (`pending`), or
   * RBAC denies the watch (`forbidden`).
   */
  readonly metadataWatchState: 'present' | 'absent' | 'pending' | 'forbidden'
}

/**
 * Reports whether to treat the Secret as missing. Normally that is the case if the metadata watch does not have it.
 *
 * If the metadata watch is forbidden, the Secret counts as missing from the third failed read on, provided that this
 * read got a 400, 403 or 422. A Secret that RBAC hides, or whose name is invalid, then cannot block startup.
 */
export function countsAsMissing({ status = 0, earlierFailures, metadataWatchState }: FailedSecretRead): boolean {
  if (metadataWatchState !== 'forbidden') return metadataWatchState === 'absent'
  return [400, 403, 422].includes(status) && earlierFailures >= 2
}
