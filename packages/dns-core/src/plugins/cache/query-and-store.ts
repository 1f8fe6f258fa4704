// Queries the plugins after `cache` and stores their reply.

import type { Context } from '../../chain/plugin.ts'
import type { Name } from '../../message/name.ts'
import { type Eventually, failed, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { targetOf } from '../../message/record.ts'
import { rcode } from '../../message/record-types.ts'
import { emptyReply, type Reply } from '../../message/reply.ts'
import type { CacheConfig } from './cache-config.ts'
import {
  type ClassifiedReply,
  classifyReply,
  createItem,
  isDefinitiveAnswer,
  isPositiveAnswer,
  isStorable,
  lifetimeSeconds,
  withoutOpt,
  withUniformTtl,
} from './cache-item.ts'
import { type CacheState, reportSize } from './cache-state.ts'
import { packReply } from './packed-reply.ts'

/**
 * The reason for querying the later plugins:
 * - `bypass`: the reply will not be stored.
 * - `miss`: the cache has no entry.
 * - `verify`: a stale entry is verified before it is served.
 * - `prefetch`, `stale`: an entry is refreshed in the background.
 */
type QueryReason = 'bypass' | 'miss' | 'verify' | 'prefetch' | 'stale'

/** Queries the later plugins, stores the reply if allowed, and returns it with the cache's TTL. */
export function queryAndStore(
  state: CacheState,
  query: Query,
  key: string,
  context: Context,
  reason: QueryReason,
): Eventually<Outcome> {
  const changeCountAtQuery = state.store.changes.count
  // COMPAT: the query is sent with AD set, so that the stored entry records whether the data is authenticated (CoreDNS
  // authenticatedRefreshState).
  return whenReady(context.next({ ...query, authenticData: true }), (outcome) => {
    const { config } = state
    switch (outcome.kind) {
      case 'reply': {
        const { reply } = outcome
        const { reply: clientReply, seconds, replyClass } = withCacheTtl(state, query, reply)
        if (seconds > 0 && shouldStore(config, reason, query, reply) && isStorable(query, replyClass, reply)) {
          storeReply(state, key, query, { reply, replyClass, seconds }, reason, context, changeCountAtQuery)
        }
        return replied(clientReply)
      }
      // A `fail` outcome is an rcode without a reply.
      case 'fail': {
        if (outcome.error === undefined || outcome.rcode !== rcode.SERVFAIL) return withoutRdOverride(outcome)
        // After a miss, a SERVFAIL with an error, such as an upstream's timeout, is cached for the `servfail` duration.
        if (config.failSeconds > 0 && reason === 'miss') {
          const reply: Reply = { ...emptyReply, rcode: rcode.SERVFAIL }
          const failure: ClassifiedReply = { reply, replyClass: 'failure', seconds: config.failSeconds }
          storeReply(state, key, query, failure, reason, context, changeCountAtQuery)
        }
        return failed(outcome.rcode, outcome.error)
      }
      // The messages of a zone transfer get the cache's TTL, but are not stored.
      case 'stream':
        return { kind: 'stream', replies: outcome.replies.map((reply) => withCacheTtl(state, query, reply).reply) }
      default:
        return outcome
    }
  })
}

/**
 * Removes the RD flag that a later `header` plugin may have set on a failure, so that the error response copies RD from
 * the query as the cache received it.
 */
function withoutRdOverride(failure: Extract<Outcome, { kind: 'fail' }>): Outcome {
  if (failure.recursionDesired === undefined) return failure
  const { recursionDesired: _rd, ...rest } = failure
  return rest
}

/**
 * Reports whether a new reply may be stored. When a stale entry is refreshed, a failure is not stored. With
 * `prefer_positive` it is, because the stale success is still served in preference to it.
 */
function shouldStore({ prefersPositive }: CacheConfig, reason: QueryReason, query: Query, reply: Reply): boolean {
  if (reason === 'bypass') return false
  if (reason === 'miss' || reason === 'prefetch' || prefersPositive) return true
  return isDefinitiveAnswer(query, reply)
}

/**
 * Stores a reply, unless cluster data that it depends on changed while it was in flight.
 *
 * @param changeCountAtQuery - the value of `store.changes.count` when the later plugins were queried
 */
function storeReply(
  state: CacheState,
  key: string,
  query: Query,
  classified: ClassifiedReply,
  reason: QueryReason,
  context: Context,
  changeCountAtQuery: number,
): void {
  const { config, store, ports } = state
  const { reply, replyClass } = classified
  if (!store.accepts(replyClass, query.name)) return
  context.answeredBy.isCacheable = true
  const { received, aliases = [] } = context.answeredBy
  const evictionKeys = evictionKeysOf(state, query, reply, aliases)
  if (evictionKeys.some((evictionKey) => store.changes.hasChanged(evictionKey, changeCountAtQuery))) return
  // If no plugin has changed the upstream's reply, its original bytes can be stored without encoding it again.
  const packed = packReply(query, reply, received?.reply === reply ? received.bytes : undefined)
  const item = createItem(key, packed, classified, ports.nowMs())
  state.storedBy = context.server
  store.set(item, evictionKeys, replacesDenial(config, reason, query, reply))
  reportSize(state, 'success')
  reportSize(state, 'denial')
}

/** Returns the eviction keys of a reply. `aliases` are the names that later plugins looked up to build it. */
function evictionKeysOf(state: CacheState, query: Query, reply: Reply, aliases: readonly Name[]): string[] {
  const names = [query.name, ...aliases, ...(reply.encoded?.aliases ?? reply.answer.map(targetOf))]
  const watchingPlugins = state.watchingPlugins.filter((watchingPlugin) => watchingPlugin.mayAffect(query, aliases))
  return [...state.store.evictionKeysOfNames(names), ...watchingPlugins.map(({ evictionKey }) => evictionKey)]
}

/**
 * Reports whether storing a success removes the denial (such as NXDOMAIN) that is stored for the same question. The two
 * are kept in separate caches, and the denial is normally served first. By default, only a background refresh removes
 * it. With `prefer_positive`, any reply that contains the queried type does.
 */
function replacesDenial(config: CacheConfig, reason: QueryReason, query: Query, reply: Reply): boolean {
  if (config.prefersPositive) return isPositiveAnswer(query, reply)
  // A verification with a timeout may finish after the client has been answered, so it counts as background too.
  if (reason === 'verify') return (config.stale?.verifyTimeoutMs ?? 0) > 0
  return reason !== 'miss'
}

/**
 * Prepares a fresh reply for the client: removes its OPT record, and gives every record the TTL that it is cached with.
 */
function withCacheTtl(state: CacheState, query: Query, reply: Reply): ClassifiedReply {
  const replyClass = classifyReply(query, reply)
  const seconds = lifetimeSeconds(state.config, replyClass, reply)
  return { reply: withUniformTtl(query, withoutOpt(reply), Math.floor(seconds)), seconds, replyClass }
}
