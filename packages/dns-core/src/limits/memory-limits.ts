// Bounds the memory of the DNS server. `ByteBudget` counts the bytes that are reserved against one limit.
// `divideMemory` divides the process's memory limit among the structures that grow with traffic, and leaves the
// remainder for the runtime, the cluster's objects and uncollected garbage.

import { createFairHolder, type FairHolder, type HolderState } from './fair-holder.ts'
import { WaitingList } from './waiting-list.ts'

/** A part of a `ByteBudget` that other shares cannot use up. The deprecated `ByteBudget.share` creates it. @beta */
export interface BudgetShare {
  /** Reserves bytes. Returns false and reserves nothing if they do not fit. */
  take(bytes: number): boolean
  release(bytes: number): void
  /** Gives up the guarantee. Bytes that are still held can be released later. */
  close(): void
}

/**
 * A memory budget that several users reserve bytes from. Bytes reserved with `take` stay reserved until they are
 * released. Bytes reserved through a `holder` can also be evicted to make room for another holder.
 *
 * @beta
 */
export class ByteBudget {
  readonly total: number
  private free: number
  private readonly shares = new Set<{ readonly weight: number; used: number }>()
  private totalWeight = 0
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

  /**
   * Creates a share. Half of the budget is divided among the shares by weight, and no share can take another's part.
   * The other half is first come, first served. Direct calls of `take` and holders ignore these guarantees.
   *
   * @deprecated Since 0.2.0. Use `holder`: an idle share keeps memory that a busy one needs.
   */
  share(weight: number): BudgetShare {
    const thisShare = { weight, used: 0 }
    this.shares.add(thisShare)
    this.totalWeight += weight
    // Returns the part of a share's guarantee that it is not using.
    const unusedGuarantee = (share: typeof thisShare): number =>
      Math.max(0, (this.total * share.weight) / (2 * this.totalWeight) - share.used)
    const owedToOthers = (): number =>
      [...this.shares].reduce(
        (sum, otherShare) => sum + (otherShare === thisShare ? 0 : unusedGuarantee(otherShare)),
        0,
      )
    return {
      take: (bytes) => {
        // Beyond its own guarantee, a share may take only bytes that are not guaranteed to the others.
        const takesFromOthers = bytes > unusedGuarantee(thisShare) && bytes > this.free - owedToOthers()
        if (takesFromOthers || !this.take(bytes)) return false
        thisShare.used += bytes
        return true
      },
      release: (bytes) => {
        thisShare.used -= bytes
        this.release(bytes)
      },
      close: () => {
        if (this.shares.delete(thisShare)) this.totalWeight -= weight
      },
    }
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
