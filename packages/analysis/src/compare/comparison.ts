// The result of a `compare` command: what a running program does, against what Kubewire does with the same objects.

import { groupBy, printRef } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'
import { type Advice, adviceOf } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'

/** What a running program has written. */
export interface Dump {
  readonly text: string
  readonly fileName: string
}

/** One question with both answers. */
export interface Witness {
  /** The host or Service that it is about. */
  readonly subject?: string | undefined
  readonly question: string
  readonly running: string
  readonly kubewire: string
}

/** Why some answers differ, or cannot be compared. */
export interface Cause {
  readonly cause: string
  /** For an intended difference: its entry in the documentation. */
  readonly intended?: string
  /** For a known difference between versions: what the running one does. */
  readonly known?: string
  readonly fix?: string
}

/** The verdict on one question. */
export type Compared = { readonly verdict: 'same' } | Disagreement

interface Disagreement extends Cause {
  readonly verdict: 'different' | 'not compared'
  readonly witness: Witness
  /** The changes that `known` describes. */
  readonly explainedBy?: readonly VersionChange[]
}

/** The questions that share a cause. */
export interface CauseGroup extends Cause {
  readonly witnesses: readonly Witness[]
}

/** The result of a `compare` command. */
export interface Comparison {
  /** What is counted. */
  readonly unit: 'queries' | 'packets' | 'requests'
  readonly counts: { readonly same: number; readonly different: number; readonly notCompared: number }
  readonly different: readonly CauseGroup[]
  readonly notCompared: readonly CauseGroup[]
  /** What no comparison of this kind can show. */
  readonly limits: readonly string[]
  /** The configuration and version that were used, and what was assumed or left out. */
  readonly read: readonly string[]
  /** What has changed since the running version, as far as it matters here. */
  readonly changes: readonly Advice[]
}

/** The verdict on answers that agree. */
export const same: Compared = { verdict: 'same' }

/** Names a difference as one between versions, if there are changes that explain it. */
export function knownAs(changes: readonly VersionChange[]): Pick<Disagreement, 'known' | 'fix' | 'explainedBy'> {
  const advice = changes.map((change) => adviceOf(change))
  if (advice.length === 0) return {}
  return {
    known: advice.map(({ change }) => change).join('; '),
    fix: advice.map(({ fix }) => fix).join('; '),
    explainedBy: changes,
  }
}

const usualFixes = {
  queries: 'check that the server has loaded this Corefile, and sees the same objects',
  packets: "save the rules again, and pass the node's configuration with --config",
  requests: "check that nginx.conf is current and from the usual template, and pass the controller's flags",
} as const

/** Counts the questions and groups the verdicts by cause, the most frequent first. One question can have several causes. */
export function comparisonOf(
  unit: Comparison['unit'],
  verdicts: readonly Compared[],
  {
    limits,
    read,
    changes,
  }: Pick<Comparison, 'limits' | 'read'> & {
    readonly changes: Iterable<readonly [VersionChange, (readonly string[])?]>
  },
): Comparison {
  const having = (verdict: 'different' | 'not compared') =>
    verdicts.flatMap((one) => (one.verdict === verdict ? [one] : []))
  const grouped = (some: ReturnType<typeof having>): readonly CauseGroup[] =>
    [...groupBy(some, ({ cause, known }) => `${cause} ${known}`).values()]
      .flatMap((group) =>
        group.slice(0, 1).map(({ verdict: _, witness: __, explainedBy: ___, ...cause }) => ({
          ...cause,
          witnesses: group.map(({ witness }) => witness),
        })),
      )
      .sort((a, b) => b.witnesses.length - a.witnesses.length)
  const [different, notCompared] = [having('different'), having('not compared')]
  const matters = (change: VersionChange): boolean =>
    !change.shows || different.some(({ explainedBy }) => explainedBy?.includes(change))
  return {
    unit,
    counts: {
      same: verdicts.length - different.length - notCompared.length,
      different: new Set(different.map(({ witness }) => witness.question)).size,
      notCompared: notCompared.length,
    },
    different: grouped(different).map((group) =>
      group.intended || group.fix ? group : { ...group, fix: usualFixes[unit] },
    ),
    notCompared: grouped(notCompared),
    limits,
    read,
    changes: [...changes].flatMap(([change, objects]) => (matters(change) ? adviceOf(change, objects) : [])),
  }
}

/** The Services, as `printRef` names them, whose address or endpoints are guessed because the input has none. */
export function assumedServices({ problems }: Input): ReadonlySet<string> {
  return new Set(problems.filter(({ code }) => code.startsWith('CLI_ASSUMED_')).map(({ object }) => printRef(object)))
}

/** The cause of a difference at one of `assumedServices`. */
export const assumedCause = 'the input lacks the cluster IP or the EndpointSlices of the Service'
