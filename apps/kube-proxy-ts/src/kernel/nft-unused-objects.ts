// Tracks and deletes the objects in the proxy's nftables table that no rule uses and that are not foreign changes:
//
// - The chains that a sync has only flushed, on a kernel that cannot delete them in the same transaction.
// - Whatever a refill has left behind. Only a listing shows their names.

import type { Clock } from '@kubewire/daemon-kit'
import { type ListedTable, type NftTable, parseNftListing } from '@kubewire/iptables-gen'
import {
  findUnwantedObjects,
  type NftObjectName,
  nftTableName,
  printNftObjectRemoval,
  printNftRemoval,
} from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import type { Nft } from './nft.ts'

export interface UnusedObjectsOptions {
  readonly family: IpFamily
  readonly nft: Pick<Nft, 'load'>
  readonly clock: Pick<Clock, 'nowMs'>
  /** Called when nft fails to delete unused objects. */
  readonly onCleanupFailure: () => void
}

export interface UnusedObjects {
  /** Records the chains that a sync has flushed, and deletes those of earlier syncs that are due and still unused. */
  deleteFlushedChains(justFlushed: readonly string[], wanted: NftTable): Promise<void>
  /** Records whether the table may have unused objects with unknown names. */
  setAwaitsListing(awaitsListing: boolean): void
  awaitsListing(): boolean
  /** Forgets the flushed chains, after a sync that has rewritten the whole table. */
  forgetFlushedChains(): void
  /** Returns the listed table without its unused objects. */
  omitFrom(listed: ListedTable, wanted: NftTable): ListedTable
  /** Deletes what a refill has left behind, given the output of `nft list table`. */
  deleteAfterRefill(listing: string, wanted: NftTable): Promise<void>
  /**
   * Deletes the named counters for localhost NodePorts that kube-proxy may have left in the table. Removing the rules
   * that refer to them does not delete them. Never rejects.
   */
  deleteCounters(listing: string): Promise<void>
}

// The delay between flushing an unused chain and deleting it, the same as in kube-proxy.
const removalDelayMs = 1000

export function createUnusedObjects({ family, nft, clock, onCleanupFailure }: UnusedObjectsOptions): UnusedObjects {
  const flushedAtMs = new Map<string, number>()
  let awaitsListing = false
  const loadRemoval = (text: string): Promise<void> =>
    nft.load(text).catch((error: unknown) => {
      onCleanupFailure()
      throw error
    })
  // A refill empties every chain, so a chain with rules is a foreign change. Only a base chain's hook remains listed.
  const findLeftByRefill = (listed: ListedTable, wanted: NftTable): readonly NftObjectName[] =>
    findUnwantedObjects(listed, wanted).filter(
      ({ kind, name }) => kind !== 'chain' || listed.chains[name]?.every((line) => line.startsWith('type ')),
    )
  const deleteCounters = async (listing: string): Promise<void> => {
    const table = `${family === 4 ? 'ip' : 'ip6'} ${nftTableName}`
    const counters = [...listing.matchAll(/^\tcounter (localhost-nodeport-[\w-]+) \{$/gm)]
    if (counters.length === 0) return
    // Ignore a failure: a leftover counter is harmless, and the next full sync tries again.
    await nft.load(counters.map(([, name]) => `delete counter ${table} ${name}\n`).join('')).catch(() => {})
  }
  return {
    async deleteFlushedChains(justFlushed, wanted) {
      const nowMs = clock.nowMs()
      const due = [...flushedAtMs].filter(([, atMs]) => nowMs - atMs >= removalDelayMs).map(([name]) => name)
      for (const name of due) flushedAtMs.delete(name)
      for (const name of justFlushed) flushedAtMs.set(name, nowMs)
      const unwanted = due.filter((name) => !wanted.chains.has(name))
      if (unwanted.length > 0) await loadRemoval(printNftRemoval(unwanted, family))
    },
    setAwaitsListing(value) {
      awaitsListing = value
    },
    awaitsListing: () => awaitsListing,
    forgetFlushedChains: () => flushedAtMs.clear(),
    omitFrom(listed, wanted) {
      const leftByRefill = awaitsListing ? findLeftByRefill(listed, wanted) : []
      const flushed = [...flushedAtMs.keys()].filter((name) => !wanted.chains.has(name))
      const unused = new Set([...leftByRefill.map(({ name }) => name), ...flushed])
      const omit = <T>(byName: Readonly<Record<string, T>>): Record<string, T> =>
        Object.fromEntries(Object.entries(byName).filter(([name]) => !unused.has(name)))
      return { chains: omit(listed.chains), sets: omit(listed.sets), maps: omit(listed.maps) }
    },
    async deleteAfterRefill(listing, wanted) {
      if (!awaitsListing) return
      // If the deletion fails, the next audit reports the objects, and a full sync deletes them.
      awaitsListing = false
      const objects = findLeftByRefill(parseNftListing(listing), wanted).filter(({ name }) => !flushedAtMs.has(name))
      if (objects.length > 0) await loadRemoval(printNftObjectRemoval(objects, family))
      await deleteCounters(listing)
    },
    deleteCounters,
  }
}
