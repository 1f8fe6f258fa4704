// Matches a client address against lists of CIDRs, as nginx's `allow` and `deny` directives do. The controller
// (control/sessions/) uses this to decide whether an open session, such as a WebSocket, is still allowed.

import { type Cidr, type Ip, ipOf, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'

/**
 * The name of a list of CIDRs and addresses: the allowlist or the denylist of an Ingress rule, or the ConfigMap key
 * `block-cidrs` (`blocked`).
 */
export type AddressListName = 'allowed' | 'denied' | 'blocked'

/**
 * Evaluates an address as nginx's `allow` and `deny` would. Returns `unlisted` if it is not denied and there is no
 * allow list.
 */
export function evaluateAddressLists(
  { allowed, denied, blocked }: Readonly<Record<AddressListName, readonly string[]>>,
  address: string,
): 'allowed' | 'denied' | 'unlisted' {
  // Any allow list provides an IPv4 rule, because it is followed by `deny all`.
  const hasIpv4Rule = allowed.length > 0 || hasIpv4(blocked) || hasIpv4(denied)
  const ip = parseAsNginxMatches(address, hasIpv4Rule)
  if (rangesContain(blocked, ip) || rangesContain(denied, ip)) return 'denied'
  if (allowed.length === 0) return 'unlisted'
  return rangesContain(allowed, ip) ? 'allowed' : 'denied'
}

/** nginx matches an IPv4-mapped address (`::ffff:10.0.0.1`) as IPv4 if there is an IPv4 rule, else as IPv6. */
function parseAsNginxMatches(address: string, hasIpv4Rule: boolean): Ip | undefined {
  const ip = parseIp(unmapIpv4Address(address))
  const isIpv4Mapped = ip?.family === 4 && address.includes(':')
  return isIpv4Mapped && !hasIpv4Rule ? ipOf(6, ipv4MappedPrefix | ip.value) : ip
}

/** `::ffff:0:0` as a number. */
const ipv4MappedPrefix = 0xffff_0000_0000n

/** Converts an IPv4-mapped address (`::ffff:10.0.0.1`) to IPv4. Returns other addresses unchanged. */
export function unmapIpv4Address(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '')
}

const hasIpv4 = memoizeByIdentity((ranges: readonly string[]) => ranges.some((range) => !range.includes(':')))

/** Reports whether one of the ranges contains `ip`. */
function rangesContain(ranges: readonly string[], ip: Ip | undefined): boolean {
  if (ip === undefined || ranges.length === 0) return false
  const bySize = indexRanges(ranges)
  for (const [size, firstAddresses] of bySize) {
    // The first address of the range of this size that would contain `ip`.
    const first = ip.value - (ip.value % size)
    if (firstAddresses.has(`${ip.family} ${first}`)) return true
  }
  return false
}

/**
 * Indexes the ranges by their number of addresses. Each value is a set of `FAMILY FIRST_ADDRESS` keys, with the address
 * as a number. A list may have thousands of ranges but only a few sizes, so a lookup needs few steps.
 */
const indexRanges = memoizeByIdentity((ranges: readonly string[]): ReadonlyMap<bigint, ReadonlySet<string>> => {
  const bySize = new Map<bigint, Set<string>>()
  for (const { family, first, last } of parseRanges(ranges)) {
    const size = last - first + 1n
    bySize.set(size, (bySize.get(size) ?? new Set<string>()).add(`${family} ${first}`))
  }
  return bySize
})

/** Parses CIDRs and single addresses (as /32 or /128). Skips invalid entries. */
export const parseRanges: (ranges: readonly string[]) => readonly Cidr[] = memoizeByIdentity(
  (ranges: readonly string[]) =>
    ranges.map((range) => parseCidrSloppy(withPrefixLength(range))).filter((cidr) => cidr !== undefined),
)

function withPrefixLength(range: string): string {
  if (range.includes('/')) return range
  return range.includes(':') ? `${range}/128` : `${range}/32`
}
