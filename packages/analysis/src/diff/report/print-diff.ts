// The result of `diff`, and its text.

import { escapeLine, type Problem } from '@kubewire/kube-model'
import { markdownList, printJson } from '../../report/escape.ts'
import { type EffectChange, printChanges } from './effect.ts'

/** The result of `diff`. */
export interface NetworkDiff {
  /** Whether anything differs, including networking objects that could not be compared. */
  readonly hasChanges: boolean
  /** Hosts, paths, ports and Services that clients outside the cluster reach for the first time. */
  readonly exposed: readonly EffectChange[]
  /** Where a client that was refused gets in, or gets in with less proof, without TLS or past fewer guards. */
  readonly lostProtections: readonly EffectChange[]
  /** Connections that no longer work, from outside or inside. */
  readonly cut: readonly EffectChange[]
  /** Connections inside the cluster that NetworkPolicy now allows. */
  readonly opened: readonly EffectChange[]
  /** Every other change of policies, routes, Service rules and DNS records. */
  readonly changes: readonly EffectChange[]
  /** Descriptions of input that could not be compared and may differ. */
  readonly notCompared: readonly string[]
  /** Whether some of that does differ, or a connection may be cut and the input does not decide it. */
  readonly hasUncomparedChanges?: boolean
  /** The entries of `notCompared` that say so. The others are the same on both sides, or harmless. */
  readonly uncomparedChanges?: readonly string[]
  /** The entries for `diff.harmlessValues` of kubewire.yaml that would cover the changed values among that. */
  readonly uncomparedValues?: readonly string[]
  /** What could not be read, on either side. */
  readonly problems: readonly Problem[]
}

const titles = {
  exposed: 'Newly reachable from outside',
  lostProtections: 'Protections lost',
  cut: 'Connections cut',
  opened: 'Connections opened',
  changes: 'Other changes',
} as const

/** The sections that list changes, in the order in which they are printed. */
export const sectionNames = Object.keys(titles) as (keyof typeof titles)[]

/** Prints the result of `diff` for a terminal, for a pull request comment, or as JSON. */
export function printDiff(result: NetworkDiff, format: 'text' | 'markdown' | 'json'): string {
  if (format === 'json') return printJson(result)
  const { notCompared } = result
  const keys = sectionNames.filter((key) => result[key].length > 0)
  const sections = keys.map((key) => {
    const body = printChanges(result[key], format)
    if (format === 'text') return `${titles[key]}:\n${body.replaceAll(/^(?=.)/gm, '  ')}`
    const isFolded = key === 'changes' && keys.length > 1
    return isFolded
      ? `<details><summary>${titles[key]} (${result[key].length})</summary>\n\n${body}\n</details>\n`
      : `### ${titles[key]}\n\n${body}`
  })
  const none = result.hasChanges
    ? 'Something differs that could not be compared.\n'
    : `No difference${notCompared.length === 0 ? '' : ' in what was compared'}.\n`
  return (sections.join('\n') || none) + printNotCompared(result, format)
}

/** What has changed comes first, because only that fails a gate. */
function printNotCompared({ notCompared, uncomparedChanges = [] }: NetworkDiff, format: 'text' | 'markdown'): string {
  const others = notCompared.filter((line) => !uncomparedChanges.includes(line))
  if (format === 'markdown')
    return (
      markdownList('Not compared: these changes need review.', uncomparedChanges) +
      markdownList('Not compared:', others)
    )
  return [
    ...uncomparedChanges.map((line) => `needs review, not compared: ${escapeLine(line)}\n`),
    ...others.map((line) => `not compared: ${escapeLine(line)}\n`),
  ].join('')
}
