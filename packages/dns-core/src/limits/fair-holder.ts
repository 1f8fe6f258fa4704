// Shares a memory budget among *holders*, such as the upstreams and custom plugins that queries wait for. Any holder
// may use the whole budget. When it is full, a new reservation evicts the oldest one of a failing holder, or else of
// the holder that uses the most. `ByteBudget.holder` creates the holders.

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
   * Set while the holder's work is expected to fail. Its reservations are then evicted first, and it can evict only
   * those of other failing holders.
   */
  isFailing: boolean
  /**
   * Reserves bytes, and evicts other holders' reservations if necessary. Returns `undefined` if that cannot make enough
   * room.
   */
  claim(bytes: number): Claim | undefined
}

/** A holder with the state that other holders need to evict from it. */
export interface Holding extends FairHolder {
  /** The bytes that this holder has reserved. */
  used: number
  readonly claims: WaitingList<Claim>
}

interface Bytes {
  take(bytes: number): boolean
  release(bytes: number): void
}

/**
 * Creates a holder of `budget`.
 *
 * @param busy - the budget's holders that currently have a reservation
 */
export function createFairHolder(budget: Bytes, busy: WaitingList<Holding>): FairHolder {
  let busyNode: WaitingListNode<Holding> | undefined
  const own: Holding = {
    isFailing: false,
    used: 0,
    claims: new WaitingList(),
    claim(bytes) {
      while (!budget.take(bytes)) {
        const oldest = victimFor(own, bytes, busy)?.claims.oldest
        if (oldest === undefined) return undefined
        oldest.release()
        oldest.onEvicted()
      }
      const claim: Claim = {
        onEvicted: ignore,
        release() {
          if (!own.claims.remove(node)) return
          own.used -= bytes
          budget.release(bytes)
          if (own.claims.oldest === undefined && busyNode !== undefined) busy.remove(busyNode)
        },
      }
      own.used += bytes
      if (own.claims.oldest === undefined) busyNode = busy.add(own)
      const node = own.claims.add(claim)
      return claim
    },
  }
  return own
}

function ignore(): void {}

/**
 * Chooses the holder to evict from, so that `own` can reserve `bytes`. A healthy holder evicts from any failing one.
 * Otherwise it chooses the largest holder with the same `isFailing`, provided that this uses more than `own` would
 * after the reservation.
 */
function victimFor(own: Holding, bytes: number, busy: Iterable<Holding>): Holding | undefined {
  let largest: Holding | undefined
  for (const other of busy) {
    if (other.isFailing && !own.isFailing) return other
    if (other.isFailing === own.isFailing && other.used > (largest?.used ?? own.used + bytes)) largest = other
  }
  return largest
}
