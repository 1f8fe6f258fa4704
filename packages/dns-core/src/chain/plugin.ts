// The interface that built-in plugins implement. A `PluginDefinition` describes and parses a Corefile directive, and
// creates a `Plugin`, which handles queries. Plugins do all I/O through `Ports`.
//
// Several members serve pre-encoded responses (see hot/): stored response bytes with which the server answers a
// repeated query without running the plugin chain.

import type { KubeObject } from '@kubewire/kube-model'
import type { BlockFacts, Directive, DirectiveToken } from '../corefile/directive.ts'
import type { ClusterAccess, WatchedResource, WatchRequest } from '../kube/cluster-view.ts'
import type { ZoneIndex } from '../kube/zone-index.ts'
import type { ZoneOptions } from '../kube/zone-options.ts'
import type { ByteBudget } from '../limits/memory-limits.ts'
import type { Name } from '../message/name.ts'
import type { Eventually, Outcome } from '../message/outcome.ts'
import type { PeerAddress, Query } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import type { Reply } from '../message/reply.ts'

/** The minimum and maximum number of arguments of a directive or property. */
export interface Arity {
  readonly min: number
  readonly max: number
}

/** A property in the block of a directive. The reference documentation is generated from these. */
export interface PropertySpec extends Arity {
  readonly syntax: string
  readonly summary: string
  /**
   * COMPAT: set where CoreDNS reads an extra argument as the name of the next property. The error is then "unknown
   * property" instead of "wrong argument count".
   */
  readonly readsOn?: boolean
}

/** What a plugin's `configure` receives. If it reports a problem, its result is not used. */
export interface ConfigureInput {
  /** All directives of this name in the block, in file order, already checked against the schema. */
  readonly directives: readonly Directive[]
  readonly block: BlockFacts
  /** Reports a problem at a token: `plugin/NAME: FILE:LINE - Error during parsing: TEXT`. */
  fail(text: string, at: DirectiveToken): void
  /** Reports a problem without a file position: `plugin/NAME: TEXT`. */
  failPlain(text: string): void
}

/** A plugin's directive, configuration parser and constructor. Make one with `definePlugin`. */
export interface PluginDefinition<C> {
  readonly name: string
  /** For a plugin that is not built in: the plugin that it runs before. */
  readonly before?: string
  readonly summary: string
  /** Arguments as documentation shows them: `[ZONES...]`. */
  readonly syntax: string
  readonly args: Arity
  /**
   * The properties allowed in the block. `undefined` if its lines have another syntax, as in hosts, acl and rewrite.
   */
  readonly properties: { readonly [name: string]: PropertySpec } | undefined
  /** Whether the plugin validates its own lines, with its own error messages. */
  readonly checksItself?: boolean
  /** COMPAT: whether the problems that `configure` reports are printed without a file position. */
  readonly hasPlainProblems?: boolean
  /** The error message for an unknown property, with `%` for its name. The default is `unknown property '%'`. */
  readonly unknownProperty?: string
  /** Whether a block after the directive is rejected, even an empty one. */
  readonly takesNoBlock?: boolean
  /** Whether the directive may appear only once in a server block. */
  readonly isOnce?: boolean
  configure(input: ConfigureInput): C
  /**
   * Returns the cluster to connect to if this configuration will call `Ports.watchObjects`, so that a daemon can
   * connect first.
   */
  connection?(config: C): Pick<ClusterAccess, 'kubeconfig'> | undefined
  create(config: C, ports: Ports, block: BlockFacts): Plugin
}

/** A running plugin. All members are optional, because some plugins only configure a listener or report readiness. */
export interface Plugin {
  handle?(query: Query, context: Context): Eventually<Outcome>
  /** An error that prevents the server from starting. It is read once, after `create`. */
  readonly startError?: string | undefined
  /** Reports readiness to the `ready` endpoint. A plugin without this method is always ready. */
  isReady?(): boolean
  /** Returns the client's search path for `autopath @NAME`, or an empty list for an unknown client. */
  searchPath?(query: Query): readonly Name[]
  /**
   * Returns a zone's records for a transfer, with the SOA only at the start. Returns `undefined` if the plugin does not
   * serve the zone.
   */
  transfer?(zone: Name): readonly DnsRecord[] | undefined
  /** COMPAT: whether an IXFR client whose serial is newer than the zone's counts as up to date. */
  readonly takesLaterSerials?: boolean
  /** Adds metadata labels for plugins such as `log` and `rewrite`. Their values are computed on demand. */
  metadata?(query: Query, labels: MetadataLabels): void
  /** Reports whether this plugin's server block should handle the query. The `view` plugin implements it. */
  admits?(query: Query, labels: MetadataLabels): boolean
  /** Called once after all plugins of the block have been created, with those plugins in chain order. */
  join?(plugins: readonly { readonly name: string; readonly plugin: Plugin }[]): void
  /**
   * Whether the plugin leaves the answers of later plugins unchanged apart from their order, so that pre-encoded
   * responses may bypass it. If this is a function, it is called for each zone of the kubernetes plugin.
   */
  readonly isTransparent?: boolean | ((zone: Name) => boolean)
  /** Whether `handle` always calls `context.next` and returns its outcome, possibly edited. */
  readonly isWrapper?: boolean
  /**
   * Whether the plugin accepts records in wire format (`Reply.encoded`) from `context.next`. Such a plugin must not
   * change the question.
   */
  readonly acceptsEncoded?: boolean
  /**
   * For a plugin that is not transparent: reports whether queries with this name and type pass through unchanged for
   * every client.
   */
  ignores?(query: Query): boolean
  /**
   * Reports whether A and AAAA queries are handled alike for all names at or below the lower-case `suffix`, so that one
   * pre-encoded NXDOMAIN may answer them all. The default is false.
   */
  treatsAlike?(suffix: Name): boolean
  /** Registers a listener to call whenever `ignores` or `treatsAlike` may give other results than before. */
  onChange?(listener: () => void): void
  /** The limit, for a plugin whose only effect is to cap the UDP size that clients advertise. */
  readonly maxUdpBytes?: number
  /**
   * For a plugin that only logs: returns the function to call each time this reply is resent without running the chain.
   */
  loggerFor?(query: Query, reply: Reply): QueryLogger | undefined
  /** Present if its answers depend on objects from `Ports.watchObjects`. */
  readonly inputs?: ClusterInputs
  close?(): void
}

/** The state of the objects that a plugin reads. */
export interface ClusterInputs {
  hasSynced(): boolean
  /** Registers a listener to call whenever an earlier answer of the plugin may be outdated. */
  onChange(listener: () => void): void
}

/** Receives the objects of a watch. */
export interface ObjectSink {
  /**
   * Adds or updates an object, or deletes it if `object` is `undefined`. The key is `namespace/name`, or just the name
   * if the kind is cluster-scoped.
   */
  apply(key: string, object: KubeObject | undefined): void
  /** Signals that the initial list is complete. */
  markSynced(): void
  /** Signals that the initial list failed and is being retried. */
  markFailed?(): void
}

/** Logs a query that was answered with a pre-encoded response. */
export type QueryLogger = (query: Query) => void

/** The combined behaviour of the plugins that a pre-encoded response bypasses. */
export type SkippedPlugins = Required<Pick<Plugin, 'ignores' | 'treatsAlike' | 'loggerFor'>> &
  Pick<Plugin, 'onChange' | 'maxUdpBytes'>

/** The metadata of one query. Each label maps to a function that computes its value. */
export type MetadataLabels = Map<string, () => string>

/** The second argument of `Plugin.handle`: access to the rest of the chain, and the state of the current query. */
export interface Context {
  /**
   * Calls the later plugins and returns their result. That is never the outcome `next`, which means "pass the query
   * on".
   */
  next(query: Query): Eventually<Outcome>
  /** Whether a later plugin handles queries. */
  readonly hasNext: boolean
  /** Whether the caller, and every plugin that will see the reply, handles `Reply.encoded`. */
  readonly acceptsEncoded?: boolean
  /** Whether the query is being traced, as by `dns explain`. Plugins must then take no shortcuts. */
  readonly isObserved?: boolean
  /** Resolves a query through the whole server, starting with the choice of the block; `undefined` if it is dropped. */
  lookup(query: Query): Eventually<Reply | undefined>
  readonly server: ServerFacts
  readonly metadata: MetadataLabels
  /**
   * Records how the reply was produced. The chain sets `plugin` to the plugin that answered. The cache sets `repeat` if
   * the reply may be resent. `rewrite` sets `rewritten` to the modified query, and `error` if it turned a failure into
   * a reply.
   */
  readonly answeredBy: {
    plugin: string
    repeat?: Repeat
    /** Set by `autopath` if the reply may be resent only to certain clients. */
    condition?: RepeatCondition
    rewritten?: Query
    error?: string
    /**
     * The CNAME targets that were looked up for the reply, including those that do not exist and so do not appear in
     * it.
     */
    aliases?: readonly Name[]
    /** Set by `cache` if it stores replies of this kind. The cache then decides how long the reply may be resent. */
    isCacheable?: boolean
    /** What `forward` received; the cache stores these bytes if no plugin changed the reply. */
    received?: { readonly reply: Reply; readonly bytes?: Uint8Array }
  }
}

/** Restricts a `Repeat` whose response depends on the client, as one from `autopath` does. */
export interface RepeatCondition {
  /** Reports whether this client would still get the same response. */
  holdsFor(client: PeerAddress): boolean
  /** Updates the metrics for one resent response. */
  count(): void
}

/** Permission to send a cached response again without calling any plugin. */
export interface Repeat {
  /**
   * Counts a cache hit and returns the current TTL of the records, in seconds. Once it returns `undefined`, the
   * permission has ended for good and the query must go through the plugin chain.
   */
  take(): number | undefined
  /** Calls back, once for each distinct listener, when the cache entry is evicted or replaced. */
  onEnd?(listener: (repeat: Repeat) => void): void
}

/** The listener, zone and view that handle a query. Metrics use them as labels. */
export interface ServerFacts {
  /** The listener's address, such as `dns://:53`. */
  readonly server: string
  readonly zone: Name
  readonly view: string
  /**
   * Whether the block has the prometheus plugin. Queries that are refused before a block is chosen are always counted.
   */
  readonly isMeasured: boolean
  /** Set if the responses of the kubernetes plugin in this block may be pre-encoded. */
  readonly hot?: {
    readonly index: ZoneIndex
    readonly options: ZoneOptions
    /** Whether `loadbalance` shuffles the address records. */
    readonly isShuffled: boolean
    /** The clock by which pre-encoded responses expire. */
    readonly nowMs?: () => number
    /** The plugin's zones whose responses may be pre-encoded. */
    readonly zones: readonly Name[]
    /** The plugins that a pre-encoded response bypasses. */
    readonly skipped?: SkippedPlugins
  }
  /** In a block with `autopath`, the equivalent of `hot` for the queries that `autopath` passes down the chain. */
  readonly searched?: ServerFacts['hot']
  /** Set if the cache's replies reach the client unchanged apart from the order of records. */
  readonly cached?: {
    readonly isShuffled: boolean
    readonly skipped?: SkippedPlugins
    /** Set if `autopath` may change the replies. Only those with a `RepeatCondition` may then be resent. */
    readonly needsCondition?: boolean
  }
}

/** An upstream's response, or the error that prevented one. */
export type ExchangeResult =
  | {
      readonly kind: 'reply'
      readonly reply: Reply
      /** The question section of the response, if it has one. */
      readonly question?: { name: Name; type: number; class: number }
      readonly bytes?: Uint8Array
    }
  /**
   * `wasCached` means that the exchange failed on a reused connection, which the upstream may have closed meanwhile.
   */
  | { readonly kind: 'error'; readonly error: string; readonly isTimeout: boolean; readonly wasCached: boolean }

/** One upstream of the forward plugin. */
export interface Upstream {
  readonly transport: 'dns' | 'tls' | 'https'
  readonly address: string
  readonly port: number
  readonly serverName?: string
}

/** How to send one query to an upstream. Times are in milliseconds. */
export interface ExchangeOptions {
  readonly useTcp: boolean
  /** Whether the records may stay in wire format, in `Reply.encoded`. */
  readonly acceptsEncoded?: boolean
  readonly timeoutMs: number
  /** The timeout for the TLS handshake, which runs before `timeoutMs` starts. The default is `timeoutMs`. */
  readonly handshakeTimeoutMs?: number
  /** How long an idle connection is kept for reuse. */
  readonly expireMs: number
  /** The maximum age at which a connection is reused. 0 or absent means no limit. */
  readonly maxAgeMs?: number
  /** The maximum number of idle connections. */
  readonly maxIdle: number
  readonly tls?: { readonly cert?: string; readonly key?: string; readonly ca?: string }
  readonly sourceAddress?: string
  readonly method?: 'GET' | 'POST'
}

/** Where plugins record metrics. `metricDefinitions` lists the names and their labels. */
export interface MetricsPort {
  add(name: string, labels: readonly string[], amount?: number): void
  /** Returns a counter that can be kept and incremented without another lookup. */
  counter(name: string, labels: readonly string[]): { value: number }
  set(name: string, labels: readonly string[], value: number): void
  observe(name: string, labels: readonly string[], value: number): void
}

/** All I/O that plugins use: the clock, timers, files, logs, metrics, upstreams and the API server. */
export interface Ports {
  /** Returns milliseconds since the epoch from a monotonic clock, which measures TTLs and timeouts. */
  nowMs(): number
  /** Returns the system time, for dates. The default is `nowMs`. */
  wallMs?(): number
  /** Returns a random number x with 0 ≤ x < 1. */
  random(): number
  /**
   * Like `random`, but cryptographically secure, for values that a client must not predict. The default is `random`.
   */
  secureRandom?(): number
  log(level: 'debug' | 'info' | 'warning' | 'error', message: string): void
  /** Present when the log is structured: writes a query log line with its fields. */
  logQuery?(message: string, fields: { readonly [name: string]: string | number | boolean | null }): void
  readonly metrics: MetricsPort
  /** The memory limit of each `cache` plugin. If absent, only its configured capacity applies. */
  readonly cacheBytes?: number
  /** The memory budget for queries that wait for an upstream. If absent, only `max_concurrent` applies. */
  readonly pendingQueries?: ByteBudget
  /** Returns the addresses of a network interface named in `bind`, or `undefined` if it does not exist. */
  interfaceAddresses?(name: string): readonly string[] | undefined
  /** Calls back after a delay; the returned function cancels. */
  schedule(delayMs: number, callback: () => void): () => void
  /** Returns the text of a file, or `undefined` if it cannot be read. */
  readFile(path: string): string | undefined
  /** Returns the bytes of a file. It is preferred for zone files, which need not be UTF-8. */
  readBytes?(path: string): Uint8Array | undefined
  /** Returns why the last read of this path failed. Without this method, an unreadable file is treated as missing. */
  fileError?(path: string): { readonly message: string; readonly isAbsent: boolean } | undefined
  /**
   * Returns a file's size and modification time as one string, to detect changes, or `undefined` if the file is
   * missing.
   */
  fileStamp(path: string): string | undefined
  /** Returns the paths of the files below a directory, relative to that directory. */
  listDirectory(path: string): readonly string[]
  /** Feeds the objects of a cluster into an index until closed. */
  watchCluster(request: WatchRequest, index: ZoneIndex): { close(): void }
  /**
   * Is used instead of `watchCluster` if present. Returns an index that the daemon keeps up to date, and that may
   * predate the plugin. `keepsZones` says whether the index must store the topology zones of endpoints. `close` removes
   * the listeners that this caller registered.
   */
  sharedIndex?(request: WatchRequest, keepsZones: boolean): { readonly index: ZoneIndex; close(): void }
  /** Feeds objects to the plugin of this name in a server block, until closed. */
  watchObjects?(
    resource: WatchedResource,
    sink: ObjectSink,
    reader: { readonly name: string; readonly block: BlockFacts },
  ): { close(): void }
  /** Returns the addresses of a host name that was resolved before the plugins were created. The list may be empty. */
  hostAddresses(host: string): readonly string[]
  /**
   * Resolves a name with the system's name servers. The result is empty if there are no addresses or the lookup fails.
   * Absent offline.
   */
  resolveHost?(name: Name): Promise<readonly string[]>
  exchange(upstream: Upstream, query: Query, options: ExchangeOptions): Promise<ExchangeResult>
  /** Frees the socket of an exchange whose result is no longer wanted. */
  abandonExchange?(upstream: Upstream, query: Query): void
  /**
   * Sends a HINFO query for `name` to this server once a second, until it is answered or 30 s have passed. The returned
   * function stops the probe. `probe` selects the server block to query, and is notified before each attempt.
   */
  probeLoop(name: Name, answered: () => void, probe?: { readonly block: BlockFacts; onAttempt(): void }): () => void
  /** Returns the addresses of the server's interfaces, except loopback. */
  localAddresses(): readonly string[]
  hostName(): string
  /** Called after each internal lookup (`Context.lookup`), so that it can be counted in metrics. */
  askedItself?(
    query: Query,
    facts: ServerFacts,
    answer: { readonly reply?: Reply; readonly plugin: string },
    durationMs: number,
  ): void
  /** Exits the process with a message. Only the `loop` plugin calls it. */
  fatal(message: string): void
}

/**
 * Declares a built-in plugin. It returns its argument, and exists only to infer the type of the configuration. Custom
 * plugins use the public `definePlugin` of extension/define-plugin.ts instead, as in this example.
 *
 * @example
 * ```ts
 * import { definePlugin, pluginKit as dns } from '@kubewire/dns-core'
 *
 * const mail = definePlugin({
 *   name: 'mail',
 *   create: () => ({
 *     handle({ name, type }) {
 *       if (type !== dns.rrType.MX) return dns.next
 *       return dns.reply({ answers: [{ name, type: 'MX', ttl: 30, data: { exchange: 'mail.example.org' } }] })
 *     },
 *   }),
 * })
 * ```
 */
export function definePlugin<C>(definition: PluginDefinition<C>): PluginDefinition<C> {
  return definition
}

/** A plugin definition with any configuration type. */
export type AnyPluginDefinition = PluginDefinition<unknown>
