// Builds the quarantine entry for an Ingress that nginx has rejected, or for which an extension has thrown. The entry
// lists the rejected versions, so that the next update tries another (fallback-versions.ts). If none is left, the
// Ingress is not served at all.

import type { Quarantine, QuarantinedIngress, QuarantineEntry } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { chooseFallback, describeFallback } from './fallback-versions.ts'
import type { IngressGroups } from './ingress-groups.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings } from './stage-parts.ts'

/** The state of the pipeline from which an entry is built. */
interface EntrySources {
  /** The version of each Ingress that was translated for the rejected configuration, by `namespace/name`. */
  readonly chosenIngresses: ReadonlyMap<string, ChosenIngress>
  readonly quarantine: Quarantine
  readonly settings: PipelineSettings
  /** The Ingresses, grouped by the hosts that they share. */
  readonly groups: IngressGroups
}

/** Returns the entry as a list of one, or an empty list if the Ingress is not in `chosenIngresses`. */
export function buildQuarantineEntry(
  key: string,
  { reason, thrown }: Pick<QuarantinedIngress['rejectedVersions'][number], 'reason' | 'thrown'>,
  { chosenIngresses, quarantine, settings, groups }: EntrySources,
): readonly QuarantineEntry[] {
  const chosen = chosenIngresses.get(key)
  if (chosen === undefined) return []
  const { inCluster: ingress, version, parsed } = chosen
  const earlierEntry = quarantine
    .list('ingress')
    .find((entry) => entry.key === key && isSameIngress(entry.ingress, ingress))
  const rejectedVersions = [...(earlierEntry?.rejectedVersions ?? []), { version, parsed, reason, thrown }]

  // The last good version is next in the order only after `wanted`.
  const lastGood = version === 'wanted' ? quarantine.lastGoodIngress(ingress, settings.context) : undefined
  // If the Ingress has not changed since nginx accepted it, a change elsewhere has broken both versions.
  const isLastGoodRejected = lastGood !== undefined && isSameIngress(lastGood, ingress)
  if (isLastGoodRejected) rejectedVersions.push({ version: 'last-good', parsed, reason, thrown })
  const fallback = chooseFallback(ingress, rejectedVersions, { quarantine, settings })

  // The other Ingresses on the same hosts. A change to one of them releases the entry.
  const ingressesSharingHosts = groups
    .ingressesSharingHosts(parsed)
    .flatMap((other) => chosenIngresses.get(other)?.inCluster ?? [])
  return [
    {
      kind: 'ingress',
      key,
      reason: earlierEntry?.reason ?? reason,
      ingress,
      rejectedVersions,
      ingressesSharingHosts,
      servesLastGood: fallback?.version === 'last-good',
      outcome: fallback ? describeFallback(ingress, fallback.parsed.ingress, settings.context) : 'it is not served',
    },
  ]
}
