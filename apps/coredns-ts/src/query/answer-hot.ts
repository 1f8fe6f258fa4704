// The fast path of the UDP and TCP listeners. A repeated query is answered by copying a pre-encoded ("hot") response,
// without decoding the query or running the plugins. It is still counted in the metrics.

import { performance } from 'node:perf_hooks'
import { type Arrival, decodeQuery, type PeerAddress } from '@kubewire/dns-core'
import type { QueryTransport } from '../metrics/count-requests.ts'
import type { QueryHandler } from './answer-bytes.ts'

/** The value of `performance.now()` at the end of the previous lookup. */
let lastMs = 0

/**
 * Copies the pre-encoded response to a query into `out`. Returns its length, or 0 if there is none or it does not fit,
 * in which case the caller uses `answerBytes`.
 *
 * @param isFollowing - true if the previous query of the same batch was just answered here. Its end time then serves as
 * this query's start time, which saves a clock read.
 */
export function answerHot(
  answering: QueryHandler,
  bytes: Uint8Array,
  requestBytes: number,
  queryTransport: QueryTransport,
  out: Uint8Array,
  isFollowing: boolean,
  sender: { client(): PeerAddress },
): number {
  const startMs = isFollowing ? lastMs : performance.now()
  const { hot, count } = answering
  const replyBytes = hot.answer(bytes, requestBytes, queryTransport, out, sender)
  // Queries without a pre-encoded response are timed and counted by `answerBytes`.
  lastMs = performance.now()
  if (replyBytes > 0)
    // `hot.answered` and `hot.isDnssecOk` describe the query that `hot.answer` has just answered.
    count.hot(hot.answered, hot.isDnssecOk, queryTransport, requestBytes, replyBytes, lastMs - startMs)
  return replyBytes
}

/** Passes the query that `answerHot` has just answered to the `log` plugin. Only needed when `hot.logger` is set. */
export function logHot({ hot }: QueryHandler, bytes: Uint8Array, arrival: Arrival): void {
  const decoded = decodeQuery(bytes, arrival)
  if (decoded.kind === 'query') hot.logger?.(decoded.query)
}
