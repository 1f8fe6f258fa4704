// Parses IP addresses and CIDRs into a canonical form, for all packages. `parseIp` and `parseCidr` reject what the API
// server rejects in new objects: leading zeros in IPv4, a zone (`%eth0`) and IPv4-mapped IPv6 (`::ffff:1.2.3.4`). The
// `Sloppy` variants follow the more lenient parsers of the same names in Kubernetes' Go code.

import { Address4, Address6 } from 'ip-address'

/** An IP version: 4 or 6. */
export type IpFamily = 4 | 6

/** An IP address. `text` is its canonical form (dotted quad or RFC 5952), and `value` is the address as an integer. */
export interface Ip {
  readonly family: IpFamily
  readonly text: string
  readonly value: bigint
}

/**
 * An IP range in CIDR notation. For `10.1.2.3/8`, `text` is `10.0.0.0/8`, `bits` is 8 and `address` is 10.1.2.3.
 * `first` and `last` are the lowest and highest address of the range, as integers.
 */
export interface Cidr {
  readonly family: IpFamily
  readonly text: string
  readonly bits: number
  readonly address: Ip
  readonly first: bigint
  readonly last: bigint
}

/** Returns the length of an address in bits. */
export function familyBits(family: IpFamily): 32 | 128 {
  return family === 4 ? 32 : 128
}

/**
 * Parses an IP address. Returns `undefined` for anything that the API server rejects under the strict rules of
 * KEP-4858.
 */
export function parseIp(text: string): Ip | undefined {
  if (text.includes('/') || text.includes('%')) return undefined
  return text.includes(':') ? parseIp6(text) : parseIp4(text)
}

/**
 * Parses an IP address leniently, like Kubernetes' `ParseIPSloppy`: leading zeros are ignored, and an IPv4-mapped
 * address becomes IPv4.
 */
export function parseIpSloppy(text: string): Ip | undefined {
  // Try a plain IPv4 address first. It is the common case, and then needs none of the `includes` calls below.
  const ipv4 = parseIp4(text)
  if (ipv4 !== undefined || text.includes('/') || text.includes('%')) return ipv4
  if (!text.includes(':')) return parseIp4(text.replaceAll(/(^|\.)0+(?=[0-9])/g, '$1'))
  const strict = parseIp6(text)
  if (strict) return strict
  const address = tryAddress6(text)
  return address && mappedIp4(address)
}

/** Parses a CIDR, or returns `undefined` if it is invalid. Host bits may be set, and are cleared in `text`. */
export function parseCidr(text: string): Cidr | undefined {
  const slash = text.indexOf('/')
  const length = text.slice(slash + 1)
  if (slash < 0 || !/^(?:0|[1-9][0-9]{0,2})$/.test(length)) return undefined
  const address = parseIp(text.slice(0, slash))
  const bits = Number(length)
  if (!address || bits > familyBits(address.family)) return undefined
  return cidrOf(address, bits)
}

/**
 * Parses a CIDR leniently, like Kubernetes' `ParseCIDRSloppy`: for IPv4, leading zeros in the address and the length
 * are ignored.
 */
export function parseCidrSloppy(text: string): Cidr | undefined {
  const slash = text.indexOf('/')
  if (slash < 0 || text.includes(':')) return parseCidr(text)
  const address = parseIpSloppy(text.slice(0, slash))
  return address && parseCidr(`${address.text}/${text.slice(slash + 1).replace(/^0+(?=[0-9])/, '')}`)
}

/** Returns the CIDR with prefix length `bits` that contains `address`. */
export function cidrOf(address: Ip, bits: number): Cidr {
  const hostBits = BigInt(familyBits(address.family) - bits)
  const first = (address.value >> hostBits) << hostBits
  const last = first | ((1n << hostBits) - 1n)
  const network = first === address.value ? address : ipOf(address.family, first)
  return { family: address.family, text: `${network.text}/${bits}`, bits, address, first, last }
}

/** Builds an address from its integer value. */
export function ipOf(family: IpFamily, value: bigint): Ip {
  const text = family === 4 ? Address4.fromBigInt(value).correctForm() : Address6.fromBigInt(value).correctForm()
  return { family, text, value }
}

/** Reports whether a CIDR contains an address. It is false if their families differ. */
export function contains(cidr: Cidr, ip: Ip): boolean {
  return cidr.family === ip.family && ip.value >= cidr.first && ip.value <= cidr.last
}

/** Compares addresses for sorting: IPv4 first, then numerically. */
export function compareIp(a: Ip, b: Ip): number {
  if (a.family !== b.family) return a.family - b.family
  if (a.value === b.value) return 0
  return a.value < b.value ? -1 : 1
}

/** Returns 6 if the text contains a colon, and otherwise 4. It does not validate the address. */
export function familyOf(text: string): IpFamily {
  return text.includes(':') ? 6 : 4
}

/** Returns `address:port`, with brackets around an IPv6 address, like Go's `net.JoinHostPort`. */
export function joinHostPort(address: string, port: number | string): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`
}

const dotCode = 0x2e
const zeroCode = 0x30
const nineCode = 0x39

// Written by hand for speed, because the Service proxy parses up to a hundred thousand addresses at startup.
function parseIp4(text: string): Ip | undefined {
  let value = 0
  let octet = 0
  let digits = 0
  let dots = 0
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === dotCode) {
      dots += 1
      if (digits === 0 || octet > 255 || dots > 3) return undefined
      value = value * 256 + octet
      octet = 0
      digits = 0
      continue
    }
    if (code < zeroCode || code > nineCode) return undefined
    // Leading zeros are rejected, because some parsers treat them as octal.
    const hasLeadingZero = digits > 0 && octet === 0
    if (hasLeadingZero || digits === 3) return undefined
    octet = octet * 10 + code - zeroCode
    digits += 1
  }
  if (dots !== 3 || digits === 0 || octet > 255) return undefined
  return { family: 4, text, value: BigInt(value * 256 + octet) }
}

function parseIp6(text: string): Ip | undefined {
  const address = tryAddress6(text)
  if (address === undefined) return undefined
  const value = address.bigInt()
  // Reject IPv4-mapped addresses (::ffff:0:0/96). Programs disagree on whether they are IPv4 or IPv6, and the API
  // server has rejected them in new objects since Kubernetes 1.36.
  if (value >> 32n === 0xffffn) return undefined
  return { family: 6, text: address.correctForm(), value }
}

/** Calling `Address6.isValid` first would parse every address twice. */
function tryAddress6(text: string): Address6 | undefined {
  try {
    return new Address6(text)
  } catch {
    return undefined
  }
}

/** Returns the IPv4 address in an IPv4-mapped address such as `::ffff:1.2.3.4`, or `undefined` for any other. */
function mappedIp4(address: Address6): Ip | undefined {
  const value = address.bigInt()
  return value >> 32n === 0xffffn ? ipOf(4, value & 0xffffffffn) : undefined
}
