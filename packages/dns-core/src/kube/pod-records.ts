// Resolves Pod names such as `10-244-1-5.shop.pod.cluster.local.` for lookup.ts, according to the `pods` mode of the
// kubernetes plugin.

import type { Name } from '../message/name.ts'
import { joinName } from '../message/name.ts'
import { type EntryLookup, missing } from './entries.ts'
import { recordFamily } from './go-ip.ts'
import type { ZoneIndex } from './zone-index.ts'
import type { ZoneOptions } from './zone-options.ts'

/**
 * Returns the address of `POD.NAMESPACE.pod.ZONE` as an entry for building A, AAAA and SRV records, or `missing`
 * for NXDOMAIN. The caller must have checked that the plugin is configured to serve the namespace.
 */
export function podEntries(
  index: ZoneIndex,
  options: ZoneOptions,
  request: { readonly namespace: string; readonly pod: string },
  queryZone: Name,
): EntryLookup {
  const address = podAddress(request.pod)
  const target = joinName(`${request.pod}.${request.namespace}.pod`, queryZone)
  const family = recordFamily(address)
  // COMPAT: as in CoreDNS, the SRV record of a Pod name has port 0, and the name itself as its target.
  const found: EntryLookup = { kind: 'entries', entries: [{ host: address, family, port: 0, target }] }
  switch (options.podMode) {
    case 'disabled':
      return missing
    case 'insecure':
      // Any IP address resolves, whether or not a Pod has it. The family `name` means "not a valid IP address".
      return family === 'name' ? missing : found
    case 'verified':
      for (const pod of index.podsByAddress(address)) if (pod.namespace === request.namespace) return found
      return missing
  }
}

/**
 * Converts the first DNS label of a Pod name, such as `10-244-1-5`, to an address. It is IPv4 if it has exactly three
 * dashes, none of them adjacent, and IPv6 otherwise.
 */
export function podAddress(label: string): string {
  const isIpv4 = (label.match(/-/g) ?? []).length === 3 && !label.includes('--')
  return label.replaceAll('-', isIpv4 ? '.' : ':')
}
