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
const maxAttempts = 3
const exchangeOptions: ExchangeOptions = { useTcp: false, timeoutMs: 2000, expireMs: 1000, maxIdle: 1 }

/** Notifies one secondary of one zone at a time, so that a silent secondary delays no other. */
export class Secondary {
  private readonly target: Upstream
  private readonly options: ExchangeOptions
  private readonly ports: DaemonPorts
  private readonly queued = new Set<Name>()
  private isSending = false
  private isClosed = false

  constructor(target: Upstream, sourceAddress: string | undefined, ports: DaemonPorts) {
    this.target = target
    this.options = sourceAddress === undefined ? exchangeOptions : { ...exchangeOptions, sourceAddress }
    this.ports = ports
  }

  notify(zone: Name): void {
    this.queued.add(zone)
    if (!this.isSending) void this.sendQueued()
  }

  close(): void {
    this.isClosed = true
  }

  private async sendQueued(): Promise<void> {
    this.isSending = true
    // The loop also visits the zones that are added meanwhile.
    for (const zone of this.queued) {
      this.queued.delete(zone)
      const error = await this.send(zone)
      if (error === undefined) continue
      const address = joinHostPort(this.target.address, this.target.port)
      const consequence = "it keeps its copy until the SOA's refresh interval ends"
      this.ports.log(
        'warning',
        `plugin/transfer: notify for zone "${zone}" was not accepted by "${address}": ${error}; ${consequence}`,
      )
    }
    this.isSending = false
  }

  /** Returns the last error if no attempt was acknowledged. */
  private async send(zone: Name): Promise<string | undefined> {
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
