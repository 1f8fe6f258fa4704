// Wraps a custom plugin's `handle` for define-plugin.ts, so that a faulty plugin affects only its own queries. The
// result is validated, and a waiting query has a deadline and counts against the memory budget. A call that outlives
// its query is counted as abandoned until it settles.

import type { Context, Ports } from '../chain/plugin.ts'
import type { Claim, FairHolder } from '../limits/fair-holder.ts'
import type { Name } from '../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import { AbandonedCalls } from './abandoned-calls.ts'
import { checkOutcome, copyReply } from './check-outcome.ts'

type Handle = (query: Query, context: Context) => Eventually<Outcome>

/** Equals the default timeout of a stub resolver (`timeout` in resolv.conf). */
const deadlineMs = 5000
/** The number of times that the deadline may be extended while later plugins are still working. */
const maxRenewals = 5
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
  const memory = ports.pendingQueries?.holder()
  const abandoned = new AbandonedCalls((ports.pendingQueries?.total ?? Number.POSITIVE_INFINITY) / waitingQueryBytes)
  return (query, context) => {
    // Too many calls for this name hang, so the plugin is not called. Skipping it could bypass access control, so the
    // query gets REFUSED, unless the plugin declares that it ignores the query.
    if (!abandoned.admits(query.name)) return ignores?.(query) ? next : shedQuery(ports)
    const call = new Call(query.name, ports, memory, abandoned)
    const check = (outcome: Outcome): Outcome => checkOutcome(outcome, call.relayed)
    try {
      const outcome = handle(query, contextFor(call, context))
      return outcome instanceof Promise ? call.waitFor(outcome).then(check).catch(onError) : check(outcome)
    } catch (cause) {
      return onError(cause)
    }
  }
}

function shedQuery({ metrics }: Ports): Outcome {
  metrics.add('kubewire_dns_shed_total', ['query'])
  return failed(rcode.REFUSED)
}

/** Returns a context whose `next` and `lookup` give the plugin copies of replies, and record their response codes. */
function contextFor(call: Call, context: Context): Context {
  const relay: typeof copyReply = (reply) => {
    call.relayed.push(reply.rcode)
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
 * One call of `handle`. A promise that never settles keeps this object alive, so it retains only the query's name after
 * the query has ended.
 */
class Call {
  /** The response codes that later plugins returned. */
  readonly relayed: number[] = []
  private readonly ports: Ports
  private readonly memory: FairHolder | undefined
  private readonly name: Name
  private readonly abandoned: AbandonedCalls
  /** The number of pending calls of `context.next` and `context.lookup`. */
  private delegated = 0
  /** The reservation in the memory budget. */
  private claim: Claim | undefined
  private cancelDeadline: (() => void) | undefined
  /** Completes the query. It is `undefined` before `waitFor` and after the query has ended. */
  private resolve: ((outcome: Eventually<Outcome>) => void) | undefined

  constructor(name: Name, ports: Ports, memory: FairHolder | undefined, abandoned: AbandonedCalls) {
    this.name = name
    this.abandoned = abandoned
    this.ports = ports
    this.memory = memory
  }

  /** Returns a promise for the plugin's outcome, which settles earlier if the deadline passes or memory runs out. */
  waitFor(outcome: Promise<Outcome>): Promise<Outcome> {
    const result = new Promise<Outcome>((resolve) => {
      this.resolve = resolve
    })
    this.startDeadline(maxRenewals)
    this.account()
    this.follow(outcome)
    return result
  }

  /**
   * Releases this call's memory reservation while it waits for later plugins. They reserve their own, so a dead
   * upstream is not charged to this plugin.
   */
  delegate<T>(result: Eventually<T>): Eventually<T> {
    if (!(result instanceof Promise)) return result
    this.delegated++
    this.account()
    return result.finally(() => {
      this.delegated--
      this.account()
    })
  }

  /**
   * Ends the call when the plugin's promise settles, or stops counting it as abandoned if the query has already ended.
   */
  private follow(outcome: Promise<Outcome>): void {
    const settle = (): void => {
      if (this.memory !== undefined && this.resolve !== undefined) this.memory.isFailing = false
      if (this.resolve === undefined) this.abandoned.settle(this, this.name)
      this.end(outcome)
    }
    outcome.then(settle, settle)
  }

  /** Reserves memory if the query is waiting for this plugin itself, and releases it otherwise. */
  private account(): void {
    this.claim?.release()
    if (this.memory === undefined || this.resolve === undefined || this.delegated > 0) return
    this.claim = this.memory.claim(waitingQueryBytes)
    if (this.claim === undefined) this.shed()
    else this.claim.onEvicted = () => this.shed()
  }

  /** Answers with REFUSED, because the memory budget has no room for this query. */
  private shed(): void {
    this.abandon(shedQuery(this.ports))
  }

  private abandon(outcome: Eventually<Outcome>): void {
    this.abandoned.add(this, this.name)
    this.end(outcome)
  }

  private startDeadline(renewals: number): void {
    this.cancelDeadline = this.ports.schedule(deadlineMs, () => {
      if (this.delegated > 0 && renewals > 0) return this.startDeadline(renewals - 1)
      // Mark this plugin as failing. When memory is short, the budget evicts the reservations of such plugins first.
      if (this.memory !== undefined) this.memory.isFailing = true
      this.abandon(Promise.reject(new Error(`handle returned no result within ${deadlineMs / 1000}s`)))
    })
  }

  private end(outcome: Eventually<Outcome>): void {
    this.resolve?.(outcome)
    this.claim?.release()
    this.cancelDeadline?.()
    this.resolve = this.claim = this.cancelDeadline = undefined
  }
}
