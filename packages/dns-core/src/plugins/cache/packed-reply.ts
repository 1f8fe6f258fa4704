// The compact form in which the cache plugin stores a reply: wire format, in a string with one character per byte. It
// takes a fraction of the memory of record objects and, unlike a typed array, needs no allocation outside the heap.

import { type Query, queryOf } from '../../message/query.ts'
import type { Reply } from '../../message/reply.ts'
import { decodeMessage } from '../../wire/decode-message.ts'
import { upstreamReply } from '../../wire/upstream-reply.ts'
import { borrowEncodedReply } from '../../wire/writer.ts'

/** The number of bytes that are converted to characters in one call, and also the size of `scratch`. */
const chunkBytes = 4096
/** A reusable buffer for unpacking small replies. Reuse is safe, because the decoder copies what it keeps. */
const scratch = new Uint8Array(chunkBytes)

/** Packs a reply. If the upstream's message is passed as `received`, it is stored without re-encoding. */
export function packReply(query: Query, reply: Reply, received: Uint8Array | undefined): string {
  // The form `compressed` always compresses names, which is not worth the time for one or two records. The form
  // `original` compresses them only if CoreDNS would when sending this reply.
  const form = reply.answer.length + reply.additional.length > 2 ? 'compressed' : 'original'
  // Encode for TCP, so that the reply is not truncated to a UDP size. The result is borrowed from the encoder's own
  // buffer, and is copied into `packed` before the next reply can overwrite it.
  const bytes = received ?? borrowEncodedReply(queryOf(query.name, query.type, { transport: 'tcp' }), reply, form)
  let packed = ''
  // Convert in chunks, because the number of arguments of a call is limited.
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    packed += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + chunkBytes))
  }
  return packed
}

/**
 * Unpacks a reply, without the OPT record and RD bit, which belonged to the query that filled the cache. Returns
 * `undefined` if its records are malformed.
 */
export function unpackReply(packed: string): Reply | undefined {
  const bytes = packed.length <= scratch.length ? scratch.subarray(0, packed.length) : new Uint8Array(packed.length)
  for (let i = 0; i < packed.length; i++) bytes[i] = packed.charCodeAt(i)
  const message = decodeMessage(bytes)
  if (message === undefined) return undefined
  // Leaving out `message.edns` drops the OPT record. `upstreamReply` converts the rest, and does not copy the RD bit.
  const { id, flags, questions, answer, authority, additional } = message
  return upstreamReply({ id, flags, questions, answer, authority, additional })
}
