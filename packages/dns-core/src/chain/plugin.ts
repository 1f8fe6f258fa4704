// The interface of a running plugin, and the context in which it handles a query. A `PluginDefinition`
// (plugin-definition.ts) creates the plugin.
//
// A typical plugin needs only `handle`, which returns an `Outcome`: a reply, a failure, a drop, or `next` to pass the
// query on. `Eventually<T>` is a T or a promise of one.
//
// Many of the other members exist for pre-encoded responses: stored response bytes with which the server answers a
// repeated query without running the plugin chain (the "hot" path). The server stores the answers of two plugins,
// kubernetes and cache. Each plugin that runs before those declares when it may be bypassed: always (`isTransparent`),
// or for one name and type (`ignores`). With `treatsAlike`, it also lets one stored NXDOMAIN answer for a whole suffix.

import type { ZoneIndex } from '../kube/zone-index.ts'
import type { ZoneOptions } from '../kube/zone-options.ts'
import type { Name } from '../message/name.ts'
import type { Eventually, Outcome } from '../message/outcome.ts'
import type { PeerAddress, Query } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import type { Reply } from '../message/reply.ts'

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
  /**
   * Whether an IXFR client whose SOA serial is greater than the zone's counts as up to date. By default, only an equal
   * serial does. This is a setting because CoreDNS's plugins differ.
   */
  readonly takesLaterSerials?: boolean
  /** Adds metadata labels for plugins such as `log` and `rewrite`. Their values are computed on demand. */
  metadata?(query: Query, labels: MetadataLabels): void
  /** Reports whether this plugin's server block should handle the query. The `view` plugin implements it. */
  admits?(query: Query, labels: MetadataLabels): boolean
  /** Lets the plugin find the others of its server block, in chain order. It is called once, after all are created. */
  join?(plugins: readonly { readonly name: string; readonly plugin: Plugin }[]): void
  /**
   * Whether the plugin leaves the answers of later plugins unchanged apart from their order, so that pre-encoded
   * responses may bypass it. If this is a function, it is called for each zone of the kubernetes plugin.
   */
  readonly isTransparent?: boolean | ((zone: Name) => boolean)
  /**
   * Whether `handle` always calls `context.next` and returns its outcome, possibly edited. The chain then need not
   * process that outcome again, which saves a promise for each waiting query.
   */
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
  /** Set by a plugin whose only effect is to cap the UDP size that clients advertise. The value is that cap. */
  readonly maxUdpBytes?: number
  /**
   * For a plugin that only logs: returns the function to call each time this reply is resent without running the chain.
   */
  loggerFor?(query: Query, reply: Reply): QueryLogger | undefined
  /** Present if the plugin watches Kubernetes objects through `Ports.watchObjects` and answers from them. */
  readonly inputs?: ClusterInputs
  close?(): void
}

/** The state of the objects that a plugin reads. */
export interface ClusterInputs {
  hasSynced(): boolean
  /** Registers a listener to call whenever an earlier answer of the plugin may be outdated. */
  onChange(listener: () => void): void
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
  /** Calls the later plugins and returns their outcome. Its kind is never `next` ("pass the query on"). */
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
  /** Notes on how the reply was produced, which the chain and the plugins fill in while they handle the query. */
  readonly answeredBy: {
    /** The name of the plugin that answered. The chain sets it. */
    plugin: string
    /** The permission, set by `cache`, to answer a repeat of the query without running the plugins. */
    repeat?: ResendPermit
    /** Set by `autopath` if the reply may be resent only to certain clients. */
    condition?: ResendCondition
    /** The query as `rewrite` modified it. */
    rewritten?: Query
    /** The error message of a failure that `rewrite` turned into a reply. */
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

/** Restricts a `ResendPermit` whose response depends on the client, as one from `autopath` does. */
export interface ResendCondition {
  /** Reports whether this client would still get the same response. */
  holdsFor(client: PeerAddress): boolean
  /** Updates the metrics for one resent response. */
  count(): void
}

/** Permission to send a cached response again without calling any plugin. */
export interface ResendPermit {
  /**
   * Counts a cache hit and returns the current TTL of the records, in seconds. Once it returns `undefined`, the
   * permission has ended for good and the query must go through the plugin chain.
   */
  take(): number | undefined
  /** Calls back, once for each distinct listener, when the cache entry is evicted or replaced. */
  onEnd?(listener: (repeat: ResendPermit) => void): void
}

/**
 * The listener, zone and view that handle a query, which metrics use as labels, and which of the server block's
 * responses may be pre-encoded.
 */
export interface ServerFacts {
  /** The listener's address, such as `dns://:53`. */
  readonly server: string
  readonly zone: Name
  readonly view: string
  /**
   * Whether the block has the prometheus plugin. Queries that are refused before a block is chosen are always counted.
   */
  readonly isMeasured: boolean
  /** Set if the responses of the kubernetes plugin in this block may be pre-encoded for the fast ("hot") path. */
  readonly hot?: {
    /** The cluster's names and addresses, from which the plugin answers. */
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
  /**
   * Like `hot`, but for the queries that `autopath` generates from a client's search path. `autopath` and `cache` use
   * it to recognize names that cannot exist.
   */
  readonly searched?: ServerFacts['hot']
  /**
   * Set if the replies of the `cache` plugin may be pre-encoded. `isShuffled` and `skipped` mean the same as in `hot`.
   */
  readonly cached?: {
    readonly isShuffled: boolean
    readonly skipped?: SkippedPlugins
    /** Set if `autopath` may change the replies. Only those with a `ResendCondition` may then be resent. */
    readonly needsCondition?: boolean
  }
}
