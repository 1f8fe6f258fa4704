// Builds the quarantine entry for an Ingress that nginx has rejected, for `Pipeline.quarantineEntryBuilder`. The entry
// lists the rejected versions, so that the next update tries another. The versions are tried in this order:
//
// 1. `wanted`: the Ingress as it is in the cluster.
// 2. `last-good`: the last version that nginx accepted.
// 3. `denial`: a substitute that answers 503 on the same paths. Only an Ingress with access rules has one.
// 4. `prefix-denial`: a denial in which each regex path is shortened to its literal prefix.
//
// If none is left, the Ingress is not served at all.

import type { Ingress } from '@kubewire/kube-model'
import { denialOf } from '../../read/translate/denial.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { gainsProtection } from '../access/host-changes.ts'
import type { Quarantine, Quarantined } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import type { IngressGroups } from './ingress-groups.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings } from './stage-parts.ts'

/** The state of the pipeline from which an entry is built. */
interface EntrySources {
  /** The version of each Ingress that was translated for the rejected configuration, by `namespace/name`. */
  readonly translated: ReadonlyMap<string, ChosenIngress>
  readonly quarantine: Quarantine
  readonly settings: PipelineSettings
  /** The Ingresses, grouped by the hosts that they share. */
  readonly groups: IngressGroups
}

/** Returns the entry as a list of one, or an empty list if the Ingress is not in `translated`. */
export function quarantineEntry(
  key: string,
  reason: string,
  { translated, quarantine, settings, groups }: EntrySources,
): readonly Quarantined[] {
  const chosen = translated.get(key)
  if (chosen === undefined) return []
  const { wanted: ingress, version, parsed } = chosen
  const earlierEntry = quarantine
    .list('ingress')
    .find((entry) => entry.key === key && isSameIngress(entry.ingress, ingress))
  const rejected = [...(earlierEntry?.rejected ?? []), { version, parsed }]

  // The last good version is next in the order only after `wanted`.
  const lastGood = version === 'wanted' ? quarantine.lastGoodOf(ingress, settings.context) : undefined
  // If the Ingress has not changed since nginx accepted it, a change elsewhere has broken both versions.
  const isLastGoodRejected = lastGood !== undefined && isSameIngress(lastGood, ingress)
  if (isLastGoodRejected) rejected.push({ version: 'last-good', parsed })
  const servesLastGood = lastGood !== undefined && !isLastGoodRejected && mayServeLastGood(lastGood, parsed, settings)

  // The other Ingresses on the same hosts. A change to one of them releases the entry.
  const neighbours = groups.neighboursOf(parsed).flatMap((other) => translated.get(other)?.wanted ?? [])
  const hasDenialLeft = version !== 'prefix-denial' && denialOf(ingress, settings.context) !== undefined
  return [
    {
      kind: 'ingress',
      key,
      reason: earlierEntry?.reason ?? reason,
      ingress,
      rejected,
      neighbours,
      servesLastGood,
      // This applies only if `servesLastGood` is false.
      isDenied: hasDenialLeft,
    },
  ]
}

/** The last good version must not be served if the rejected one adds a kind of access check, such as authentication. */
function mayServeLastGood(lastGood: Ingress, rejected: ParsedIngress, settings: PipelineSettings): boolean {
  const parsedLastGood = settings.reader(lastGood, /* isLastGood */ true)
  return !gainsProtection(parsedLastGood, rejected, settings.context)
}
