// Wraps `handle`, the query handler of a user-written DNS plugin, so that a faulty plugin affects only its own queries:
// - The handler's result is validated.
// - If the handler returns a promise, the query gets a deadline and reserves memory from the server's budget.
// - If the deadline passes or memory runs out, the query ends, and the call is "abandoned" until its promise settles.
//   Such calls still use memory, so the plugin is no longer called for domains that have too many of them.
//
// `Ports` is the server's interface for I/O, such as timers and metrics. `Eventually<T>` is a T or a promise of one.

import type { Context } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import type { Claim, FairHolder } from '../limits/fair-holder.ts'
import type { Name } from '../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { AbandonedCalls } from './abandoned-calls.ts'
import { checkOutcome, copyReply } from './check-outcome.ts'

type Handle = (query: Query, context: Context) => Eventually<Outcome>

/** Equals the default timeout of a stub resolver (`timeout` in resolv.conf). */
const deadlineMs = 5000
/** The number of times that the deadline may be extended while later plugins are still working. */
const maxExtensions = 5
/** The estimated memory of one waiting query, which is reserved in the budget. */
const waitingQueryBytes = 8192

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
  const budget = ports.pendingQueries?.holder()
  const budgetBytes = ports.pendingQueries?.total ?? Number.POSITIVE_INFINITY
  const abandoned = new AbandonedCalls(budgetBytes / waitingQueryBytes)
  return (query, context) => {
    // If this name or a parent domain has too many abandoned calls, skip the plugin and answer REFUSED. The plugin may
    // enforce access control, so the query goes to the next plugin only if this one declares that it ignores it.
    if (!abandoned.admits(query.name)) return ignores?.(query) ? next : shedQuery(ports)
    const call = new PluginCall(query.name, ports, budget, abandoned)
    const check = (outcome: Outcome): Outcome => checkOutcome(outcome, call.relayedCodes)
    try {
      const outcome = handle(query, contextFor(call, context))
      return outcome instanceof Promise ? call.waitFor(outcome).then(check).catch(onError) : check(outcome)
    } catch (cause) {
      return onError(cause)
    }
  }
}

/** Answers REFUSED to shed load, and counts that in the metrics. */
function shedQuery({ metrics }: Ports): Outcome {
  metrics.add('kubewire_dns_shed_total', ['query'])
  return failed(rcode.REFUSED)
}

/**
 * Wraps `context.next`, which queries the later plugins, and `context.lookup`, which queries the whole server. The
 * plugin receives copies of their replies, so that it cannot modify a reply that is shared with other queries.
 */
function contextFor(call: PluginCall, context: Context): Context {
  const relay = (reply: Reply): Reply => {
    call.relayedCodes.push(reply.rcode)
    return copyReply(reply)
  }
  const relayOutcome = (outcome: Outcome): Outcome => {
    if (outcome.kind === 'reply') return replied(relay(outcome.reply))
    return outcome.kind === 'stream' ? { kind: 'stream', replies: outcome.replies.map(relay) } : { ...outcome }
  }
  return {
    ...context,
    next: (query) => whenReady(call.delegate(context.next(query)), relayOutcome),
    lookup: (query) => whenReady(call.delegate(context.lookup(query)), (reply) => reply && relay(reply)),
  }
}

/**
 * One call of `handle`. If the plugin's promise never settles, it keeps this object alive. To keep that leak small, the
 * object stores the query's name rather than the whole query.
 */
class PluginCall {
  /** The response codes of the replies that the plugin received. It may return these even if they are nonstandard. */
  readonly relayedCodes: number[] = []
  private readonly ports: Ports
  private readonly budget: FairHolder | undefined
  private readonly name: Name
  private readonly abandoned: AbandonedCalls
  /** The number of pending calls of `context.next` and `context.lookup`. */
  private pendingDelegations = 0

  private reservation: Claim | undefined
  private cancelDeadline: (() => void) | undefined
  /** Completes the query. It is `undefined` before `waitFor` and after the query has ended. */
  private resolve: ((outcome: Eventually<Outcome>) => void) | undefined

  constructor(name: Name, ports: Ports, budget: FairHolder | undefined, abandoned: AbandonedCalls) {
    this.name = name
    this.abandoned = abandoned
    this.ports = ports
    this.budget = budget
  }

  /** Returns a promise for the plugin's outcome, which settles earlier if the deadline passes or memory runs out. */
  waitFor(outcome: Promise<Outcome>): Promise<Outcome> {
    const result = new Promise<Outcome>((resolve) => {
      this.resolve = resolve
    })
    this.startDeadline(maxExtensions)
    this.updateReservation()
    this.endWhenSettled(outcome)
    return result
  }

  /**
   * Wraps the result of `context.next` or `context.lookup`, and releases this call's memory reservation while that
   * result is pending. The plugins that work on it reserve their own memory, so a dead upstream is not charged to this
   * plugin.
   */
  delegate<T>(result: Eventually<T>): Eventually<T> {
    if (!(result instanceof Promise)) return result
    this.pendingDelegations++
    this.updateReservation()
    return result.finally(() => {
      this.pendingDelegations--
      this.updateReservation()
    })
  }

  /**
   * Ends the call when the plugin's promise settles, or stops counting it as abandoned if the query has already ended.
   */
  private endWhenSettled(outcome: Promise<Outcome>): void {
    const settle = (): void => {
      const wasAbandoned = this.resolve === undefined
      if (wasAbandoned) this.abandoned.settle(this, this.name)
      // The plugin finished in time, so it loses the mark that a missed deadline sets (see `startDeadline`).
      else if (this.budget !== undefined) this.budget.isFailing = false
      this.end(outcome)
    }
    outcome.then(settle, settle)
  }

  /** Reserves memory if the query is waiting for this plugin itself, and releases it otherwise. */
  private updateReservation(): void {
    this.reservation?.release()
    const isWaitingForPlugin = this.resolve !== undefined && this.pendingDelegations === 0
    if (this.budget === undefined || !isWaitingForPlugin) return
    this.reservation = this.budget.claim(waitingQueryBytes)
    if (this.reservation === undefined) this.shed()
    else this.reservation.onEvicted = () => this.shed()
  }

  /** Answers with REFUSED, because the memory budget has no room for this query. */
  private shed(): void {
    this.abandon(shedQuery(this.ports))
  }

  /** Ends the query with this outcome, although the plugin's promise is still pending. */
  private abandon(outcome: Eventually<Outcome>): void {
    this.abandoned.add(this, this.name)
    this.end(outcome)
  }

  private startDeadline(extensionsLeft: number): void {
    this.cancelDeadline = this.ports.schedule(deadlineMs, () => {
      if (this.pendingDelegations > 0 && extensionsLeft > 0) return this.startDeadline(extensionsLeft - 1)
      // Mark this plugin as failing. When memory is short, the budget evicts the reservations of such plugins first.
      if (this.budget !== undefined) this.budget.isFailing = true
      this.abandon(Promise.reject(new Error(`handle returned no result within ${deadlineMs / 1000}s`)))
    })
  }

  private end(outcome: Eventually<Outcome>): void {
    this.resolve?.(outcome)
    this.reservation?.release()
    this.cancelDeadline?.()
    this.resolve = undefined
    this.reservation = undefined
    this.cancelDeadline = undefined
  }
}
