// Calls a plugin's `handle` so that its faults stay with its own queries: its result is checked, and a query that waits
// for it has a deadline and counts against the memory budget. A call that outlasts its query counts until it settles.

import type { Context, Ports } from '../chain/plugin.ts'
import type { Claim, FairHolder } from '../limits/fair-holder.ts'
import type { Name } from '../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import { AbandonedCalls } from './abandoned-calls.ts'
import { checkOutcome, copyReply } from './check-outcome.ts'

type Handle = (query: Query, context: Context) => Eventually<Outcome>

/** A stub resolver waits as long (resolv.conf, `timeout`). */
const deadlineMs = 5000
/** How often the deadline is renewed because later plugins are still working. */
const maxRenewals = 5
const waitingQueryBytes = 8192

/** `onError` turns an exception into a result, or throws. */
export function guardHandle(
  handle: Handle,
  ports: Ports,
  onError: (cause: unknown) => Outcome,
  ignores?: (query: Query) => boolean,
): Handle {
  const memory = ports.pendingQueries?.holder()
  const abandoned = new AbandonedCalls((ports.pendingQueries?.total ?? Number.POSITIVE_INFINITY) / waitingQueryBytes)
  return (query, context) => {
    // The plugin may be a protection, so it is skipped only where it says so itself.
    if (!abandoned.admits(query.name)) return ignores?.(query) ? next : refusal(ports)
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

function refusal({ metrics }: Ports): Outcome {
  metrics.add('kubewire_dns_shed_total', ['query'])
  return failed(rcode.REFUSED)
}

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

/** One call of `handle`. A promise that never settles keeps it alive, so it holds only the query's name once it has ended. */
class Call {
  /** The response codes that later plugins gave. */
  readonly relayed: number[] = []
  private readonly ports: Ports
  private readonly memory: FairHolder | undefined
  private readonly name: Name
  private readonly abandoned: AbandonedCalls
  private delegated = 0
  private claim: Claim | undefined
  private cancelDeadline: (() => void) | undefined
  private resolve: ((outcome: Eventually<Outcome>) => void) | undefined

  constructor(name: Name, ports: Ports, memory: FairHolder | undefined, abandoned: AbandonedCalls) {
    this.name = name
    this.abandoned = abandoned
    this.ports = ports
    this.memory = memory
  }

  waitFor(outcome: Promise<Outcome>): Promise<Outcome> {
    const result = new Promise<Outcome>((resolve) => {
      this.resolve = resolve
    })
    this.startDeadline(maxRenewals)
    this.account()
    this.follow(outcome)
    return result
  }

  /** Later plugins account for their own waiting, so that a dead upstream is not charged to this plugin. */
  delegate<T>(result: Eventually<T>): Eventually<T> {
    if (!(result instanceof Promise)) return result
    this.delegated++
    this.account()
    return result.finally(() => {
      this.delegated--
      this.account()
    })
  }

  private follow(outcome: Promise<Outcome>): void {
    const settle = (): void => {
      if (this.memory !== undefined && this.resolve !== undefined) this.memory.isFailing = false
      if (this.resolve === undefined) this.abandoned.settle(this, this.name)
      this.end(outcome)
    }
    outcome.then(settle, settle)
  }

  private account(): void {
    this.claim?.release()
    if (this.memory === undefined || this.resolve === undefined || this.delegated > 0) return
    this.claim = this.memory.claim(waitingQueryBytes)
    if (this.claim === undefined) this.shed()
    else this.claim.onEvicted = () => this.shed()
  }

  private shed(): void {
    this.abandon(refusal(this.ports))
  }

  private abandon(outcome: Eventually<Outcome>): void {
    this.abandoned.add(this, this.name)
    this.end(outcome)
  }

  private startDeadline(renewals: number): void {
    this.cancelDeadline = this.ports.schedule(deadlineMs, () => {
      if (this.delegated > 0 && renewals > 0) return this.startDeadline(renewals - 1)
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
