// Compares the resourceVersions of Kubernetes objects by the rule of KEP-5504 (Kubernetes 1.35). A version consists of
// digits without a leading zero. A shorter version is older, and versions of equal length are compared as strings.
// Their length is unlimited, so they are never converted to numbers.

const wellFormed = /^[1-9][0-9]*$/

/**
 * Compares two resourceVersions: negative if `a` is older, zero if equal, positive if newer, `undefined` if either is
 * missing, `0` or malformed.
 */
export function compareVersions(a: string | undefined, b: string | undefined): number | undefined {
  if (a === undefined || b === undefined) return undefined
  if (a === b) return wellFormed.test(a) ? 0 : undefined
  if (!wellFormed.test(a) || !wellFormed.test(b)) return undefined
  if (a.length !== b.length) return a.length - b.length
  return a < b ? -1 : 1
}

/** Reports whether `a` is older than `b`. Returns false if they cannot be compared. */
export function isOlder(a: string | undefined, b: string | undefined): boolean {
  const order = compareVersions(a, b)
  return order !== undefined && order < 0
}

/**
 * Returns the newer of two versions, or `next` if they cannot be compared. A missing or empty `next` gives `current`.
 */
export function newerVersion(current: string | undefined, next: string | undefined): string | undefined {
  if (next === undefined || next === '') return current
  return isOlder(next, current) ? current : next
}
