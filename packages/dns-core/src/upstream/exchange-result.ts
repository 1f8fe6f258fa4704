// Converts the bytes of an upstream's response to an `ExchangeResult`, for the connection pool and the daemon's other
// transports.

import type { ExchangeResult } from '../chain/plugin.ts'
import { decodeMessage, type Message } from '../wire/decode-message.ts'
import { readUint16, skipName } from '../wire/reader.ts'
import { scanResponse } from '../wire/scan-response.ts'
import { upstreamReply } from '../wire/upstream-reply.ts'

/**
 * Decodes an upstream's response. A datagram that ends inside a record becomes an empty truncated reply, so that the
 * client retries over TCP (CoreDNS plugin/pkg/proxy).
 *
 * @beta
 */
export function readResponse(bytes: Uint8Array, isDatagram: boolean, acceptsEncoded = false): ExchangeResult {
  const message =
    (acceptsEncoded ? scanResponse(bytes) : undefined) ??
    decodeMessage(bytes) ??
    (isDatagram ? readTruncatedDatagram(bytes) : undefined)
  if (message === undefined) return exchangeFailure('malformed response')
  const reply = upstreamReply(message)
  const question = message.questions.length === 1 ? message.questions[0] : undefined
  return question === undefined ? { kind: 'reply', reply } : { kind: 'reply', reply, question, bytes }
}

/** Returns the result of a failed exchange. `wasCached` means that it failed on a reused connection. */
export function exchangeFailure(error: string, isTimeout = false, wasCached = false): ExchangeResult {
  return { kind: 'error', error, isTimeout, wasCached }
}

const truncatedFlag = 0x200

/** Returns the header and question of a datagram that ends inside a record, with TC set. Otherwise `undefined`. */
function readTruncatedDatagram(bytes: Uint8Array): Message | undefined {
  const questionEnd = skipName(bytes, 12) + 4
  let at = questionEnd
  while (at < bytes.length) {
    // A record's name is followed by 10 bytes, of which the last two are the length of its data.
    at = skipName(bytes, at) + 10
    at += readUint16(bytes, at - 2)
  }
  const head = at > bytes.length ? decodeMessage(bytes.subarray(0, questionEnd)) : undefined
  return head && { ...head, flags: head.flags | truncatedFlag }
}
