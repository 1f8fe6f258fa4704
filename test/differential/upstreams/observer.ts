// Observes one server block of one program: what its clients get, and what its upstreams receive.

import { setTimeout as sleep } from 'node:timers/promises'
import { queryOf, rrType } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { askOverTcp, askOverUdp } from '../../conformance/dns/ask.ts'
import { questionEnd } from '../../dns/mock-upstream.ts'
import type { Certificate } from '../../dns/other-servers.ts'
import type { Behaviour } from './behaviours.ts'
import { createFailingUpstream, type FailingUpstream, type Received } from './failing-upstream.ts'
import type { Schedule } from './schedule.ts'

/** Where a server block and its upstreams listen. */
interface BlockPorts {
  readonly port: number
  readonly upstreamPorts: readonly number[]
}

/** The number of failed health checks of the upstream on a port, by the program's metrics. */
export type FailedChecks = (upstreamPort: number) => number

/** A response, and how long it took. */
interface Asked {
  readonly name: string
  readonly response: string
  readonly waitedMs: number
}

/** Longer than any query takes: the last attempt starts within 5 s. */
const responseLimitMs = 15_000
const settleLimitMs = 60_000

export class Observer {
  /** For each upstream, whether it was unhealthy when health last settled. */
  unhealthy: readonly boolean[]
  /**
   * Whether the program gave up a TLS handshake in the last round. On a busy machine CoreDNS does so after a second,
   * which is a listed difference.
   */
  hasAbandonedHandshake = false
  private readonly schedule: Schedule
  private readonly ports: BlockPorts
  private readonly failedChecks: FailedChecks
  private readonly upstreams: readonly FailingUpstream[]
  private received: Received[] = []
  private readonly healthChecks = new Set<string>()

  constructor(schedule: Schedule, ports: BlockPorts, certificate: Certificate, failedChecks: FailedChecks) {
    this.schedule = schedule
    this.ports = ports
    this.failedChecks = failedChecks
    this.unhealthy = ports.upstreamPorts.map(() => false)
    const { transport, timeoutMs, cache } = schedule
    const onQuery = (query: Received): void => {
      if (query.isHealthCheck) this.healthChecks.add(`health check for ${query.name} ${query.form}`)
      else this.received.push(query)
    }
    const onAbandonedHandshake = (): void => {
      this.hasAbandonedHandshake = true
    }
    this.upstreams = ports.upstreamPorts.map((port) =>
      createFailingUpstream({
        transport,
        port,
        certificate,
        timeoutMs,
        cachedSeconds: cache?.ttlSeconds ?? 0,
        onQuery,
        onAbandonedHandshake,
      }),
    )
  }

  async behave(behaviours: readonly Behaviour[]): Promise<void> {
    await Promise.all(this.upstreams.map((upstream, at) => upstream.behave(behaviours[at] ?? 'closed')))
  }

  async fillCache(names: readonly string[]): Promise<void> {
    await Promise.all(this.upstreams.map((upstream) => upstream.behave('fillsCache')))
    for (const name of names) await this.ask(name)
  }

  /** Queries the names together, and lets health settle. Returns the outcomes of the queries and health checks. */
  async observe(names: readonly string[]): Promise<Set<string>> {
    this.received = []
    this.healthChecks.clear()
    this.hasAbandonedHandshake = false
    const asked = await Promise.all(names.map((name) => this.ask(name)))
    await this.settle()
    const unhealthyCount = `${this.unhealthy.filter(Boolean).length} unhealthy upstreams`
    return new Set([...asked.map((one) => this.describe(one)), ...this.healthChecks, unhealthyCount])
  }

  /**
   * Waits until no query is pending, and each upstream is either unhealthy or no longer fails health checks. An
   * upstream is unhealthy after more than `max_fails` failures, or if it was unhealthy and still fails.
   */
  async settle(): Promise<void> {
    const { maxFails, healthCheckMs, timeoutMs } = this.schedule
    const startMs = performance.now()
    // A health check takes at most a second.
    const quietMs = 1000 + healthCheckMs + 1000
    const watched = this.ports.upstreamPorts.map((port, at) => {
      const count = this.failedChecks(port)
      // Two failures may be old: one that was not yet scraped, and one that was pending.
      const unhealthyAt = count + (this.unhealthy[at] ? 3 : Math.max(3, maxFails + 1))
      return { port, count, unhealthyAt, changedMs: startMs }
    })
    for (;;) {
      await sleep(100)
      const nowMs = performance.now()
      for (const one of watched) {
        const count = this.failedChecks(one.port)
        if (count > one.count) Object.assign(one, { count, changedMs: nowMs })
      }
      const isPending = this.received.some(({ atMs, timesOut }) => nowMs - atMs < (timesOut ? timeoutMs : 0) + 800)
      const isSettled = watched.every((one) => one.count >= one.unhealthyAt || nowMs - one.changedMs > quietMs)
      if (isSettled && !isPending) break
      if (nowMs - startMs > settleLimitMs) throw new Error('the health of the upstreams does not settle')
    }
    this.unhealthy = watched.map(({ count, unhealthyAt }) => count >= unhealthyAt)
  }

  private async ask(name: string): Promise<Asked> {
    const { transport, fields } = this.schedule.client
    const query = encodeQuery(queryOf(name, rrType.A, { ...fields, id: 4711 }))
    const target = { address: '127.0.0.1', port: this.ports.port, waitMs: responseLimitMs }
    const startMs = performance.now()
    const [reply] = await (transport === 'udp'
      ? askOverUdp(query, target)
      : askOverTcp(query, target, undefined, false))
    return {
      name,
      response: reply ? describeResponse(Buffer.from(reply)) : 'no response',
      waitedMs: performance.now() - startMs,
    }
  }

  /** Describes the response and what the upstreams received for it, but not which upstream that was. */
  private describe({ name, response, waitedMs }: Asked): string {
    const queries = this.received.filter((query) => query.name === name)
    // The timeout of a refresh in the background ends after the response. Timers may fire a little early.
    const elapsedTimeouts = Math.floor((waitedMs + 50) / this.schedule.timeoutMs)
    const timeouts = Math.min(queries.filter(({ timesOut }) => timesOut).length, elapsedTimeouts)
    const forms = queries.map(({ form }) => form)
    const sent = [...new Set(forms)].sort().map((form) => `${forms.filter((one) => one === form).length} × ${form}`)
    return `${name.split('.')[0]} name: ${response} after ${timeouts} timeouts; sent ${sent.join(' and ') || 'nothing'}`
  }
}

/** Returns the flags with the response code, the number of records in each section, and the address in the answer. */
function describeResponse(reply: Buffer): string {
  const counts = [4, 6, 8, 10].map((at) => reply.readUInt16BE(at))
  const address = reply.indexOf(Buffer.of(0, 4, 192, 0, 2), questionEnd(reply))
  const answer = address < 0 ? '' : ` 192.0.2.${reply.readUInt8(address + 5)}`
  return `flags ${reply.toString('hex', 2, 4)} counts ${counts.join('/')}${answer}`
}
