// Defines the result of `diff`, which compares the networking behaviour of an old and a new set of Kubernetes objects,
// and determines which sections of the result fail a CI check. A user can record a reviewed change in a file of
// accepted changes, so that it no longer fails the check.

import type { Problem } from '@kubewire/kube-model'
import type { EffectChange } from './effect.ts'

/** The result of `diff`. */
export interface NetworkDiff {
  /** Whether anything differs, including networking objects that could not be compared. */
  readonly hasChanges: boolean
  /** Hosts, paths, ports and Services that clients outside the cluster reach for the first time. */
  readonly exposed: readonly EffectChange[]
  /**
   * Cases where a client that was denied is now admitted, or is admitted with fewer credentials, without TLS or with
   * fewer protections.
   */
  readonly lostProtections: readonly EffectChange[]
  /** Connections that no longer work, from outside or inside. */
  readonly cut: readonly EffectChange[]
  /** Connections inside the cluster that NetworkPolicy now allows. */
  readonly opened: readonly EffectChange[]
  /** Every other change of policies, routes, Service rules and DNS records. */
  readonly changes: readonly EffectChange[]
  /** Descriptions of input that the change touches, and that could not be compared. */
  readonly notCompared: readonly string[]
  /**
   * Set if some of the input in `notCompared` is known to differ. It is also set if a connection may be cut, but the
   * input does not show for certain.
   */
  readonly hasUncomparedChanges?: boolean
  /** The entries of `notCompared` that set `hasUncomparedChanges`. The other entries need no review. */
  readonly uncomparedChanges?: readonly string[]
  /**
   * The entries of `notCompared` that changed but are recorded in the file of accepted changes. They do not fail a CI
   * check.
   */
  readonly acceptedUncompared?: readonly string[]
  /**
   * Paths of values that changed in `uncomparedChanges`, such as `image.tag`. They are suggestions for
   * `diff.harmlessValues` in kubewire.yaml, the list of Helm values and fields whose changes `diff` ignores.
   */
  readonly uncomparedValues?: readonly string[]
  /** Errors for the documents that could not be read, on either side. */
  readonly problems: readonly Problem[]
}

/** The heading of each section that lists changes. */
export const diffSectionTitles = {
  exposed: 'Newly reachable from outside',
  lostProtections: 'Protections lost',
  cut: 'Connections cut',
  opened: 'Connections opened',
  changes: 'Other changes',
} as const

/** The sections that list changes, in the order in which they are printed. */
export const diffSectionNames = Object.keys(diffSectionTitles) as (keyof typeof diffSectionTitles)[]

/**
 * Returns the sections that fail a CI check: those with a change that is not accepted, and `notCompared` if
 * `hasUncomparedChanges` is set. If `failOn` is given, only the sections that it lists can fail.
 */
export function failingSections(result: NetworkDiff, failOn?: readonly string[]): readonly string[] {
  const differing = [
    ...diffSectionNames.filter((name) => result[name].some(({ isAccepted }) => !isAccepted)),
    ...(result.hasUncomparedChanges ? ['notCompared'] : []),
  ]
  return differing.filter((name) => failOn?.includes(name) ?? true)
}
