// Bounds the memory of the DNS server. `ByteBudget` counts the bytes that are reserved against one limit.
// `divideMemory` divides the process's memory limit among the structures that grow with traffic, and leaves the
// remainder for the runtime, the cluster's objects and uncollected garbage.

import { createFairHolder, type FairHolder, type HolderState } from './fair-holder.ts'
import { WaitingList } from './waiting-list.ts'

/**
 * A memory budget that several users reserve bytes from. Bytes reserved with `take` stay reserved until they are
 * released. Bytes reserved through a `holder` can also be evicted to make room for another holder.
 *
 * @beta
 */
export class ByteBudget {
  readonly total: number
  private free: number
  /** The holders (see `holder`) that currently have a reservation. */
  private readonly activeHolders = new WaitingList<HolderState>()

  constructor(bytes: number) {
    this.total = bytes
    this.free = bytes
  }

  /** Reserves bytes. Returns false and reserves nothing if they do not fit. */
  take(bytes: number): boolean {
    if (bytes > this.free) return false
    this.free -= bytes
    return true
  }

  release(bytes: number): void {
    this.free += bytes
  }

  /**
   * Creates a holder: one user of the budget, such as a plugin, that may reserve all free bytes. When the budget is
   * full, holders with fewer bytes can evict its reservations.
   */
  holder(): FairHolder {
    return createFairHolder(this, this.activeHolders)
  }
}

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
