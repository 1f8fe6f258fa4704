// The result of a `compare` command: what a running program does, against what Kubewire does with the same objects.

import { escapeLine, groupBy, printRef } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'
import { markdownList, markdownRow, printJson } from '../report/escape.ts'

/** What a running program has written. */
export interface Dump {
  readonly text: string
  readonly fileName: string
}

/** One question with both answers. */
export interface Witness {
  readonly question: string
  readonly running: string
  readonly kubewire: string
}

/** Why some answers differ, or cannot be compared. */
export interface Cause {
  readonly cause: string
  /** For an intended difference: its entry in the documentation. */
  readonly intended?: string
}

/** The verdict on one question. */
export type Compared =
  | { readonly verdict: 'same' }
  | (Cause & { readonly verdict: 'different' | 'not compared'; readonly witness: Witness })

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
}

/** The verdict on answers that agree. */
export const same: Compared = { verdict: 'same' }

/** Counts the verdicts and groups them by cause, the most frequent first. */
export function comparisonOf(
  unit: Comparison['unit'],
  verdicts: readonly Compared[],
  limits: readonly string[],
): Comparison {
  const having = (verdict: 'different' | 'not compared') =>
    verdicts.flatMap((one) => (one.verdict === verdict ? [one] : []))
  const grouped = (some: ReturnType<typeof having>): readonly CauseGroup[] =>
    [...groupBy(some, ({ cause }) => cause)]
      .map(([cause, group]) => ({
        cause,
        ...(group[0]?.intended !== undefined && { intended: group[0].intended }),
        witnesses: group.map(({ witness }) => witness),
      }))
      .sort((a, b) => b.witnesses.length - a.witnesses.length)
  const [different, notCompared] = [having('different'), having('not compared')]
  return {
    unit,
    counts: {
      same: verdicts.length - different.length - notCompared.length,
      different: different.length,
      notCompared: notCompared.length,
    },
    different: grouped(different),
    notCompared: grouped(notCompared),
    limits,
  }
}

/** The Services, as `printRef` names them, whose address or endpoints are guessed because the input has none. */
export function assumedServices({ problems }: Input): ReadonlySet<string> {
  return new Set(problems.filter(({ code }) => code.startsWith('CLI_ASSUMED_')).map(({ object }) => printRef(object)))
}

/** The cause of a difference at one of `assumedServices`. */
export const assumedCause = 'the input lacks the cluster IP or the EndpointSlices of the Service'

const titles = { different: 'Different', notCompared: 'Not compared' } as const
const limitsTitle = 'This comparison cannot show:'

/** Prints a comparison. Text and Markdown show the first `mostWitnesses` of each cause; JSON has all. */
export function printComparison(result: Comparison, format: 'text' | 'markdown' | 'json', mostWitnesses = 3): string {
  if (format === 'json') return printJson(result)
  const { counts, unit, limits } = result
  const total = counts.same + counts.different + counts.notCompared
  const head = `${total} ${unit}: ${counts.same} same, ${counts.different} different, ${counts.notCompared} not compared\n`
  const printGroup = format === 'text' ? groupText : groupMarkdown
  const groups = (['different', 'notCompared'] as const).flatMap((key) =>
    result[key].map((group) => {
      const shown = group.witnesses.slice(0, mostWitnesses)
      const more = group.witnesses.length - shown.length
      const title = `${titles[key]}: ${group.cause} (${group.witnesses.length})`
      return printGroup(title, { ...group, witnesses: shown }, more === 0 ? '' : `and ${more} more (-v lists them)\n`)
    }),
  )
  const foot =
    format === 'text'
      ? `\n${limitsTitle}\n${limits.map((line) => `  ${escapeLine(line)}\n`).join('')}`
      : markdownList(limitsTitle, limits)
  return head + groups.join('') + foot
}

function groupText(title: string, { intended, witnesses }: CauseGroup, more: string): string {
  const lines = witnesses.flatMap(({ question, running, kubewire }) => [
    question,
    `  running:  ${running}`,
    `  kubewire: ${kubewire}`,
  ])
  const body = [...(intended ? [`intended: ${intended}`] : []), ...lines].map((line) => `  ${escapeLine(line)}\n`)
  return `\n${escapeLine(title)}\n${body.join('')}${more && `  ${more}`}`
}

function groupMarkdown(title: string, { intended, witnesses }: CauseGroup, more: string): string {
  const rows = witnesses.map(({ question, running, kubewire }) => `${markdownRow([question, running, kubewire])}\n`)
  const link = intended ? `This is [intended](${intended}).\n\n` : ''
  const table = `| question | running | Kubewire |\n| --- | --- | --- |\n${rows.join('')}`
  return `\n### ${markdownRow([title]).slice(2, -2)}\n\n${link}${table}${more && `\n${more}`}`
}
