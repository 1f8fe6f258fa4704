// Sends one query to the upstreams of a `forward` directive, applying its policy, retries and failover.
// shared-exchanges.ts calls it.

import type { ExchangeResult, Ports } from '../../chain/plugin.ts'
import { foldName } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'
import type { ForwardConfig } from './forward-config.ts'
import type { UpstreamHealth } from './upstream-health.ts'

/** The upstreams of one directive. `turn` is the round-robin counter. */
export interface UpstreamGroup {
  readonly config: ForwardConfig
  readonly ports: Ports
  readonly upstreams: readonly UpstreamHealth[]
  turn: number
}

/**
 * The result of an attempt, and the upstream that it went to. `mismatch` is a response to a different question (RFC
 * 5452 §9.1). `full` means that the memory budget had no room for the query at any upstream.
 */
export interface Attempt {
  readonly result: ExchangeResult | { readonly kind: 'mismatch' } | { readonly kind: 'full' }
  readonly upstream: UpstreamHealth | undefined
}

/** The deadline for starting another attempt. An attempt that has started still gets its full `read_timeout`. */
export const queryDeadlineMs = 5000
/** The number of retries after a reused connection turns out to be closed. These do not count as attempts. */
const maxStaleConnections = 3

/** Estimated memory of a query that waits for an upstream, its socket included, and of each of its EDNS options. */
const pendingQueryBytes = 8192
const optionBytes = 256

/** The result for a query that did not fit in the memory budget. */
export const noRoom: Attempt = { result: { kind: 'full' }, upstream: undefined }

const noAttempt: Attempt = {
  result: { kind: 'error', error: 'no healthy proxies', isTimeout: false, wasCached: false },
  upstream: undefined,
}

/**
 * Tries the upstreams until one replies, or the attempts or the time run out. `progress.upstream` is set to the
 * upstream that is currently being queried.
 */
export async function queryUpstreams(
  group: UpstreamGroup,
  query: Query,
  acceptsEncoded: boolean,
  progress: { upstream: UpstreamHealth | undefined },
): Promise<Attempt> {
  const { config, ports } = group
  const upstreams = orderOf(group)
  const deadlineMs = ports.nowMs() + queryDeadlineMs
  const maxAttempts = config.maxConnectAttempts ?? 2 * upstreams.length
  let useTcp = config.forceTcp || (query.transport !== 'udp' && !config.preferUdp)
  let attempts = 0
  let failovers = 0
  // These two count the upstreams in the current round that were unhealthy, or had no memory for the query.
  let downCount = 0
  let noRoomCount = 0
  const bytes = pendingQueryBytes + 2 * query.sizeBytes + optionBytes * (query.edns?.options.length ?? 0)
  let lastAttempt = noAttempt
  for (let i = 0; ports.nowMs() < deadlineMs && (maxAttempts === 0 || attempts < maxAttempts); i++) {
    if (i % upstreams.length === 0) {
      // Give up after a whole round in which no upstream could take the query, and at least one lacked memory.
      if (noRoomCount > 0 && noRoomCount + downCount >= upstreams.length)
        return lastAttempt === noAttempt ? noRoom : lastAttempt
      downCount = 0
      noRoomCount = 0
    }
    let upstream = upstreams[i % upstreams.length]
    if (upstream === undefined) break
    if (upstream.isDown()) {
      // Skip an unhealthy upstream. If all are unhealthy, try a random one anyway, unless `failsFast` is set.
      if (++downCount < upstreams.length) continue
      ports.metrics.add('coredns_forward_healthcheck_broken_total', [])
      if (config.failsFast) break
      upstream = upstreams[Math.floor(ports.random() * upstreams.length)] ?? upstream
    }
    progress.upstream = upstream
    let result: ExchangeResult | undefined
    // Repeat with the same upstream after a truncated reply under `prefer_udp` (now over TCP), or after a reused
    // connection turned out to be closed (`wasCached`).
    for (let staleConnections = 0; ; ) {
      const startMs = ports.nowMs()
      result = await upstream.exchange(query, useTcp, acceptsEncoded, bytes)
      if (result?.kind === 'reply') {
        upstream.observe(result.reply.rcode, ports.nowMs() - startMs)
        if (!result.reply.truncated || !config.preferUdp || useTcp) break
        useTcp = true
      } else if (!result?.wasCached || ++staleConnections > maxStaleConnections) break
    }
    if (result === undefined) noRoomCount++
    else if (result.kind === 'error') {
      lastAttempt = { result, upstream }
      if (config.maxFails > 0) upstream.startProbing()
      attempts++
    } else if (!isSameQuestion(query, result.question)) return { result: { kind: 'mismatch' }, upstream }
    // A `failover` code moves on to the next upstream, until each has had its turn.
    else if (!config.failoverRcodes.includes(result.reply.rcode) || ++failovers >= upstreams.length)
      return { result, upstream }
    else lastAttempt = { result, upstream }
  }
  return lastAttempt
}

function isSameQuestion(query: Query, question: Pick<Query, 'name' | 'type' | 'class'> | undefined): boolean {
  if (question?.type !== query.type || question.class !== query.class) return false
  return question.name === query.name || foldName(question.name) === foldName(query.name)
}

/** Returns the upstreams in the order in which the directive's `policy` tries them. */
function orderOf(group: UpstreamGroup): readonly UpstreamHealth[] {
  const { upstreams, config, ports } = group
  if (upstreams.length < 2 || config.policy === 'sequential') return upstreams
  const start =
    config.policy === 'round_robin' ? group.turn++ % upstreams.length : Math.floor(ports.random() * upstreams.length)
  const rotated = [...upstreams.slice(start), ...upstreams.slice(0, start)]
  if (config.policy === 'round_robin') return rotated
  const [first, ...rest] = rotated
  return first === undefined ? [] : [first, ...rest.sort(() => ports.random() - 0.5)]
}
