// Converts the response of an upstream DNS server to a `Reply`, the form in which plugins pass on and cache responses.
// Of the header, a `Reply` keeps the response code and the AA, TC, RA and AD flags.

import type { Reply } from '../message/reply.ts'
import type { Message } from './decode-message.ts'
import { aaFlag, adFlag, raFlag, rcodeMask, tcFlag } from './layout.ts'

/**
 * Converts an upstream's decoded message to a `Reply`. The caller must check that the message's ID and question match
 * the query. A caller that has left the records in wire format passes them as `encoded`, with `answer`, `authority` and
 * `additional` empty.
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
    // The header has the low 4 bits of the response code, and the EDNS OPT record has the rest (RFC 6891 §6.1.3).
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
