// Reverse lookups for the kubernetes and k8s_external plugins: converts a reverse name to an address, and finds the
// Service or endpoints that have that address.

import type { Name } from '../message/name.ts'
import { joinName, labelsOf } from '../message/name.ts'
import { endpointName } from './endpoint-name.ts'
import { parseGoIp } from './go-ip.ts'
import type { ZoneIndex } from './zone-index.ts'
import { isExposed, primaryZone, type ZoneOptions } from './zone-options.ts'

/**
 * Returns the canonical address of a lower-case name under in-addr.arpa or ip6.arpa: `10.0.96.10.in-addr.arpa.` gives
 * `10.96.0.10`. Returns `undefined` if the name is not a complete, valid address.
 */
export function addressOfReverseName(name: Name): string | undefined {
  if (name.endsWith('.in-addr.arpa.')) {
    const labels = labelsOf(name.slice(0, -'.in-addr.arpa.'.length))
    return parseGoIp(labels.reverse().join('.'))
  }
  if (name.endsWith('.ip6.arpa.')) {
    // Each label is one of the address's 32 hexadecimal digits, in reverse order (RFC 3596 §2.5).
    const digits = labelsOf(name.slice(0, -'.ip6.arpa.'.length)).reverse()
    if (digits.length !== 32 || !digits.every((digit) => digit.length === 1)) return undefined
    const text = digits.join('')
    return parseGoIp(text.match(/.{4}/g)?.join(':') ?? '')
  }
  return undefined
}

/**
 * Returns the PTR targets of an address: the name of the first Service with that cluster IP, or else the distinct names
 * of the ready endpoints with that address. `index` has the cluster's objects, and `options` the plugin's settings,
 * which may exclude namespaces.
 */
export function reverseTargets(index: ZoneIndex, options: ZoneOptions, address: string): readonly Name[] {
  // Targets are named in the plugin's first forward zone, such as `cluster.local.`. Without one, there are no targets.
  const zone = primaryZone(options)
  if (zone === undefined) return []
  // COMPAT: as in CoreDNS, results are filtered by namespace only if the Corefile sets `namespaces`. Its other filter,
  // `namespace_labels`, has no effect on its own here.
  const isAllowed = (namespace: string): boolean =>
    options.namespaces.size === 0 || isExposed(index, options, namespace)
  for (const service of index.servicesByAddress(address)) {
    if (isAllowed(service.namespace)) return [joinName(`${service.name}.${service.namespace}.svc`, zone)]
  }
  const targets = new Set<Name>()
  for (const slice of index.slicesByAddress(address)) {
    // An EndpointSlice that belongs to no Service would produce a name with an empty label.
    if (slice.service === '' || !isAllowed(slice.namespace)) continue
    for (const endpoint of slice.addresses) {
      if (endpoint.address !== address) continue
      const label = endpointName(endpoint, options.usesPodNames)
      targets.add(joinName(`${label}.${slice.service}.${slice.namespace}.svc`, zone))
    }
  }
  return [...targets]
}
