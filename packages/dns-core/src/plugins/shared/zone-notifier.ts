// Sends NOTIFY messages, which make a secondary check a zone's serial before its refresh interval ends (RFC 1996).

import { joinHostPort } from '@kubewire/kube-model'
import type { DaemonPorts } from '../../chain/daemon-ports.ts'
import type { Plugin } from '../../chain/plugin.ts'
import type { ExchangeOptions, Upstream } from '../../chain/ports.ts'
import type { Name } from '../../message/name.ts'
import { queryOf } from '../../message/query.ts'
import { opcode, rcode, rcodeName, rrType } from '../../message/record-types.ts'

/** A plugin that knows the secondaries of zones. */
export interface ZoneNotifier extends Plugin {
  notifySecondaries(zone: Name): void
}

export function isZoneNotifier(plugin: Plugin): plugin is ZoneNotifier {
  return 'notifySecondaries' in plugin
}

/** As in CoreDNS (plugin/transfer/notify.go). */
const firstAttempts = 3
/** The pause before each later attempt, six minutes in all. RFC 1996 §3.6 suggests five, a minute apart. */
const repeatDelaysSeconds = [2, 4, 8, 16, 30, 60, 60, 60, 60, 60]
const exchangeOptions: ExchangeOptions = { useTcp: false, timeoutMs: 2000, expireMs: 1000, maxIdle: 1 }

/** Notifies one secondary of one zone at a time, so that a silent secondary delays no other. */
export class Secondary {
  private readonly target: Upstream
  private readonly options: ExchangeOptions
  private readonly ports: DaemonPorts
  /** The zones with a new serial. They go first, because each repeat may take a timeout. */
  private readonly queued = new Set<Name>()
  /** The zones whose repeat is due, each with the number of that repeat. */
  private readonly due = new Map<Name, number>()
  /** For each zone that waits for a repeat, the function that cancels it. */
  private readonly waiting = new Map<Name, () => void>()
  private isSending = false
  private isClosed = false

  constructor(target: Upstream, sourceAddress: string | undefined, ports: DaemonPorts) {
    this.target = target
    this.options = sourceAddress === undefined ? exchangeOptions : { ...exchangeOptions, sourceAddress }
    this.ports = ports
  }

  notify(zone: Name): void {
    this.enqueue(zone, 0)
  }

  close(): void {
    this.isClosed = true
    for (const cancel of this.waiting.values()) cancel()
  }

  private enqueue(zone: Name, repeat: number): void {
    this.waiting.get(zone)?.()
    this.waiting.delete(zone)
    this.due.delete(zone)
    if (repeat === 0) this.queued.add(zone)
    else this.due.set(zone, repeat)
    if (!this.isSending) void this.sendQueued()
  }

  private async sendQueued(): Promise<void> {
    this.isSending = true
    for (;;) {
      const [zone] = this.queued.size > 0 ? this.queued : this.due.keys()
      if (zone === undefined) break
      const repeat = this.due.get(zone) ?? 0
      this.queued.delete(zone)
      this.due.delete(zone)
      const error = await this.send(zone, repeat === 0 ? firstAttempts : 1)
      if (error === undefined || this.isClosed) continue
      if (repeat === 0) this.logFailure(zone, error)
      const delaySeconds = repeatDelaysSeconds[repeat]
      // A serial that was queued meanwhile has repeats of its own.
      if (delaySeconds === undefined || this.queued.has(zone)) continue
      const cancel = this.ports.schedule(delaySeconds * 1000, () => this.enqueue(zone, repeat + 1))
      this.waiting.set(zone, cancel)
    }
    this.isSending = false
  }

  private logFailure(zone: Name, error: string): void {
    const address = joinHostPort(this.target.address, this.target.port)
    const consequence = "repeating it for six minutes, after which the secondary waits for the SOA's refresh interval"
    this.ports.log(
      'warning',
      `plugin/transfer: notify for zone "${zone}" was not accepted by "${address}": ${error}; ${consequence}`,
    )
  }

  /** Returns the last error if no attempt was acknowledged. */
  private async send(zone: Name, maxAttempts: number): Promise<string | undefined> {
    const query = queryOf(zone, rrType.SOA, { opcode: opcode.NOTIFY, recursionDesired: false })
    let error: string | undefined
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const result = this.isClosed ? undefined : await this.ports.exchangeNotify?.(this.target, query, this.options)
      if (result === undefined) return undefined
      if (result.kind === 'reply' && result.reply.rcode === rcode.NOERROR) return undefined
      error = result.kind === 'reply' ? `rcode was "${rcodeName(result.reply.rcode)}"` : result.error
    }
    return error
  }
}
