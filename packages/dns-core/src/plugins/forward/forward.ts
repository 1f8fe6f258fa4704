// The `forward` plugin: sends queries to upstream resolvers. This file resolves the upstreams, picks the directive that
// matches a query, and enforces `max_concurrent`. It opens no sockets: `ports` is the interface through which a plugin
// does all I/O, and the daemon implements `ports.exchange`.

import { unlimited } from '../../chain/arity.ts'
import type { Context, Plugin } from '../../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { ExchangeOptions, Ports, Upstream } from '../../chain/ports.ts'
import { foldName, isUnder, longestZone } from '../../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied } from '../../message/outcome.ts'
import type { Query } from '../../message/query.ts'
import { rcode } from '../../message/record-types.ts'
import { emptyReply, hasAnswers, type Reply } from '../../message/reply.ts'
import { withDecodedRecords } from '../../wire/encoded-records.ts'
import { nameserversOf } from '../shared/resolv-conf.ts'
import { pathAtRoot } from '../shared/zone-arguments.ts'
import {
  configureForward,
  type ForwardConfig,
  forwardProperties,
  parseUpstream,
  upstreamAt,
  upstreamHost,
} from './forward-config.ts'
import { queryDeadlineMs } from './query-upstreams.ts'
import { SharedExchanges } from './shared-exchanges.ts'
import { createUpstreamHealth } from './upstream-health.ts'

export const forward: PluginDefinition<readonly ForwardConfig[]> = definePlugin({
  name: 'forward',
  summary:
    'Forwards queries to upstream resolvers. TO is a resolv.conf file, or `[tls://|https://]HOST[:PORT]` without a path.',
  syntax: 'FROM TO...',
  args: { min: 2, max: unlimited },
  properties: forwardProperties,
  configure: (input) => input.directives.map((directive) => configureForward(input, directive)),
  create(configs, ports) {
    const forwarders = configs.map((config) => createForwarder(config, ports))
    return {
      handle: (query, context) => forwardThrough(forwarders, 0, query, context),
      close() {
        for (const forwarder of forwarders) forwarder.close()
      },
      startError: forwarders.find(({ startError }) => startError !== undefined)?.startError,
      // The server can answer a repeated query with a stored response of the kubernetes or cache plugin, without
      // running the plugins. `isTransparent` allows that. It is safe because those two plugins run before this one.
      isTransparent: true,
    } satisfies Plugin
  },
})

/** The running state of one `forward` directive. */
interface Forwarder {
  readonly config: ForwardConfig
  readonly ports: Ports
  concurrentQueries: number
  /** Sends queries to the upstreams, and merges identical concurrent ones. */
  readonly exchanges: SharedExchanges
  /** An error that prevents the server from starting. */
  readonly startError: string | undefined
  close(): void
}

function createForwarder(config: ForwardConfig, ports: Ports): Forwarder {
  const resolved = config.to.map((to) => resolveTo(to, config, ports))
  const listed = resolved.flatMap((resolution) => ('error' in resolution ? [] : resolution.upstreams))
  const upstreams = withoutRepeats(listed).map((upstream) =>
    createUpstreamHealth(upstream, config, ports, exchangeOptions(config, upstream)),
  )
  const close = (): void => {
    for (const upstream of upstreams) upstream.close()
  }
  let startError = resolved.find((resolution) => 'error' in resolution)?.error
  if (upstreams.length === 0)
    startError ??= `no valid upstream addresses found: add a nameserver line to ${config.to.join(' or ')}`
  const exchanges = new SharedExchanges({ config, ports, upstreams, roundRobinCount: 0 })
  return { config, ports, exchanges, concurrentQueries: 0, startError, close }
}

/** Keeps the first mention of each upstream. A repeated one would get more than its share of queries and retries. */
function withoutRepeats(upstreams: readonly Upstream[]): Upstream[] {
  const keys = upstreams.map(({ transport, address, port, serverName = '' }) =>
    [transport, address, port, serverName.toLowerCase()].join(' '),
  )
  return upstreams.filter((_, at) => keys.indexOf(keys[at] ?? '') === at)
}

/** Resolves a TO argument to upstreams. It may be an IP address, a file in resolv.conf format, or a host name. */
function resolveTo(
  to: string,
  config: ForwardConfig,
  ports: Ports,
): { readonly upstreams: readonly Upstream[] } | { readonly error: string } {
  const scheme = /^([a-z0-9]+):\/\//.exec(to)?.[1]
  if (scheme === 'https' && /^https:\/\/[^/]*\//.test(to)) {
    const hint = 'the /dns-query path is used by default'
    return { error: `paths are not allowed in HTTPS upstream addresses (${hint}): ${to}` }
  }
  if (scheme === 'grpc' || scheme === 'quic' || scheme === 'https3') {
    return { error: `'${scheme}' is not supported as a destination protocol in forward: ${to}` }
  }
  const direct = parseUpstream(to)
  if (direct !== undefined) return { upstreams: [direct] }
  const text = ports.readFile(pathAtRoot(config.root, to))
  if (text !== undefined) return { upstreams: nameserversOf(text).flatMap((address) => parseUpstream(address) ?? []) }
  const host = upstreamHost(to)
  const addresses = host === undefined ? [] : ports.hostAddresses(host)
  if (host === undefined || addresses.length === 0) {
    return { error: `failed to resolve "${host ?? to}": lookup ${host ?? to}.: no such host` }
  }
  const serverName = config.tlsServerName ?? host
  return { upstreams: addresses.flatMap((address) => upstreamAt(to, host, address, serverName) ?? []) }
}

/** Forwards a query with the first directive, from `index` on, whose zone matches it. */
function forwardThrough(
  forwarders: readonly Forwarder[],
  index: number,
  query: Query,
  context: Context,
): Eventually<Outcome> {
  const forwarder = forwarders[index]
  if (forwarder === undefined) return next
  const { config, ports } = forwarder
  const name = foldName(query.name)
  // `config.from` is the directive's zone. `except` excludes names below it, but never the zone's own name.
  const isExcepted = name !== config.from && longestZone(config.except, name) !== undefined
  if (!isUnder(config.from, name) || isExcepted) return forwardThrough(forwarders, index + 1, query, context)
  if (config.maxConcurrent > 0 && forwarder.concurrentQueries >= config.maxConcurrent) {
    ports.metrics.add('coredns_forward_max_concurrent_rejects_total', [])
    return failed(rcode.REFUSED, `concurrent queries exceeded maximum ${config.maxConcurrent}`)
  }
  forwarder.concurrentQueries++
  return forwarder.exchanges.send(query, context.acceptsEncoded === true).then(
    ({ result, upstream }): Eventually<Outcome> => {
      forwarder.concurrentQueries--
      if (result.kind === 'outOfMemory') {
        ports.metrics.add('kubewire_dns_shed_total', ['query'])
        return failed(rcode.REFUSED, 'too many queries are waiting for these upstreams to fit in the memory limit')
      }
      if (upstream !== undefined && hasMetadataLabels(context.metadata))
        context.metadata.set('forward/upstream', () => upstream.label)
      // The upstream's response was for a different question.
      if (result.kind === 'mismatch') return replied({ ...emptyReply, rcode: rcode.FORMERR })
      // `unreached` lets the diagnostic command `dns explain` name the upstreams that could not be reached.
      if (result.kind === 'error')
        return { kind: 'fail', rcode: rcode.SERVFAIL, error: result.error, unreached: config.to }
      if (index + 1 < forwarders.length && passesToNextDirective(config, result.reply)) {
        return forwardThrough(forwarders, index + 1, query, context)
      }
      // Lets the cache store the received bytes without encoding the reply again.
      context.answeredBy.received = result
      // To save decoding, the records may stay in wire format if the earlier plugins accept that (`acceptsEncoded`).
      // The upstream's question must also have the client's letter case, because compressed names in the records point
      // into the question.
      const canRelay = context.acceptsEncoded && result.question?.name === query.name
      return replied(canRelay ? result.reply : withDecodedRecords(result.reply))
    },
    (cause: unknown) => {
      forwarder.concurrentQueries--
      throw cause
    },
  )
}

/** Reports whether the query already has metadata labels, which shows that the `metadata` plugin collects them. */
function hasMetadataLabels(labels: Context['metadata']): boolean {
  return labels.size > 0
}

/** Reports whether the Corefile option `next` or `next_on_nodata` says to try the next directive after this reply. */
function passesToNextDirective(config: ForwardConfig, reply: Reply): boolean {
  const isEmpty = reply.rcode === rcode.NOERROR && !hasAnswers(reply)
  return config.nextRcodes.includes(reply.rcode) || (config.nextOnNodata && isEmpty)
}

/** COMPAT: CoreDNS waits this long for an HTTPS upstream, whatever `read_timeout` says. */
const minHttpsTimeoutMs = 2000

/** Returns the options that all exchanges with an upstream share. Each query overrides `useTcp` and `acceptsEncoded`. */
function exchangeOptions(config: ForwardConfig, { transport }: Upstream): ExchangeOptions {
  return {
    useTcp: false,
    acceptsEncoded: false,
    timeoutMs: Math.max(config.readTimeoutMs, transport === 'https' ? minHttpsTimeoutMs : 0),
    // The handshake gets half of a query's total time, or all of it if there is only one attempt (CoreDNS
    // plugin/forward/forward.go).
    handshakeTimeoutMs: config.maxConnectAttempts === 1 ? queryDeadlineMs : queryDeadlineMs / 2,
    expireMs: config.expireMs,
    maxAgeMs: config.maxAgeMs,
    maxIdle: config.maxIdle,
    method: config.method,
    ...(config.tls === undefined ? {} : { tls: config.tls }),
    ...(config.sourceAddress === undefined ? {} : { sourceAddress: config.sourceAddress }),
  }
}
