// Parses IP addresses as Go's net.ParseIP does. CoreDNS uses that function to decide whether a string becomes an A
// record, an AAAA record or a host name.

import { parseIp, parseIpSloppy } from '@kubewire/kube-model'

/** The record type for an address, or `name` for a string that is not an IP address. */
export type RecordFamily = 'A' | 'AAAA' | 'name'

/** Classifies a string. An IPv4-mapped address counts as IPv4 (Go's net.IP.To4). */
export function recordFamily(text: string): RecordFamily {
  const ip = parseGoIp(text)
  if (ip === undefined) return 'name'
  return ip.includes(':') ? 'AAAA' : 'A'
}

/**
 * Returns the canonical form of an address, or `undefined` if it is invalid. IPv4 must have no leading zeros, IPv6 may
 * use any notation, and an IPv4-mapped address becomes IPv4.
 */
export function parseGoIp(text: string): string | undefined {
  if (text.includes(':')) return /^[0-9a-fA-F:.]+$/.test(text) ? parseIpSloppy(text)?.text : undefined
  return /^[0-9.]+$/.test(text) ? parseIp(text)?.text : undefined
}
