// Decodes a query, runs it through the plugin chain, encodes the reply and records the metrics. A repeated query
// usually bypasses this file: the fast path (answer-pre-encoded.ts) answers it from a cache of the bytes of earlier
// replies.

import { performance } from 'node:perf_hooks'
import { type Answer, type Listener, type Query, type Reply, rcode } from '@kubewire/dns-core'
import {
  type Arrival,
  borrowEncodedReply,
  decodeQuery,
  type ErrorBoundary,
  emptyReply,
  type HotAnswers,
} from '@kubewire/dns-core/internal'
import type { RequestCounter } from '../metrics/count-requests.ts'
import type { InFlightQueries } from './in-flight.ts'

/** The state needed to answer the queries of one listener. Each reload creates a new one. */
export interface QueryHandler {
  /** Passes a query to the plugin chain of the Corefile server block that matches it. */
  readonly listener: Listener
  /** The fast path's cache, which this file fills. */
  readonly preEncodedCache: HotAnswers
  /** Records the request and response metrics. */
  readonly requestCounter: RequestCounter
  /** Logs and counts unexpected exceptions. */
  readonly errorBoundary: ErrorBoundary
  /** Counts the unfinished queries, which shutdown waits for, and limits the memory of zone transfers. */
  readonly inFlight: InFlightQueries
}

/** The destination of the reply to one query. */
export interface ReplyTarget {
  /**
   * Sends one message of the reply. It may be called before `answerThroughPlugins` returns, or later. The buffer is
   * reused, so the target must copy any bytes that it keeps.
   */
  sendMessage(reply: Uint8Array): void
  /** Awaited between the messages of a zone transfer. Resolves to false if the client has disconnected. */
  whenWritable?(): Promise<boolean>
  /** Called once when the query is finished, whether or not a reply was sent. */
  done?(): void
}

/**
 * Answers one DNS message. If a plugin or the encoding of its reply throws, the client gets SERVFAIL. The caller may
 * reuse `bytes` as soon as the call returns.
 */
export function answerThroughPlugins(
  queryHandler: QueryHandler,
  bytes: Uint8Array,
  arrival: Arrival,
  target: ReplyTarget,
): void {
  const decoded = decodeQuery(bytes, arrival)
  if (decoded.kind !== 'query') {
    // The message is not a usable query. It either gets a prepared error response, such as FORMERR, or is ignored.
    if (decoded.kind === 'refuse') target.sendMessage(decoded.bytes)
    target.done?.()
    return
  }
  const request: PendingQuery = { queryHandler, query: decoded.query, target, startMs: performance.now() }
  queryHandler.inFlight.queryCount++
  let answer: Answer | Promise<Answer>
  try {
    // This file does not inspect the reply's records, so records from an upstream server need not be decoded.
    const acceptsEncoded = true
    const noObserver = undefined
    answer = queryHandler.listener.answer(request.query, noObserver, acceptsEncoded)
  } catch (cause) {
    replyWithServfail(request, cause)
    return
  }
  if (answer instanceof Promise) {
    answer.then(
      (value) => sendAndCountAnswer(request, value),
      (cause) => replyWithServfail(request, cause),
    )
  } else sendAndCountAnswer(request, answer)
}

interface PendingQuery {
  readonly queryHandler: QueryHandler
  readonly query: Query
  readonly target: ReplyTarget
  readonly startMs: number
}

const serverFailure = { ...emptyReply, rcode: rcode.SERVFAIL }

/**
 * Sends and counts the plugin chain's answer: one reply, a zone transfer (`stream`), or nothing for a dropped query.
 */
function sendAndCountAnswer(request: PendingQuery, answer: Answer): void {
  if (answer.kind === 'stream') {
    sendTransfer(request, answer).then(
      () => markQueryDone(request),
      (cause) => replyWithServfail(request, cause),
    )
    return
  }
  try {
    const sentBytes = answer.kind === 'reply' ? sendMessage(request, answer.reply) : 0
    // Offer the answer to the cache of pre-encoded responses.
    request.queryHandler.preEncodedCache.learn(request.query, answer)
    countAnswer(request, answer, sentBytes)
  } catch (cause) {
    replyWithServfail(request, cause)
    return
  }
  markQueryDone(request)
}

function replyWithServfail(request: PendingQuery, cause: unknown): void {
  request.queryHandler.errorBoundary.report(`query ${request.query.name}`, cause)
  try {
    sendMessage(request, serverFailure)
  } finally {
    markQueryDone(request)
  }
}

function markQueryDone({ queryHandler, target }: PendingQuery): void {
  queryHandler.inFlight.queryCount--
  target.done?.()
}

/** Encodes and sends one message, and returns its size in bytes. */
function sendMessage({ query, target }: PendingQuery, reply: Reply): number {
  const message = borrowEncodedReply(query, reply)
  target.sendMessage(message)
  return message.length
}

/**
 * Sends a zone transfer, encoding each message only when the client has room for it. Replies with SERVFAIL if the
 * memory budget for transfers is used up.
 */
async function sendTransfer(request: PendingQuery, answer: Answer & { readonly kind: 'stream' }): Promise<void> {
  const { inFlight } = request.queryHandler
  const { replies, facts: serverBlock } = answer
  // A transfer that fits into one message needs no memory reservation.
  const reservedRecords = replies.length === 1 ? 0 : replies.reduce((sum, reply) => sum + reply.answer.length, 0)
  const mayStart = reservedRecords === 0 || inFlight.tryReserveTransfer(reservedRecords)
  if (!mayStart) {
    const failureBytes = sendMessage(request, serverFailure)
    countAnswer(request, { kind: 'reply', reply: serverFailure, facts: serverBlock, plugin: '' }, failureBytes)
    return
  }
  try {
    let sentBytes = 0
    for (const reply of replies) {
      if (sentBytes > 0) {
        const isConnected = await request.target.whenWritable?.()
        if (isConnected === false) break
      }
      sentBytes += sendMessage(request, reply)
    }
    countAnswer(request, answer, sentBytes)
  } finally {
    inFlight.releaseTransfer(reservedRecords)
  }
}

function countAnswer(
  { queryHandler: { requestCounter }, query, startMs }: PendingQuery,
  answer: Answer,
  sentBytes: number,
): void {
  const seconds = (performance.now() - startMs) / 1000
  // COMPAT: `plugin` is empty if the server built the reply because no plugin wrote one. CoreDNS records such a reply
  // with size 0, because its metrics plugin runs before the reply is built. The exception is the REFUSED reply to a
  // query that matches no server block, which has the zone label `dropped` and is recorded with its real size.
  const isServerBuiltReply = answer.kind === 'reply' && answer.plugin === '' && answer.facts.zone !== 'dropped'
  const code = answer.kind === 'reply' ? answer.reply.rcode : 0
  const plugin = answer.kind === 'reply' ? answer.plugin : ''
  requestCounter.countFinished({
    query,
    serverBlock: answer.facts,
    rcode: code,
    plugin,
    replyBytes: isServerBuiltReply ? 0 : sentBytes,
    seconds,
  })
}
