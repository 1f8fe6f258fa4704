// What the comparisons of access return.

import type { Finding } from '../judgement/judge.ts'
import type { EffectChange } from '../report/effect.ts'

/** A change with the section that the classifier has given it. */
export interface Entry {
  readonly section: Finding['section']
  readonly change: EffectChange
}

/** The result of one comparison. */
export interface Compared {
  readonly entries: readonly Entry[]
  /** What was left out to save time. */
  readonly notCompared: readonly string[]
}

/** The changes of one section. */
export function inSection(entries: readonly Entry[], section: Entry['section']): readonly EffectChange[] {
  return entries.filter((entry) => entry.section === section).map(({ change }) => change)
}
