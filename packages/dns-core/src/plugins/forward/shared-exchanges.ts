// Merges identical concurrent queries of the `forward` plugin into one upstream exchange. A query can join an exchange
// only during its first 100 ms. If there is no reply by then, one more exchange is started for the queries that joined,
// so that they need not wait for the timeout of a lost packet.

import type { Query } from '../../message/query.ts'
import { opcode, rrType } from '../../message/record-types.ts'
import { type Attempt, outOfMemory, queryUpstreams, type UpstreamGroup } from './query-upstreams.ts'
import type { UpstreamHealth } from './upstream-health.ts'

/**
 * How long an exchange can be joined. It is above the usual round trip to an upstream, and below the time after which
 * resolvers retry.
 */
const joinWindowMs = 100
/** The estimated memory of a query that has joined an exchange. */
const joinedQueryBytes = 3072

/**
 * One call of `queryUpstreams`, which may try several upstreams. Its result is an `Attempt`: the reply or error, and
 * the upstream that it came from.
 */
interface Exchange {
  readonly startMs: number
  /** The upstream that is currently being queried. `queryUpstreams` sets it. */
  upstream: UpstreamHealth | undefined
  // The next two fields are cleared when the exchange ends, so that their replies can be freed early. Deleting the
  // exchange from its Map is not enough: V8 may keep an old copy of the Map's table until a full garbage collection.
  /** The result for the first query. */
  firstResult: Promise<Attempt> | undefined
  /** The result for the queries that joined: `firstResult`, or the reply of the extra exchange if that comes first. */
  joinedResult: Promise<Attempt> | undefined
}

/** The exchanges of one forward directive. */
export class SharedExchanges {
  private readonly group: UpstreamGroup
  private readonly latestExchanges = new Map<string, Exchange>()

  constructor(group: UpstreamGroup) {
    this.group = group
  }

  /**
   * Joins a recent exchange for an identical query, or starts a new one.
   *
   * @param acceptsEncoded - whether the reply's records may stay in wire format
   */
  send(query: Query, acceptsEncoded: boolean): Promise<Attempt> {
    const { group, latestExchanges } = this
    const key = mergeKey(query)
    const startMs = group.ports.nowMs()
    const running = key === undefined ? undefined : latestExchanges.get(key)
    const joinedResult = running && this.join(running, startMs, query, acceptsEncoded)
    if (joinedResult !== undefined) return joinedResult
    const exchange: Exchange = { startMs, upstream: undefined, firstResult: undefined, joinedResult: undefined }
    const result = queryUpstreams(group, query, acceptsEncoded, exchange)
    if (key === undefined) return result
    exchange.firstResult = result
    latestExchanges.set(key, exchange)
    const end = (): void => {
      exchange.firstResult = undefined
      exchange.joinedResult = undefined
      if (latestExchanges.get(key) === exchange) latestExchanges.delete(key)
    }
    result.then(end, end)
    return result
  }

  /** Returns the shared result, or `undefined` if the exchange can no longer be joined or the memory budget is full. */
  private join(exchange: Exchange, nowMs: number, query: Query, acceptsEncoded: boolean): Promise<Attempt> | undefined {
    const { group } = this
    const { firstResult, upstream } = exchange
    const windowLeftMs = exchange.startMs + joinWindowMs - nowMs
    if (windowLeftMs <= 0 || firstResult === undefined || upstream === undefined) return undefined
    // `upstream.memory` is set if the server limits the memory of waiting queries. A joined query then reserves its
    // share. If that reservation is later evicted to make room for other queries, the query ends with `outOfMemory`.
    const reservation = upstream.memory?.claim(joinedQueryBytes)
    if (upstream.memory !== undefined && reservation === undefined) return undefined
    group.ports.metrics.add('kubewire_forward_merged_total', [])
    exchange.joinedResult ??= this.withRetry(firstResult, windowLeftMs, query, acceptsEncoded)
    const { joinedResult } = exchange
    if (reservation === undefined) return joinedResult
    return new Promise<Attempt>((resolve, reject) => {
      reservation.onEvicted = () => resolve(outOfMemory)
      joinedResult.finally(reservation.release).then(resolve, reject)
    })
  }

  /**
   * Waits for `result`, and sends the query again if it is still pending after `delayMs`. Resolves to `result` or to
   * the reply to the second query, whichever comes first. A timeout or network error of the second query is ignored.
   */
  private withRetry(
    result: Promise<Attempt>,
    delayMs: number,
    query: Query,
    acceptsEncoded: boolean,
  ): Promise<Attempt> {
    const { group } = this
    return new Promise((resolve, reject) => {
      const cancelRetry = group.ports.schedule(delayMs, () => {
        // The last argument receives the upstream in use. It is not needed, because no query joins this exchange.
        queryUpstreams(group, query, acceptsEncoded, { upstream: undefined }).then((retry) => {
          if (retry.result.kind === 'reply') resolve(retry)
        }, reject)
      })
      result.finally(cancelRetry).then(resolve, reject)
    })
  }
}

/**
 * Returns a key that is equal for queries that an upstream cannot distinguish. Merging them also defeats birthday
 * attacks (RFC 5452 §5). Returns `undefined` for the queries that are never merged:
 * - those with EDNS options, which are specific to a client;
 * - HINFO, because the probe of the `loop` plugin must be forwarded each time it comes back;
 * - IXFR, and opcodes other than QUERY.
 */
function mergeKey(query: Query): string | undefined {
  const { edns, type } = query
  if (query.opcode !== opcode.QUERY || type === rrType.HINFO || type === rrType.IXFR) return undefined
  if (edns !== undefined && edns.options.length > 0) return undefined
  const flags =
    (query.recursionDesired ? 1 : 0) |
    (query.checkingDisabled ? 2 : 0) |
    (query.authenticData ? 4 : 0) |
    (query.transport === 'udp' ? 8 : 0) |
    (edns === undefined ? 0 : 16) |
    (edns?.dnssecOk ? 32 : 0)
  // One character for each number keeps the key short.
  return String.fromCharCode(type, query.class, flags, edns?.udpSize ?? 0) + query.name
}
