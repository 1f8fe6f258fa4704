// Converts a decoded message to a `Reply` for forwarding and caching. The AA, TC, RA and AD flags are preserved.

import type { Reply } from '../message/reply.ts'
import type { Message } from './decode-message.ts'
import { aaFlag, adFlag, raFlag, rcodeMask, tcFlag } from './layout.ts'

/**
 * Converts an upstream's decoded message to a `Reply`. The caller must check its ID and question. If `encoded` is set,
 * it has the records in wire format, and the three sections are empty.
 */
export function upstreamReply({
  flags,
  answer,
  authority,
  additional,
  edns,
  encoded,
}: Message & Pick<Reply, 'encoded'>): Reply {
  const reply: { -readonly [K in keyof Reply]: Reply[K] } = {
    // The OPT record has the high bits of the response code (RFC 6891 §6.1.3).
    rcode: (flags & rcodeMask) | ((edns?.extendedRcode ?? 0) << 4),
    authoritative: (flags & aaFlag) !== 0,
    truncated: (flags & tcFlag) !== 0,
    recursionAvailable: (flags & raFlag) !== 0,
    authenticData: (flags & adFlag) !== 0,
    answer,
    authority,
    additional,
  }
  if (encoded !== undefined) reply.encoded = encoded
  if (edns !== undefined) {
    reply.ednsOptions = edns.options
    reply.saysDnssecOk = edns.dnssecOk
    reply.ednsSize = edns.udpSize
  }
  return reply
}
