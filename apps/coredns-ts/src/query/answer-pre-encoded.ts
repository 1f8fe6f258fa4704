// The fast path of the UDP and TCP listeners. Each listener caches the wire bytes of its responses to repeated queries
// ("pre-encoded responses"). Such a query is answered by copying those bytes, without decoding the query or running the
// plugins. It is still counted in the metrics.

import { performance } from 'node:perf_hooks'
import type { PeerAddress } from '@kubewire/dns-core'
import { type Arrival, decodeQuery } from '@kubewire/dns-core/internal'
import type { QueryTransport } from '../metrics/count-requests.ts'
import type { QueryHandler } from './answer-bytes.ts'

/** The value of `performance.now()` at the end of the previous lookup. */
let previousEndMs = 0

/**
 * Copies the pre-encoded response to a query into `out`. Returns its length, or 0 if there is none or it does not fit,
 * in which case the caller runs the plugins through `answerThroughPlugins`.
 *
 * @param bytes - a buffer whose first `requestBytes` bytes are the query
 * @param reusesPreviousEndTime - true if the previous query from the same socket read was just answered here. Its end
 * time then serves as this query's start time, which saves a clock read.
 * @param sender - provides the client's address, for responses that are valid only for some clients (`autopath`)
 */
export function answerPreEncoded(
  queryHandler: QueryHandler,
  bytes: Uint8Array,
  requestBytes: number,
  queryTransport: QueryTransport,
  out: Uint8Array,
  reusesPreviousEndTime: boolean,
  sender: { client(): PeerAddress },
): number {
  const startMs = reusesPreviousEndTime ? previousEndMs : performance.now()
  const { preEncodedCache, requestCounter } = queryHandler
  const replyBytes = preEncodedCache.answer(bytes, requestBytes, queryTransport, out, sender)
  previousEndMs = performance.now()
  // Queries without a pre-encoded response are timed and counted by `answerThroughPlugins`.
  if (replyBytes === 0) return 0
  // `preEncodedCache.answer` has just set these two fields to the query's metric labels and its DNSSEC OK (DO) bit.
  const { answered: labels, isDnssecOk } = preEncodedCache
  requestCounter.countInGroup(labels, isDnssecOk, queryTransport, requestBytes, replyBytes, previousEndMs - startMs)
  return replyBytes
}

/**
 * Passes the query that `answerPreEncoded` has just answered to the `log` plugin. That call sets
 * `preEncodedCache.logger` if the plugin applies to the response. Otherwise there is nothing to log, and callers can
 * skip this function.
 */
export function logPreEncoded({ preEncodedCache }: QueryHandler, bytes: Uint8Array, arrival: Arrival): void {
  const decoded = decodeQuery(bytes, arrival)
  if (decoded.kind === 'query') preEncodedCache.logger?.(decoded.query)
}
