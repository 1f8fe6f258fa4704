// Shares the memory budget for waiting DNS queries, so that one slow upstream or custom plugin cannot starve others.
// Each of them has an account, called a *holder*, through which its queries reserve bytes. Any holder may use the whole
// budget. When the budget is full, a new reservation can evict the oldest reservations of another holder; `victimFor`
// chooses which. A `WaitingList` is a list in insertion order, from which any element can be removed.

import { WaitingList, type WaitingListNode } from './waiting-list.ts'

/** A reservation of bytes in a `ByteBudget`, which lasts until it is released or evicted. @beta */
export interface Claim {
  /** Called when the reservation is evicted for another holder. The callback must free the memory. */
  onEvicted: () => void
  /** Returns the bytes to the budget. Does nothing after an eviction. */
  release(): void
}

/** One user of a `ByteBudget`. @beta */
export interface FairHolder {
  /**
   * Set by the holder's owner while its queries are expected to fail, for example after an upstream has timed out. The
   * holder's reservations are then evicted first, and it can evict only those of other failing holders.
   */
  isFailing: boolean
  /**
   * Reserves bytes, and evicts other holders' reservations if necessary. Returns `undefined` if that cannot make enough
   * room.
   */
  claim(bytes: number): Claim | undefined
}

/** A holder with the state that other holders need to evict from it. */
export interface HolderState extends FairHolder {
  /** The bytes that this holder has reserved. */
  used: number
  readonly claims: WaitingList<Claim>
}

interface ByteSource {
  take(bytes: number): boolean
  release(bytes: number): void
}

/**
 * Creates a holder of `budget`.
 *
 * @param activeHolders - the budget's holders that currently have a reservation. The new holder adds
 * itself with its first reservation, and removes itself when its last one ends.
 */
export function createFairHolder(budget: ByteSource, activeHolders: WaitingList<HolderState>): FairHolder {
  let activeNode: WaitingListNode<HolderState> | undefined
  const holder: HolderState = {
    isFailing: false,
    used: 0,
    claims: new WaitingList(),
    claim(bytes) {
      while (!budget.take(bytes)) {
        const oldest = victimFor(holder, bytes, activeHolders)?.claims.oldest
        if (oldest === undefined) return undefined
        oldest.release()
        oldest.onEvicted()
      }
      const claim: Claim = {
        onEvicted: ignore,
        release() {
          // `node`, declared below, is this claim's list entry. It is already gone after a release or an eviction.
          if (!holder.claims.remove(node)) return
          holder.used -= bytes
          budget.release(bytes)
          if (holder.claims.oldest === undefined && activeNode !== undefined) activeHolders.remove(activeNode)
        },
      }
      holder.used += bytes
      if (holder.claims.oldest === undefined) activeNode = activeHolders.add(holder)
      const node = holder.claims.add(claim)
      return claim
    },
  }
  return holder
}

function ignore(): void {}

/**
 * Chooses the holder to evict from, so that `holder` can reserve `bytes`. If `holder` is healthy, any failing holder
 * comes first. The next choice is the largest holder with the same `isFailing`, but only if it uses more than `holder`
 * would after the reservation.
 */
function victimFor(holder: HolderState, bytes: number, activeHolders: Iterable<HolderState>): HolderState | undefined {
  let largest: HolderState | undefined
  for (const other of activeHolders) {
    if (other.isFailing && !holder.isFailing) return other
    const bytesToExceed = largest?.used ?? holder.used + bytes
    if (other.isFailing === holder.isFailing && other.used > bytesToExceed) largest = other
  }
  return largest
}
