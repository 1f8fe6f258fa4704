// Parses the zones in a Corefile: the keys of server blocks and the zone arguments of plugins. A CIDR expands to its
// reverse zones: `10.0.0.0/8` gives `10.in-addr.arpa.`. Also builds the reverse name of a single address.

import { type Cidr, contains, ipOf, parseCidr } from '@kubewire/kube-model'
import { absoluteName, foldName, isValidName, type Name } from '../message/name.ts'
import type { BlockKey, Scheme } from './directive.ts'

/** Default ports by scheme (CoreDNS plugin/pkg/transport). */
const schemePorts: { readonly [scheme in Scheme]: number } = {
  dns: 53,
  tls: 853,
  https: 443,
  https3: 443,
  quic: 853,
  grpc: 443,
}

/** Parses a zone or CIDR into absolute zone names in lower case. Returns `undefined` if it is invalid. */
export function parseZones(text: string): readonly Name[] | undefined {
  const { host } = splitPort(stripScheme(text).rest)
  return zonesOfHost(host)
}

/**
 * Parses a server block key such as `tls://example.org:853`. A CIDR can yield several keys. `defaultPort` applies only
 * to plain DNS; the other schemes default to `schemePorts`.
 */
export function parseBlockKey(text: string, defaultPort: number): readonly BlockKey[] | { readonly error: string } {
  const { scheme, rest } = stripScheme(text)
  const { host, port } = splitPort(rest)
  if (port !== undefined && (port < 1 || port > 65535)) return { error: `invalid port '${port}' in '${text}'` }
  const zones = zonesOfHost(host)
  if (zones === undefined) return { error: `unable to normalize '${text}': not a valid domain name: ${text}` }
  const effectivePort = port ?? (scheme === 'dns' ? defaultPort : schemePorts[scheme])
  return zones.map((zone) => ({ scheme, zone, port: effectivePort }))
}

/** Returns the reverse-lookup name of an address: `10.96.0.1` gives `1.0.96.10.in-addr.arpa.`. */
export function reverseNameOf(address: string): Name | undefined {
  // The common case needs no CIDR arithmetic.
  if (plainIpv4.test(address)) return `${address.split('.').reverse().join('.')}.in-addr.arpa.`
  const cidr = parseCidr(`${address}/${address.includes(':') ? 128 : 32}`)
  return cidr && reverseZone(cidr, cidr.bits)
}

/** Matches an IPv4 address: four numbers from 0 to 255, without leading zeros. */
const plainIpv4 = /^(?:(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])(?:\.(?!$)|$)){4}$/

function stripScheme(text: string): { readonly scheme: Scheme; readonly rest: string } {
  const match = /^([a-z0-9]+):\/\/(.*)$/s.exec(text)
  if (match && Object.hasOwn(schemePorts, match[1] ?? '')) return { scheme: match[1] as Scheme, rest: match[2] ?? '' }
  return { scheme: 'dns', rest: text }
}

function splitPort(text: string): { readonly host: string; readonly port?: number } {
  // The port is the digits after the last colon. An IPv6 CIDR ends in `/bits`, so its last group is not mistaken for a
  // port.
  const match = /^(.*):([0-9]+)$/s.exec(text)
  if (!match) return { host: text }
  return { host: match[1] ?? '', port: Number(match[2]) }
}

/** Returns the zones for a domain name or CIDR without scheme and port, or `undefined` if it is invalid. */
function zonesOfHost(host: string): readonly Name[] | undefined {
  if (host.includes('/')) {
    // As in CoreDNS, reject an IPv6 CIDR that starts with `:` or `0`, such as `::/0`.
    if (host.startsWith(':') || (host.startsWith('0') && host.includes(':'))) return undefined
    const cidr = parseCidr(host)
    // Other text with a slash can still be a domain name, such as `0/25.2.0.192.in-addr.arpa` (RFC 2317).
    if (cidr !== undefined) return reverseZones(cidr)
  }
  if (host === '') return ['.']
  if (host.length > 255) return undefined
  return isValidName(host) || host === '.' ? [foldName(absoluteName(host))] : undefined
}

/**
 * Returns the reverse zones that cover a CIDR. Zones end at octet (IPv4) or nibble (IPv6) boundaries, so an IPv4 /23
 * gives two /24 zones.
 */
function reverseZones(cidr: Cidr): readonly Name[] {
  const bitsPerLabel = cidr.family === 4 ? 8 : 4
  const bits = Math.ceil(cidr.bits / bitsPerLabel) * bitsPerLabel
  const addressesPerZone = 1n << BigInt((cidr.family === 4 ? 32 : 128) - bits)
  const zones: Name[] = []
  for (
    let value = cidr.first;
    value <= cidr.last && contains(cidr, ipOf(cidr.family, value));
    value += addressesPerZone
  ) {
    zones.push(reverseZone({ ...cidr, first: value }, bits))
  }
  return zones
}

/** Returns the reverse name of the leading `bits` of the address `cidr.first`. They must make up whole labels. */
function reverseZone(cidr: Pick<Cidr, 'family' | 'first'>, bits: number): Name {
  if (cidr.family === 4) {
    const octets = [24n, 16n, 8n, 0n].map((shift) => String((cidr.first >> shift) & 255n)).slice(0, bits / 8)
    return `${[...octets.reverse(), 'in-addr', 'arpa'].join('.')}.`
  }
  const digits = [...cidr.first.toString(16).padStart(32, '0')].slice(0, bits / 4)
  return `${[...digits.reverse(), 'ip6', 'arpa'].join('.')}.`
}
