// Matches client addresses against the arguments of `allow`, `deny` and `geo`, for the simulator.

import { type Cidr, cidrOf, contains, familyBits, parseCidr, parseIp } from '@kubewire/kube-model'

/** Parses a CIDR, or a single address as a /32 or /128. Returns `undefined` for other text. */
export function parseAddressRange(text: string): Cidr | undefined {
  const address = parseIp(text)
  return address === undefined ? parseCidr(text) : cidrOf(address, familyBits(address.family))
}

/**
 * Reports whether `address` matches `rangeText`, which is an address, a CIDR or `all`. Invalid text matches nothing.
 */
export function rangeContains(rangeText: string, address: string): boolean {
  if (rangeText === 'all') return true
  const range = parseAddressRange(rangeText)
  const ip = parseIp(address)
  return range !== undefined && ip !== undefined && contains(range, ip)
}
