// Bounds the memory of the DNS server. `divideMemory` divides the process's memory limit among the structures that grow
// with traffic, and leaves the remainder for the runtime, the cluster's objects and uncollected garbage. A `ByteBudget`
// counts the bytes that are reserved against one part of the limit.

import { ByteBudget } from './byte-budget.ts'

/** How much memory, and how many connections, each part of a server may use. @beta */
export interface MemoryLimits {
  /** The total for all `cache` plugins. */
  readonly cacheBytes: number
  /** The total for the response bytes that all listeners store to answer repeated queries without running plugins. */
  readonly hotBytes: number
  /** Queries that wait for an upstream. */
  readonly pendingQueries: ByteBudget
  /** Unprocessed input and unsent output of client connections. */
  readonly streamBuffers: ByteBudget
  /** Plain TCP connections of one listener. */
  readonly clientConnections: number
  /** TLS connections of one listener. */
  readonly tlsConnections: number
  /** TCP or TLS connections to one upstream. */
  readonly upstreamConnections: number
}

const kibibyte = 1024
const mebibyte = 1024 * kibibyte

/** Divides a process's memory limit among caches, waiting queries and connections. It defaults to 4 GiB. @beta */
export function divideMemory(limitBytes: number = 2 ** 32): MemoryLimits {
  return {
    cacheBytes: limitBytes / 10,
    hotBytes: Math.min(32 * mebibyte, limitBytes / 20),
    pendingQueries: new ByteBudget(limitBytes / 10),
    streamBuffers: new ByteBudget(limitBytes / 20),
    // Allow one connection for each 64 KiB (TCP), 256 KiB (TLS) or 512 KiB (upstream) of the limit, up to a fixed
    // maximum.
    clientConnections: Math.min(16_384, Math.ceil(limitBytes / (64 * kibibyte))),
    tlsConnections: Math.min(16_384, Math.ceil(limitBytes / (256 * kibibyte))),
    upstreamConnections: Math.min(1024, Math.ceil(limitBytes / (512 * kibibyte))),
  }
}
