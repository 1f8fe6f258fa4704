// Computes the keys by which the cache plugin and the pre-encoded responses are invalidated. An eviction key identifies
// what an answer depends on, such as `shop/tea` for all names of that Service. When an object changes, the responses
// stored under its keys are evicted.

import { reverseNameOf } from '../corefile/zones.ts'
import { foldName, labelsOf, longestZone, type Name } from '../message/name.ts'
import { podAddress } from './pod-records.ts'
import { addressOfReverseName } from './reverse.ts'
import type { ChangedNames } from './zone-index.ts'
import type { ZoneOptions } from './zone-options.ts'

/**
 * Returns the eviction key of a name, or `undefined` if it is outside the kubernetes plugin's zones. The key is:
 *
 * - `NAMESPACE/SERVICE` for a name at or below `SERVICE.NAMESPACE.svc.ZONE`, whether or not the Service exists;
 * - for a reverse name, the canonical reverse name of its address, such as `5.1.244.10.in-addr.arpa.`;
 * - that same key for a Pod name such as `10-244-1-5.NAMESPACE.pod.ZONE`, if the Corefile has `pods verified`, because
 *   the answer then depends on whether a Pod has that address;
 * - otherwise the name itself, in lower case.
 */
export function evictionKeyOf(queryName: Name, options: ZoneOptions): string | undefined {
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

/** Like `evictionKeyOf`, for the zones of `k8s_external`, where names are `SERVICE.NAMESPACE.ZONE`. */
export function externalEvictionKeyOf(queryName: Name, zones: readonly Name[]): string | undefined {
  const name = foldName(queryName)
  const zone = longestZone(zones, name)
  if (zone === undefined) return undefined
  const address = addressOfReverseName(name)
  if (address !== undefined) return reverseNameOf(address) ?? name
  const [namespace, service] = labelsInZone(name, zone)
  return service === undefined ? name : `${namespace}/${service}`
}

/** Returns the eviction keys for a changed object: its `service` (`NAMESPACE/SERVICE`), and one key per address. */
export function evictionKeysOfChange({ service, addresses }: ChangedNames): readonly string[] {
  const keys = service === undefined ? [] : [service]
  for (const address of new Set(addresses)) {
    const name = reverseNameOf(address)
    if (name !== undefined) keys.push(name)
  }
  return keys
}

/**
 * Returns up to three labels of a name below its zone, from right to left. `name` must be in `zone`. For example,
 * `tea.shop.svc.ZONE` gives `['svc', 'shop', 'tea']`.
 */
export function labelsInZone(name: Name, zone: Name): string[] {
  const zoneLength = zone === '.' ? 0 : zone.length
  // A name with escapes may have dots inside labels, and needs the full parser. Others are scanned from the right.
  if (name.includes('\\')) {
    const allLabels = labelsOf(name.slice(0, name.length - zoneLength))
    return allLabels.reverse().slice(0, 3)
  }
  const labels: string[] = []
  // The index of the dot after the label to read next.
  let end = name.length - zoneLength - 1
  while (end > 0 && labels.length < 3) {
    const dot = name.lastIndexOf('.', end - 1)
    labels.push(name.slice(dot + 1, end))
    end = dot
  }
  return labels
}
