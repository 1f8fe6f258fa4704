// Wraps `handle`, the query handler of a user-written DNS plugin, so that a faulty plugin affects only its own queries:
// - The handler's result is validated.
// - If the handler returns a promise, the query gets a deadline and reserves memory from the server's budget.
// - If the deadline passes or memory runs out, the query ends, and the call is "abandoned" until its promise settles.
//   Such calls still use memory, so the plugin is no longer called for domains that have too many of them.
//
// `Ports` is the server's interface for I/O, such as timers and metrics. `Eventually<T>` is a T or a promise of one.

import type { Context } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import { type Eventually, next, type Outcome, replyOutcome, whenResolved } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import type { Reply } from '../message/reply.ts'
import { AbandonedCalls } from './abandoned-calls.ts'
import { checkAndCopyOutcome, copyReply } from './check-outcome.ts'
import { PluginCall, shedQuery, waitingQueryBytes } from './plugin-call.ts'

type Handle = (query: Query, context: Context) => Eventually<Outcome>

/**
 * Returns the guarded version of `handle`. `onError` converts an exception into an outcome, or throws. `ignores` is the
 * plugin's own test for queries that it would pass on unchanged.
 */
export function guardHandle(
  handle: Handle,
  ports: Ports,
  onError: (cause: unknown) => Outcome,
  ignores?: (query: Query) => boolean,
): Handle {
  // All plugins share one memory budget, if there is a limit. `holder()` opens this plugin's account in it.
  const budgetHolder = ports.pendingQueries?.holder()
  const budgetBytes = ports.pendingQueries?.total ?? Number.POSITIVE_INFINITY
  const abandonedCalls = new AbandonedCalls(budgetBytes / waitingQueryBytes)
  return (query, context) => {
    // If this name or a parent domain has too many abandoned calls, skip the plugin and answer REFUSED. The plugin may
    // enforce access control, so the query goes to the next plugin only if this one declares that it ignores it.
    if (!abandonedCalls.allowsCallFor(query.name)) return ignores?.(query) ? next : shedQuery(ports)
    const call = new PluginCall(query.name, ports, budgetHolder, abandonedCalls)
    const check = (outcome: Outcome): Outcome => checkAndCopyOutcome(outcome, call.relayedRcodes)
    try {
      const outcome = handle(query, wrapContext(call, context))
      return outcome instanceof Promise ? call.waitFor(outcome).then(check).catch(onError) : check(outcome)
    } catch (cause) {
      return onError(cause)
    }
  }
}

/**
 * Wraps `context.next`, which queries the later plugins, and `context.lookup`, which queries the whole server. The
 * plugin receives copies of their replies, so that it cannot modify a reply that is shared with other queries.
 */
function wrapContext(call: PluginCall, context: Context): Context {
  const relay = (reply: Reply): Reply => {
    call.relayedRcodes.push(reply.rcode)
    return copyReply(reply)
  }
  const relayOutcome = (outcome: Outcome): Outcome => {
    if (outcome.kind === 'reply') return replyOutcome(relay(outcome.reply))
    return outcome.kind === 'stream' ? { kind: 'stream', replies: outcome.replies.map(relay) } : { ...outcome }
  }
  return {
    ...context,
    next: (query) => whenResolved(call.trackDelegation(context.next(query)), relayOutcome),
    lookup: (query) => whenResolved(call.trackDelegation(context.lookup(query)), (reply) => reply && relay(reply)),
  }
}
