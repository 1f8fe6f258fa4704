// Builds the `ExchangeResult` of one query to an upstream DNS server: either the decoded reply or an error.

import type { ExchangeResult } from '../chain/ports.ts'
import { opcode } from '../message/record-types.ts'
import { decodeMessage, type Message } from '../wire/decode-message.ts'
import {
  flagsOffset,
  headerBytes,
  opcodeShift,
  qrFlag,
  recordFieldsBytes,
  tcFlag,
  typeAndClassBytes,
} from '../wire/layout.ts'
import { readUint16, skipName } from '../wire/reader.ts'
import { scanResponse } from '../wire/scan-response.ts'
import { upstreamReply } from '../wire/upstream-reply.ts'

type ExchangeFailure = Extract<ExchangeResult, { kind: 'error' }>

/** A failed exchange in which the upstream sent a DNS header all the same. */
interface FailureAfterHeader extends ExchangeFailure {
  readonly sawHeader: true
}

/**
 * Decodes an upstream's response. A datagram that ends inside a record becomes an empty truncated reply, so that the
 * client retries over TCP (CoreDNS plugin/pkg/proxy). With `acceptsEncoded`, the records may stay in wire format, in
 * `Reply.encoded`.
 *
 * @beta
 */
export function readResponse(bytes: Uint8Array, isDatagram: boolean, acceptsEncoded = false): ExchangeResult {
  // `scanResponse` validates an A or AAAA response without decoding its records. If it declines, decode them all.
  let message: Message | undefined = acceptsEncoded ? scanResponse(bytes) : undefined
  message ??= decodeMessage(bytes)
  if (isDatagram) message ??= readTruncatedDatagram(bytes)
  if (message === undefined) {
    const failure = exchangeFailure('malformed response')
    return hasHeader(bytes) ? afterHeader(failure) : failure
  }
  const reply = upstreamReply(message)
  // The question and the original bytes are returned only for a response with exactly one question.
  const isResponse = (message.flags & qrFlag) !== 0
  const question = isResponse && message.questions.length === 1 ? message.questions[0] : undefined
  return question === undefined ? { kind: 'reply', reply } : { kind: 'reply', reply, question, bytes }
}

/** Returns the result of a failed exchange. `wasCached` means that it failed on a reused connection. */
export function exchangeFailure(error: string, isTimeout = false, wasCached = false): ExchangeFailure {
  return { kind: 'error', error, isTimeout, wasCached }
}

/** Reports whether a message starts with the header of a response or of a query (CoreDNS plugin/pkg/proxy/health.go). */
export function hasHeader(bytes: Uint8Array): boolean {
  if (bytes.length < headerBytes) return false
  const flags = readUint16(bytes, flagsOffset)
  return (flags & qrFlag) !== 0 || flags >> opcodeShift === opcode.QUERY
}

export function afterHeader(failure: ExchangeFailure): FailureAfterHeader {
  return { ...failure, sawHeader: true }
}

export function sawHeader(result: ExchangeResult): result is FailureAfterHeader {
  return 'sawHeader' in result
}

/** Returns the header and question of a datagram that ends inside a record, with TC set. Otherwise `undefined`. */
function readTruncatedDatagram(bytes: Uint8Array): Message | undefined {
  const questionEnd = skipName(bytes, headerBytes) + typeAndClassBytes
  // Skip record after record. If the last one is cut off, `at` ends up beyond the end of the datagram.
  let at = questionEnd
  while (at < bytes.length) {
    at = skipName(bytes, at) + recordFieldsBytes
    // The name is followed by the type, class, TTL and data length. The data length is the last 2 bytes of these.
    at += readUint16(bytes, at - 2)
  }
  const headerAndQuestion = at > bytes.length ? decodeMessage(bytes.subarray(0, questionEnd)) : undefined
  return headerAndQuestion && { ...headerAndQuestion, flags: headerAndQuestion.flags | tcFlag }
}
