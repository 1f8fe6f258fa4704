// Computes the keys by which the cache plugin and the pre-encoded responses are invalidated. A *subject* identifies
// what an answer depends on, such as `shop/tea` for all names of that Service. When an object changes, the responses
// stored under its subjects are evicted.

import { reverseNameOf } from '../corefile/zones.ts'
import { foldName, labelsOf, longestZone, type Name } from '../message/name.ts'
import { podAddress } from './pod-records.ts'
import { addressOfReverseName } from './reverse.ts'
import type { ChangedNames } from './zone-index.ts'
import type { ZoneOptions } from './zone-options.ts'

/**
 * Returns the subject of a name, or `undefined` if it is outside the cluster's zones. The subject is:
 *
 * - `NAMESPACE/SERVICE` for a name at or below a Service name, whether or not the Service exists;
 * - the canonical reverse name of the address, for a reverse name, and for a Pod name with `pods verified`;
 * - otherwise the name itself.
 */
export function subjectOf(queryName: Name, options: ZoneOptions): string | undefined {
  const name = foldName(queryName)
  const zone = longestZone(options.zones, name)
  if (zone === undefined) return undefined
  // Normalize, because an address can have several reverse names: an IPv4 address also has one in ip6.arpa.
  const address = addressOfReverseName(name)
  if (address !== undefined) return reverseNameOf(address) ?? name
  const [kindLabel, namespace, label] = labelsInZone(name, zone)
  if (label === undefined) return name
  if (kindLabel === 'pod' && options.podMode === 'verified') return reverseNameOf(podAddress(label)) ?? name
  return kindLabel === 'svc' ? `${namespace}/${label}` : name
}

/** Like `subjectOf`, for the zones of `k8s_external`, where names are `SERVICE.NAMESPACE.ZONE`. */
export function externalSubjectOf(queryName: Name, zones: readonly Name[]): string | undefined {
  const name = foldName(queryName)
  const zone = longestZone(zones, name)
  if (zone === undefined) return undefined
  const address = addressOfReverseName(name)
  if (address !== undefined) return reverseNameOf(address) ?? name
  const [namespace, service] = labelsInZone(name, zone)
  return service === undefined ? name : `${namespace}/${service}`
}

/** Returns the subjects that a change of one object affects. */
export function subjectsOf({ service, addresses }: ChangedNames): readonly string[] {
  const subjects = service === undefined ? [] : [service]
  for (const address of new Set(addresses)) {
    const name = reverseNameOf(address)
    if (name !== undefined) subjects.push(name)
  }
  return subjects
}

/**
 * Returns up to three labels of a name below its zone, from right to left: `tea.shop.svc.ZONE` gives `['svc', 'shop',
 * 'tea']`.
 */
export function labelsInZone(name: Name, zone: Name): string[] {
  // A name with escapes may have dots inside labels, and needs the full parser. Others are scanned from the right.
  if (name.includes('\\'))
    return labelsOf(zone === '.' ? name : name.slice(0, -zone.length))
      .reverse()
      .slice(0, 3)
  const labels: string[] = []
  for (let end = name.length - (zone === '.' ? 0 : zone.length) - 1; end > 0 && labels.length < 3; ) {
    const dot = name.lastIndexOf('.', end - 1)
    labels.push(name.slice(dot + 1, end))
    end = dot
  }
  return labels
}
