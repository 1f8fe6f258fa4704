// Sends one query to the upstreams of a `forward` directive, applying its policy, retries and failover.
// Queries that wait for an upstream share a memory budget, so that an unresponsive upstream cannot exhaust the
// process's memory.

import type { ExchangeResult, Ports } from '../../chain/ports.ts'
import { foldName } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'
import { shuffle } from '../shared/shuffle.ts'
import type { ForwardConfig } from './forward-config.ts'
import type { UpstreamHealth } from './upstream-health.ts'

/** The upstreams of one directive. */
export interface UpstreamGroup {
  readonly config: ForwardConfig
  /** The interface to I/O, used here for the clock, random numbers and metrics. */
  readonly ports: Ports
  readonly upstreams: readonly UpstreamHealth[]
  roundRobinCount: number
}

/**
 * The result of an attempt, and the upstream that it went to. `mismatch` is a response to a different question (RFC
 * 5452 §9.1). `outOfMemory` means that the memory budget had no room for the query at any upstream.
 */
export interface Attempt {
  readonly result: ExchangeResult | { readonly kind: 'mismatch' } | { readonly kind: 'outOfMemory' }
  readonly upstream: UpstreamHealth | undefined
}

/** The time after which no further attempt starts. An attempt that has started still gets its full `read_timeout`. */
export const queryDeadlineMs = 5000
/** The number of retries after a reused connection turns out to be closed. These do not count as attempts. */
const maxStaleRetries = 3

/** The estimated fixed memory of a query that waits for an upstream, including its socket. */
const pendingQueryBytes = 8192
/** The estimated extra memory for each EDNS option of that query. */
const optionBytes = 256

/** The result for a query that did not fit in the memory budget. */
export const outOfMemory: Attempt = { result: { kind: 'outOfMemory' }, upstream: undefined }

/** The result if no query was sent. The message is that of CoreDNS, which calls upstreams proxies. */
const noAttempt: Attempt = {
  result: { kind: 'error', error: 'no healthy proxies', isTimeout: false, wasCached: false },
  upstream: undefined,
}

/**
 * Tries the upstreams in turn until one replies, or the attempts or the time run out. It moves on to the next upstream
 * in four cases, each with its own count:
 * - The upstream is unhealthy (`downCount`).
 * - The memory budget has no room for the query at this upstream (`outOfMemoryCount`).
 * - The exchange fails (`failedAttempts`), unless all upstreams are unhealthy.
 * - The reply has one of the `failover` codes (`failovers`).
 *
 * @param acceptsEncoded - whether the reply's records may stay in wire format, in `Reply.encoded`
 * @param progress - its `upstream` is set to the upstream that is currently being queried
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a split would cost each query another promise
export async function queryUpstreams(
  group: UpstreamGroup,
  query: Query,
  acceptsEncoded: boolean,
  progress: { upstream: UpstreamHealth | undefined },
): Promise<Attempt> {
  const { config, ports } = group
  const upstreams = orderOf(group)
  const deadlineMs = ports.nowMs() + queryDeadlineMs
  const maxFailedAttempts = maxFailedAttemptsOf(group)
  let failedAttempts = 0
  let failovers = 0
  // These two are reset for each round, which is one pass over all upstreams.
  let downCount = 0
  let outOfMemoryCount = 0
  // The amount that the query takes from the memory budget while it waits.
  const reservedBytes = pendingQueryBytes + 2 * query.sizeBytes + optionBytes * (query.edns?.options.length ?? 0)
  let lastAttempt = noAttempt
  for (let i = 0; ports.nowMs() < deadlineMs && failedAttempts < maxFailedAttempts; i++) {
    const positionInRound = i % upstreams.length
    if (positionInRound === 0) {
      // Give up after a whole round in which no upstream could take the query, and at least one lacked memory.
      const noneTookQuery = outOfMemoryCount + downCount >= upstreams.length
      if (noneTookQuery && outOfMemoryCount > 0) return lastAttempt === noAttempt ? outOfMemory : lastAttempt
      downCount = 0
      outOfMemoryCount = 0
    }
    let upstream = upstreams[positionInRound]
    if (upstream === undefined) break
    if (upstream.isDown()) {
      // Skip an unhealthy upstream. If all are unhealthy, try a random one anyway, unless the directive has
      // `failfast_all_unhealthy_upstreams`.
      downCount++
      if (downCount < upstreams.length) continue
      ports.metrics.add('coredns_forward_healthcheck_broken_total', [])
      if (config.failsFast) break
      upstream = upstreams[Math.floor(ports.random() * upstreams.length)] ?? upstream
    }
    progress.upstream = upstream
    // `undefined` means that the memory budget had no room for the query at this upstream.
    let result: ExchangeResult | undefined
    // Repeat with the same upstream after a truncated reply under `prefer_udp` (now over TCP), or after a reused
    // connection turned out to be closed ("stale").
    let useTcp = config.forceTcp || (query.transport !== 'udp' && !config.preferUdp)
    let staleRetries = 0
    for (;;) {
      const startMs = ports.nowMs()
      result = await upstream.exchange(query, useTcp, acceptsEncoded, reservedBytes)
      if (result === undefined) break
      if (result.kind === 'reply') {
        upstream.observe(result.reply.rcode, ports.nowMs() - startMs)
        const retriesOverTcp = !useTcp && result.reply.truncated && config.preferUdp
        if (!retriesOverTcp) break
        useTcp = true
      } else {
        const isStaleConnection = result.wasCached
        if (!isStaleConnection || staleRetries >= maxStaleRetries) break
        staleRetries++
      }
    }
    if (result === undefined) {
      outOfMemoryCount++
      continue
    }
    lastAttempt = { result, upstream }
    if (result.kind === 'error') {
      // An error starts health checks, unless `max_fails 0` disables them.
      if (config.maxFails > 0) upstream.startProbing()
      // In an outage, further attempts would only keep the client from its next name server or search domain.
      if (downCount >= upstreams.length) break
      failedAttempts++
      continue
    }
    if (!isSameQuestion(query, result.question)) return { result: { kind: 'mismatch' }, upstream }
    if (!config.failoverRcodes.includes(result.reply.rcode)) break
    // A `failover` code moves on to the next upstream, until there have been as many such replies as upstreams.
    failovers++
    if (failovers >= upstreams.length) break
  }
  return lastAttempt
}

/** Returns the number of failed exchanges after which a query gives up. `max_connect_attempts 0` means no limit. */
function maxFailedAttemptsOf({ config, upstreams }: UpstreamGroup): number {
  if (config.maxConnectAttempts === 0) return Number.POSITIVE_INFINITY
  return config.maxConnectAttempts ?? 2 * upstreams.length
}

function isSameQuestion(query: Query, question: Pick<Query, 'name' | 'type' | 'class'> | undefined): boolean {
  if (question?.type !== query.type || question.class !== query.class) return false
  return question.name === query.name || foldName(question.name) === foldName(query.name)
}

/** Returns the upstreams in the order in which the directive's `policy` tries them. */
function orderOf(group: UpstreamGroup): readonly UpstreamHealth[] {
  const { upstreams, config, ports } = group
  if (upstreams.length < 2 || config.policy === 'sequential') return upstreams
  if (config.policy === 'round_robin') return moveToFront(upstreams, group.roundRobinCount++ % upstreams.length)
  // `random`: choose the first upstream uniformly, and shuffle the others.
  const [first, ...rest] = moveToFront(upstreams, Math.floor(ports.random() * upstreams.length))
  shuffle(rest, () => ports.random())
  return first === undefined ? [] : [first, ...rest]
}

/** The others keep their order, as in CoreDNS (plugin/forward/policy.go). */
function moveToFront(upstreams: readonly UpstreamHealth[], index: number): readonly UpstreamHealth[] {
  return [...upstreams.slice(index, index + 1), ...upstreams.slice(0, index), ...upstreams.slice(index + 1)]
}
