// Computes how long an HTTP cache may keep a DNS-over-HTTPS response, for listen-https.ts (RFC 8484 §5.1; CoreDNS
// plugin/pkg/dnsutil/ttl.go).

import { rcode } from '@kubewire/dns-core'
import { decodeMessage } from '@kubewire/dns-core/internal'

const fallbackSeconds = 5

const limitSeconds = 3600

/**
 * Returns the value for `Cache-Control: max-age`: the smallest TTL in the response, capped at one hour. An error other
 * than NXDOMAIN, or a response without records, gets `fallbackSeconds`.
 */
export function maxAgeSeconds(reply: Uint8Array): number {
  const message = decodeMessage(reply)
  if (message === undefined) return fallbackSeconds
  // The response code is the low four bits of the header flags.
  const code = message.flags & 15
  if (code !== rcode.NOERROR && code !== rcode.NXDOMAIN) return fallbackSeconds
  const records = [...message.answer, ...message.authority, ...message.additional]
  return records.length === 0 ? fallbackSeconds : Math.min(limitSeconds, ...records.map(({ ttlSeconds }) => ttlSeconds))
}
