// Tracks one call of a custom DNS plugin's query handler (`handle`), for guard-handle.ts. If the handler returns a
// promise, the call gets a deadline, and is in one of four states:
//
// - Waiting: the plugin is working. The call reserves memory in the server's budget for waiting queries.
// - Delegating: the plugin awaits `context.next` or `context.lookup`. No memory is reserved, and the deadline can be
//   extended. When those have returned, the call is waiting again.
// - Abandoned: the deadline passed or memory ran out. The query has failed, but the promise is still pending.
// - Ended: the promise has settled.

import type { Ports } from '../chain/ports.ts'
import type { Claim, FairHolder } from '../limits/fair-holder.ts'
import type { Name } from '../message/name.ts'
import { type Eventually, failOutcome, type Outcome } from '../message/outcome.ts'
import { rcode } from '../message/record-types.ts'
import type { AbandonedCalls } from './abandoned-calls.ts'

/** Equals the default timeout of a stub resolver (`timeout` in resolv.conf). */
const deadlineMs = 5000
/** The number of times that the deadline may be extended while later plugins are still working. */
const maxDeadlineExtensions = 5
/** The estimated memory of one waiting query, which is reserved in the budget. */
export const waitingQueryBytes = 8192

/**
 * One call of `handle`. If the plugin's promise never settles, it keeps this object alive. To keep that leak small, the
 * object stores the query's name rather than the whole query.
 */
export class PluginCall {
  /** The response codes of the replies that the plugin received. It may return these even if they are nonstandard. */
  readonly relayedRcodes: number[] = []
  private readonly ports: Ports
  /** The plugin's account in the memory budget. `undefined` if there is no memory limit. */
  private readonly budgetHolder: FairHolder | undefined
  private readonly queryName: Name
  private readonly abandonedCalls: AbandonedCalls
  /** The number of pending calls of `context.next` and `context.lookup`. */
  private pendingDelegations = 0

  private reservation: Claim | undefined
  private cancelDeadline: (() => void) | undefined
  /** Completes the query. It is `undefined` before `waitFor` and once the call is abandoned or ended. */
  private completeQuery: ((outcome: Eventually<Outcome>) => void) | undefined

  constructor(queryName: Name, ports: Ports, budgetHolder: FairHolder | undefined, abandonedCalls: AbandonedCalls) {
    this.queryName = queryName
    this.abandonedCalls = abandonedCalls
    this.ports = ports
    this.budgetHolder = budgetHolder
  }

  /** Returns a promise for the plugin's outcome, which settles earlier if the deadline passes or memory runs out. */
  waitFor(outcome: Promise<Outcome>): Promise<Outcome> {
    const result = new Promise<Outcome>((completeQuery) => {
      this.completeQuery = completeQuery
    })
    this.startDeadline(maxDeadlineExtensions)
    this.updateReservation()
    this.endWhenSettled(outcome)
    return result
  }

  /**
   * Wraps the result of `context.next` or `context.lookup`, and releases this call's memory reservation while that
   * result is pending. The plugins that work on it reserve their own memory, so a dead upstream is not charged to this
   * plugin.
   */
  trackDelegation<T>(result: Eventually<T>): Eventually<T> {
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
      const wasAbandoned = this.completeQuery === undefined
      if (wasAbandoned) this.abandonedCalls.remove(this, this.queryName)
      // The plugin finished in time, so it loses the mark that a missed deadline sets (see `startDeadline`).
      else if (this.budgetHolder !== undefined) this.budgetHolder.isFailing = false
      this.end(outcome)
    }
    outcome.then(settle, settle)
  }

  /** Reserves memory if the query is waiting for this plugin itself, and releases it otherwise. */
  private updateReservation(): void {
    this.reservation?.release()
    const isWaitingForPlugin = this.completeQuery !== undefined && this.pendingDelegations === 0
    if (this.budgetHolder === undefined || !isWaitingForPlugin) return
    this.reservation = this.budgetHolder.claim(waitingQueryBytes)
    if (this.reservation === undefined) this.shed()
    else this.reservation.onEvicted = () => this.shed()
  }

  /** Answers with REFUSED, because the memory budget has no room for this query. */
  private shed(): void {
    this.abandon(shedQuery(this.ports))
  }

  /** Ends the query with this outcome, although the plugin's promise is still pending. */
  private abandon(outcome: Eventually<Outcome>): void {
    this.abandonedCalls.add(this, this.queryName)
    this.end(outcome)
  }

  private startDeadline(extensionsLeft: number): void {
    this.cancelDeadline = this.ports.schedule(deadlineMs, () => {
      if (this.pendingDelegations > 0 && extensionsLeft > 0) return this.startDeadline(extensionsLeft - 1)
      // Mark this plugin as failing. When memory is short, the budget evicts the reservations of such plugins first.
      if (this.budgetHolder !== undefined) this.budgetHolder.isFailing = true
      this.abandon(Promise.reject(new Error(`handle returned no result within ${deadlineMs / 1000}s`)))
    })
  }

  private end(outcome: Eventually<Outcome>): void {
    this.completeQuery?.(outcome)
    this.reservation?.release()
    this.cancelDeadline?.()
    this.completeQuery = undefined
    this.reservation = undefined
    this.cancelDeadline = undefined
  }
}

/** Answers REFUSED to shed load, and counts that in the metrics. */
export function shedQuery({ metrics }: Ports): Outcome {
  metrics.add('kubewire_dns_shed_total', ['query'])
  return failOutcome(rcode.REFUSED)
}
