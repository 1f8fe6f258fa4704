// The interface through which plugins do all I/O, named `Ports` as in "ports and adapters". The daemon implements it
// with real sockets, files and watches. Tests and the CLI implement it in memory (server/plain-ports.ts).

import type { KubeObject } from '@kubewire/kube-model'
import type { BlockFacts } from '../corefile/directive.ts'
import type { WatchedResource, WatchRequest } from '../kube/cluster-view.ts'
import type { ZoneIndex } from '../kube/zone-index.ts'
import type { ByteBudget } from '../limits/memory-limits.ts'
import type { Name } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import type { Reply } from '../message/reply.ts'
import type { ServerFacts } from './plugin.ts'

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

/** An upstream's response, or the error that prevented one. */
export type ExchangeResult =
  | {
      readonly kind: 'reply'
      readonly reply: Reply
      /** The question section of the response, if it has one. */
      readonly question?: { name: Name; type: number; class: number }
      /** The response in wire format, as it was received. */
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
  /** Whether a plain DNS query goes over TCP instead of UDP. */
  readonly useTcp: boolean
  /** Whether the response's records may be left undecoded. They are then in `Reply.encoded`, in wire format. */
  readonly acceptsEncoded?: boolean
  /** How long to wait for the response. */
  readonly timeoutMs: number
  /** The timeout for the TLS handshake, which runs before `timeoutMs` starts. The default is `timeoutMs`. */
  readonly handshakeTimeoutMs?: number
  /** How long an idle connection is kept for reuse. */
  readonly expireMs: number
  /** The maximum age at which a connection is reused. 0 or absent means no limit. */
  readonly maxAgeMs?: number
  /** The maximum number of idle connections. */
  readonly maxIdle: number
  /** The paths of the client certificate, its key and the CA bundle, for an upstream that uses TLS. */
  readonly tls?: { readonly cert?: string; readonly key?: string; readonly ca?: string }
  /** The local address to send from. */
  readonly sourceAddress?: string
  /** The HTTP method, for DNS over HTTPS. */
  readonly method?: 'GET' | 'POST'
}

/** Records Prometheus metrics. `labels` has the label values, in the order that the metric's definition gives. */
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
  /** Feeds the objects of a cluster into the index from which the kubernetes plugin answers, until closed. */
  watchCluster(request: WatchRequest, index: ZoneIndex): { close(): void }
  /**
   * An alternative to `watchCluster`, which the kubernetes plugin prefers if present. The daemon owns the returned
   * index and keeps it up to date, so it may already be filled. `keepsZones` says whether the index must store each
   * endpoint's topology zone (not a DNS zone). `close` removes the change listeners that this caller added to it.
   */
  sharedIndex?(request: WatchRequest, keepsZones: boolean): { readonly index: ZoneIndex; close(): void }
  /** Feeds a resource's objects to `sink` until closed. `reader` identifies the calling plugin and its server block. */
  watchObjects?(
    resource: WatchedResource,
    sink: ObjectSink,
    reader: { readonly name: string; readonly block: BlockFacts },
  ): { close(): void }
  /** Returns the addresses of a host name that was resolved before the plugins were created. The list may be empty. */
  hostAddresses(host: string): readonly string[]
  /**
   * Resolves a name with the system's name servers. The result is empty if there are no addresses or the lookup fails.
   * The method is absent if the server runs without a network.
   */
  resolveHost?(name: Name): Promise<readonly string[]>
  /** Sends one query to an upstream and waits for its response. */
  exchange(upstream: Upstream, query: Query, options: ExchangeOptions): Promise<ExchangeResult>
  /** Frees the socket of an exchange whose result is no longer wanted. */
  abandonExchange?(upstream: Upstream, query: Query): void
  /**
   * Lets the `loop` plugin detect a forwarding loop. Sends a HINFO query for `name` to this server once a second, until
   * it is answered or 30 s have passed. `probe.block` is the server block to query, and `probe.onAttempt` is called
   * before each query. The returned function stops the queries.
   */
  probeLoop(name: Name, answered: () => void, probe?: { readonly block: BlockFacts; onAttempt(): void }): () => void
  /** Returns the addresses of the server's interfaces, except loopback. */
  localAddresses(): readonly string[]
  hostName(): string
  /**
   * Updates the metrics after a plugin has queried its own server, for example to resolve a CNAME target. `facts` has
   * the metric labels: the listener, zone and view.
   */
  askedItself?(
    query: Query,
    facts: ServerFacts,
    answer: { readonly reply?: Reply; readonly plugin: string },
    durationMs: number,
  ): void
  /** Exits the process with a message. Only the `loop` plugin calls it. */
  fatal(message: string): void
}
