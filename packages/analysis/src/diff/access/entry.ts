// The result types of the access comparisons of `kubewire diff`. Such a comparison finds changes in who can reach what
// between an old and a new set of manifests.

import type { DiffFinding } from '../classify/diff-finding.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import type { EffectChange } from '../report/effect.ts'

/**
 * One change of access, with the section of the report that lists it, such as `cut` for connections that no longer
 * work.
 */
export interface AccessEntry {
  readonly section: DiffFinding['section']
  readonly change: EffectChange
}

/** The result of one access comparison. */
export interface AccessComparison<Entry extends AccessEntry = AccessEntry> {
  readonly entries: readonly Entry[]
  /** Descriptions of what a change may affect, but was skipped to limit the running time. */
  readonly notCompared: readonly string[]
}

/** Returns the changes that belong to `section`. */
export function changesInSection(
  entries: readonly AccessEntry[],
  section: AccessEntry['section'],
): readonly EffectChange[] {
  return entries.filter((entry) => entry.section === section).map(({ change }) => change)
}

/** A change in what NetworkPolicy allows. */
export interface PolicyEntry extends AccessEntry {
  /** The affected workloads, each as `ingress NAME` or `egress NAME`. */
  readonly affectedWorkloads: readonly string[]
  /** True if the workload was isolated in this direction and no policy selects it any more. */
  readonly isIsolationLost?: boolean
}

/** Reports whether the old or the new input does not determine the result of a connection. */
export function hasUnknownOutcome({
  oldAnswer,
  newAnswer,
}: {
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}): boolean {
  return oldAnswer.outcome === 'unknown' || newAnswer.outcome === 'unknown'
}
