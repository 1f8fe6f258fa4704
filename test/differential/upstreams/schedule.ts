// Generates a server block that forwards, and the schedule on which its upstreams fail and recover. The cases that
// docs/compat/coredns.md lists under "Forwarding" are not generated.

import type { Query } from '@kubewire/dns-core'
import { type Seeded, seeded } from '../seeded.ts'
import { type Behaviour, behaviours } from './behaviours.ts'
import { type Transport, upstreamAddress } from './failing-upstream.ts'

export interface Schedule {
  readonly seed: number
  readonly transport: Transport
  readonly upstreamCount: number
  /** Whether the first upstream is listed again at the end, as in a resolv.conf with a repeated line. */
  readonly repeatsUpstream: boolean
  /** The lines in the block of `forward`. */
  readonly options: readonly string[]
  readonly timeoutMs: number
  readonly maxFails: number
  readonly healthCheckMs: number
  readonly cache: CacheSchedule | undefined
  readonly client: { readonly transport: 'udp' | 'tcp'; readonly fields: Partial<Query> }
  /** For each phase, the behaviour of each upstream. */
  readonly phases: readonly (readonly Behaviour[])[]
}

/** A `cache` directive, and when the entries that were stored at the start are stale or due for a prefetch. */
export interface CacheSchedule {
  readonly lines: readonly string[]
  readonly ttlSeconds: number
  readonly fromMs: number
  readonly untilMs: number
}

export function scheduleOf(seed: number): Schedule {
  const random = seeded(seed)
  const transport = random.pick<Transport>(['dns', 'dns', 'dns', 'dns', 'tls', 'http2', 'http1'])
  const upstreamCount = random.integer(1, 3)
  // No attempt starts close to the 5 s after which a query gives up.
  const timeoutMs = isHttps(transport) ? 2000 : random.pick([2000, 2000, 1400, 3000])
  const maxFails = random.pick([2, 2, 2, 1, 0])
  const healthCheckMs = random.pick([500, 500, 200])
  const maxAttempts = random.pick([undefined, undefined, undefined, 0, 1, 2, 3])
  const maybe = (probability: number, ...lines: string[]): string[] =>
    random.chance(probability) ? [random.pick(lines)] : []
  const options = [
    ...(timeoutMs === 2000 ? [] : [`read_timeout ${timeoutMs}ms`]),
    ...(maxFails === 2 ? [] : [`max_fails ${maxFails}`]),
    `health_check ${healthCheckMs}ms${random.pick(['', '', ' no_rec', ' domain example.org'])}`,
    // Without either limit, a query to an upstream that fails at once is repeated as often as the CPU allows.
    ...(maxAttempts === undefined || (maxAttempts === 0 && maxFails === 0)
      ? []
      : [`max_connect_attempts ${maxAttempts}`]),
    ...maybe(0.6, 'policy sequential', 'policy round_robin', 'policy random'),
    ...maybe(0.4, 'force_tcp', 'prefer_udp'),
    ...maybe(0.3, 'failover SERVFAIL', 'failover SERVFAIL REFUSED'),
    ...maybe(0.15, 'failfast_all_unhealthy_upstreams'),
    ...maybe(0.2, 'expire 1s', 'max_idle_conns 1', 'max_concurrent 1000'),
    ...(transport === 'dns' ? [] : maybe(0.7, 'tls_servername dns.example')),
    ...(isHttps(transport) ? maybe(0.4, 'doh_method GET') : []),
  ]
  const faults = faultsOf(transport, options)
  return {
    seed,
    transport,
    upstreamCount,
    repeatsUpstream: random.chance(0.1),
    options,
    timeoutMs,
    maxFails,
    healthCheckMs,
    cache: random.chance(0.5) ? randomCache(random) : undefined,
    client: { transport: random.pick(['udp', 'udp', 'tcp'] as const), fields: randomFields(random) },
    phases: [
      randomPhase(random, faults, upstreamCount),
      randomPhase(random, faults, upstreamCount),
      Array.from({ length: upstreamCount }, () => 'healthy'),
    ],
  }
}

/** Returns the server block. `caFile` has the upstreams' certificate. */
export function printBlock(schedule: Schedule, port: number, upstreamPorts: readonly number[], caFile: string): string {
  const { transport, options, cache } = schedule
  const scheme = { dns: '', tls: 'tls://', http2: 'https://', http1: 'https://' }[transport]
  const listed = [...upstreamPorts, ...(schedule.repeatsUpstream ? upstreamPorts.slice(0, 1) : [])]
  const lines = [
    'bind 127.0.0.1',
    `forward . ${listed.map((upstreamPort) => `${scheme}${upstreamAddress}:${upstreamPort}`).join(' ')} {`,
    ...[...options, ...(transport === 'dns' ? [] : [`tls ${caFile}`])].map((line) => `    ${line}`),
    '}',
    ...(cache === undefined ? [] : ['cache {', ...cache.lines.map((line) => `    ${line}`), '}']),
  ]
  return `.:${port} {\n${lines.map((line) => `    ${line}\n`).join('')}}\n`
}

function isHttps(transport: Transport): boolean {
  return transport === 'http2' || transport === 'http1'
}

function faultsOf(transport: Transport, options: readonly string[]): Behaviour[] {
  const unfit: Behaviour[] = isHttps(transport) ? ['otherId'] : ['servfailWithStatus', 'errorPage']
  // These fail at once and pass the health checks, so they too need a limit of attempts.
  if (options.includes('max_connect_attempts 0')) unfit.push('undecodable', 'cutOff', 'noise')
  return (Object.keys(behaviours) as Behaviour[]).filter((name) => name !== 'healthy' && !unfit.includes(name))
}

/** In half of the phases, all upstreams fail alike, as when the network between fails. */
function randomPhase(random: Seeded, faults: readonly Behaviour[], upstreamCount: number): Behaviour[] {
  const pickFault = (): Behaviour =>
    random.chance(0.35) ? random.pick(['silent', 'closed'] as const) : random.pick(faults)
  const common = random.chance(0.5) ? pickFault() : undefined
  return Array.from({ length: upstreamCount }, () => common ?? (random.chance(0.3) ? 'healthy' : pickFault()))
}

function randomCache(random: Seeded): CacheSchedule {
  if (random.chance(0.25)) return { lines: ['prefetch 1 10m 90%'], ttlSeconds: 100, fromMs: 12_000, untilMs: 85_000 }
  const mode = random.pick(['', ' immediate', ' verify', ' verify', ' verify 600ms'])
  const lines = ['success 9984 3600 1', `serve_stale 1h${mode}`]
  if (random.chance(0.25)) lines.push('serve_stale_policy prefer_positive')
  return { lines, ttlSeconds: 1, fromMs: 2500, untilMs: Number.POSITIVE_INFINITY }
}

function randomFields(random: Seeded): Partial<Query> {
  const cookie = { code: 10, data: Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8) }
  const edns = {
    udpSize: random.pick([512, 1232, 4096]),
    version: 0,
    dnssecOk: random.chance(0.3),
    options: random.chance(0.3) ? [cookie] : [],
  }
  return {
    recursionDesired: random.chance(0.9),
    checkingDisabled: random.chance(0.2),
    authenticData: random.chance(0.3),
    ...(random.chance(0.6) ? { edns } : {}),
  }
}
