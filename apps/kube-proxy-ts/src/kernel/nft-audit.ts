// Decides which findings of an audit need a resync. In an audit, nft-backend.ts compares the output of `nft list table`
// with the table that it installed, to detect changes by another process.

import type { NftFault } from '@kubewire/iptables-gen'

/** What earlier audits found. `triageDifferences` updates it. */
export interface AuditHistory {
  /** The descriptions of the differences that the last audit found. */
  lastDifferences: ReadonlySet<string>
  /** The differences that a resync did not remove, and that may be only formatting. Audits no longer report them. */
  readonly ignoredDifferences: Set<string>
}

/**
 * Returns a description of the differences that need a resync, or `undefined` if there are none.
 *
 * A difference marked `mayBeSpelling` may be a false alarm, because nft versions print the same rule in different ways.
 * If two audits in a row find it with the same description (`what`), the resync between them did not remove it, so it
 * is ignored from then on.
 *
 * @throws Error if every new finding is such a recurring difference, so that the caller logs it once without a resync
 */
export function triageDifferences(differences: readonly NftFault[], state: AuditHistory): string | undefined {
  const unignored = differences.filter(({ what }) => !state.ignoredDifferences.has(what))
  const recurring = unignored.filter(({ what, mayBeSpelling }) => mayBeSpelling && state.lastDifferences.has(what))
  state.lastDifferences = new Set(unignored.map(({ what }) => what))
  for (const { what } of recurring) state.ignoredDifferences.add(what)
  if (unignored.length > 0 && recurring.length === unignored.length)
    throw new Error(
      `the table still differs after a resync (${describeDifferences(recurring)}): this version of nft probably prints it differently, so the difference is ignored from now on`,
    )
  const reportable = unignored.filter((candidate) => !recurring.includes(candidate))
  return reportable.length === 0 ? undefined : describeDifferences(reportable)
}

function describeDifferences(differences: readonly NftFault[]): string {
  const rest = differences.length - 1
  return `${differences[0]?.what}${rest === 0 ? '' : ` and ${rest} more`}`
}
