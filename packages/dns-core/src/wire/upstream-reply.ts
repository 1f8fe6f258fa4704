// Converts a decoded message to a `Reply` for forwarding and caching. Its flags, records and OPT record are preserved.

import type { Reply } from '../message/reply.ts'
import type { Message } from './decode-message.ts'

/** Converts an upstream's decoded message to a `Reply`. The caller must check its ID and question. */
export function upstreamReply({
  flags,
  answer,
  authority,
  additional,
  edns,
  encoded,
}: Message & Pick<Reply, 'encoded'>): Reply {
  const reply: { -readonly [K in keyof Reply]: Reply[K] } = {
    rcode: (flags & 15) | ((edns?.extendedRcode ?? 0) << 4),
    authoritative: (flags & 0x400) !== 0,
    truncated: (flags & 0x200) !== 0,
    recursionAvailable: (flags & 0x80) !== 0,
    authenticData: (flags & 0x20) !== 0,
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
