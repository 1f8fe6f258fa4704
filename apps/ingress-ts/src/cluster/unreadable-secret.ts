// When a Secret that cannot be read counts as missing. Until then its hosts wait, and a new Pod is not ready.

/** A reading that has failed. */
export interface FailedReading {
  readonly status: number | undefined
  readonly earlierFailures: number
  /** What the list of all Secrets says about it. */
  readonly listing: 'present' | 'absent' | 'pending' | 'forbidden'
}

/** A Secret that RBAC keeps hiding, or whose name is invalid, must not keep the controller from starting. */
export function countsAsMissing({ status = 0, earlierFailures, listing }: FailedReading): boolean {
  return listing === 'forbidden' ? [400, 403, 422].includes(status) && earlierFailures >= 2 : listing === 'absent'
}
