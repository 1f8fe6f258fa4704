// The result that `dns compare`, `proxy compare` and `ingress compare` share. Each command runs samples (queries,
// packets or requests) against a running program or its output, and against Kubewire with the same objects.

import { printRef } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'
import { buildUpgradeAdvice, type UpgradeAdvice } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'

/** A file that a running program produced, such as nginx.conf or the output of `iptables-save`. */
export interface DumpFile {
  readonly text: string
  readonly fileName: string
}

/** One sample query, packet or request (`question`), with the results of the running program and of Kubewire. */
export interface ComparedSample {
  /** The host or Service that the sample is addressed to. */
  readonly subject?: string | undefined
  readonly question: string
  readonly running: string
  readonly kubewire: string
}

/** Why the results of a sample differ or cannot be compared. */
export interface DifferenceCause {
  readonly cause: string
  /** The documentation link, if the difference is intended. */
  readonly intended?: string
  /** Set if Kubewire corrects a bug of the running program. That does not fail the comparison. */
  readonly isCorrection?: boolean
  /** How the running version behaves, if a known change between versions explains the difference. */
  readonly known?: string
  readonly fix?: string
}

/** The result of comparing one sample. */
export type SampleResult = { readonly verdict: 'same' } | Disagreement

/** A sample whose results differ or cannot be compared. `witness` is the sample, with both results. */
interface Disagreement extends DifferenceCause {
  readonly verdict: 'different' | 'not compared'
  readonly witness: ComparedSample
  /** The version changes that `known` describes. */
  readonly explainedBy?: readonly VersionChange[]
}

/** The samples that differ, or cannot be compared, for the same cause. */
export interface CauseGroup extends DifferenceCause {
  readonly witnesses: readonly ComparedSample[]
}

/** The result of a `compare` command. */
export interface Comparison {
  /** The kind of sample that `counts` counts. */
  readonly unit: 'queries' | 'packets' | 'requests'
  readonly counts: { readonly same: number; readonly different: number; readonly notCompared: number }
  readonly different: readonly CauseGroup[]
  readonly notCompared: readonly CauseGroup[]
  /** The differences that this command can never detect. */
  readonly limits: readonly string[]
  /** Notes on which configuration and version were used, and on what was assumed or skipped. */
  readonly read: readonly string[]
  /** The behaviour changes since the running version that affect this input. */
  readonly changes: readonly UpgradeAdvice[]
}

/** The result for a sample on which both sides agree. */
export const sameResult: SampleResult = { verdict: 'same' }

/**
 * Returns the fields that attribute a difference to `changes`, or no fields if the list is empty. Each is a documented
 * change in behaviour since the running version, which `buildUpgradeAdvice` turns into a description and a fix.
 */
export function attributeToVersionChanges(
  changes: readonly VersionChange[],
): Pick<Disagreement, 'known' | 'fix' | 'explainedBy'> {
  const advice = changes.map((change) => buildUpgradeAdvice(change))
  if (advice.length === 0) return {}
  return {
    known: advice.map(({ change }) => change).join('; '),
    fix: advice.map(({ fix }) => fix).join('; '),
    explainedBy: changes,
  }
}

/** The advice for an unintended difference that has no more specific fix. */
const defaultFixes = {
  queries: 'check that the server has loaded this Corefile, and sees the same objects',
  packets: "save the rules again, and pass the node's configuration with --config",
  requests: "check that nginx.conf is current and from the usual template, and pass the controller's flags",
} as const

/** What a report says in addition to the results of its samples. */
interface ComparisonNotes extends Pick<Comparison, 'limits' | 'read'> {
  /** The behaviour changes since the running version, each with the objects that it affects, if those are known. */
  readonly changes: Iterable<readonly [change: VersionChange, affectedObjects?: readonly string[]]>
}

/**
 * Counts the results and groups them by cause, the most frequent first. A sample that differs for several causes has
 * one result for each, all with the same `question`. It is counted once, but appears in each group.
 */
export function buildComparison(
  unit: Comparison['unit'],
  results: readonly SampleResult[],
  { limits, read, changes }: ComparisonNotes,
): Comparison {
  const disagreements = results.filter((result) => result.verdict !== 'same')
  const different = disagreements.filter(({ verdict }) => verdict === 'different')
  const notCompared = disagreements.filter(({ verdict }) => verdict === 'not compared')
  // A version change that a comparison can detect has a `symptoms` pattern, and is listed only if it explained a
  // difference. The samples cannot rule out a change without that pattern, so it is always listed.
  const isRelevant = (change: VersionChange): boolean =>
    !change.symptoms || different.some(({ explainedBy }) => explainedBy?.includes(change))
  return {
    unit,
    counts: {
      same: results.length - different.length - notCompared.length,
      different: new Set(different.map(({ witness }) => witness.question)).size,
      notCompared: notCompared.length,
    },
    different: groupByCause(different).map((group) =>
      group.intended || group.fix ? group : { ...group, fix: defaultFixes[unit] },
    ),
    notCompared: groupByCause(notCompared),
    limits,
    read,
    changes: [...changes].flatMap(([change, objects]) =>
      isRelevant(change) ? buildUpgradeAdvice(change, objects) : [],
    ),
  }
}

function groupByCause(disagreements: readonly Disagreement[]): readonly CauseGroup[] {
  const groups: CauseGroup[] = []
  for (const members of Map.groupBy(
    disagreements,
    ({ cause, known, isCorrection }) => `${cause} ${known} ${isCorrection}`,
  ).values()) {
    const { verdict: _verdict, witness: _witness, explainedBy: _explainedBy, ...cause } = members[0] as Disagreement
    groups.push({ ...cause, witnesses: members.map(({ witness }) => witness) })
  }
  return groups.sort((a, b) => b.witnesses.length - a.witnesses.length)
}

/**
 * Returns the Services, as `Service namespace/name`, whose cluster IP or endpoints the input lacks. Kubewire infers
 * such values and records that as a `CLI_ASSUMED_*` problem. They need not match those of the running program.
 */
export function findServicesWithAssumedData({ problems }: Input): ReadonlySet<string> {
  return new Set(problems.filter(({ code }) => code.startsWith('CLI_ASSUMED_')).map(({ object }) => printRef(object)))
}

/** The reason for not comparing a Service that `findServicesWithAssumedData` returns. */
export const assumedDataCause = 'the input lacks the cluster IP or the EndpointSlices of the Service'
