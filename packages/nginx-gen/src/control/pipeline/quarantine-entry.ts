// Builds the quarantine entry for an Ingress that nginx has rejected, for `Pipeline.quarantineEntryBuilder`. The entry
// records which versions of the Ingress were rejected, and what is served instead: its last good version (the last one
// that nginx accepted), 503, or nothing.

import { denialOf } from '../../read/translate/denial.ts'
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
  // `reader` parses an Ingress with its annotations.
  const { reader, context } = settings
  // `wanted` is the Ingress as it is in the cluster. `version` says what was translated: `wanted` itself, the last
  // good version, or a denial (a replacement Ingress whose paths answer 503).
  const { wanted, version, parsed } = chosen
  const earlierEntry = quarantine
    .list('ingress')
    .find((entry) => entry.key === key && isSameIngress(entry.ingress, wanted))
  const rejected = [...(earlierEntry?.rejected ?? []), { version, parsed }]
  const lastGood = version === 'wanted' ? quarantine.lastGoodOf(wanted, context) : undefined
  let servesLastGood = false
  if (lastGood !== undefined) {
    // If the last good version is the rejected Ingress itself, a change elsewhere has broken it, so it is rejected
    // too. Otherwise it is served, unless the new version adds an access check that it lacks.
    if (isSameIngress(lastGood, wanted)) rejected.push({ version: 'last-good', parsed })
    else servesLastGood = !gainsProtection(reader(lastGood, /* isLastGood */ true), parsed, context)
  }
  // The other Ingresses on the same hosts. A change to one of them releases the entry.
  const neighbours = groups.neighboursOf(parsed).flatMap((other) => translated.get(other)?.wanted ?? [])
  // Only an Ingress with access rules has a denial. `prefix-denial`, a denial without regex paths, is the last
  // version to try. If nginx has rejected that too, nothing answers 503.
  const isDenied = version !== 'prefix-denial' && denialOf(wanted, context) !== undefined
  return [
    {
      kind: 'ingress',
      key,
      reason: earlierEntry?.reason ?? reason,
      ingress: wanted,
      rejected,
      neighbours,
      servesLastGood,
      isDenied,
    },
  ]
}
