// The result of `diff`, and its sections.

import type { Problem } from '@kubewire/kube-model'
import type { EffectChange } from './effect.ts'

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
  /** The entries of `notCompared` that differ, and that the file of accepted changes records. They do not fail. */
  readonly acceptedUncompared?: readonly string[]
  /** The entries for `diff.harmlessValues` of kubewire.yaml that would cover the changed values among that. */
  readonly uncomparedValues?: readonly string[]
  /** What could not be read, on either side. */
  readonly problems: readonly Problem[]
}

/** The heading of each section that lists changes. */
export const titles = {
  exposed: 'Newly reachable from outside',
  lostProtections: 'Protections lost',
  cut: 'Connections cut',
  opened: 'Connections opened',
  changes: 'Other changes',
} as const

/** The sections that list changes, in the order in which they are printed. */
export const sectionNames = Object.keys(titles) as (keyof typeof titles)[]

/** The sections in which something differs, of those that a gate names; by default of all. */
export function failingSections(result: NetworkDiff, failOn?: readonly string[]): readonly string[] {
  const differing = [
    ...sectionNames.filter((name) => result[name].some(({ isAccepted }) => !isAccepted)),
    ...(result.hasUncomparedChanges ? ['notCompared'] : []),
  ]
  return differing.filter((name) => failOn?.includes(name) ?? true)
}
