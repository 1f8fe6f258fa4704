// Shares the memory budget for waiting DNS queries, so that one slow upstream or custom plugin cannot starve others.
// Each of them is a *holder*, and each of its queries has a *claim* on some bytes. Any holder may use the whole budget.
// When the budget is full, a new claim can evict the oldest claims of another holder. A `WaitingList` is a list in
// insertion order, from which any element can be removed.

import { WaitingList, type WaitingListNode } from './waiting-list.ts'

/** A reservation of bytes in a `ByteBudget`, which lasts until it is released or evicted. @beta */
export interface Claim {
  /** Called when the claim is evicted for another holder. The callback must free the memory. */
  onEvicted: () => void
  /** Returns the bytes to the budget. Does nothing after an eviction. */
  release(): void
}

/** One user of a `ByteBudget`. @beta */
export interface FairHolder {
  /**
   * Set by the holder's owner while its queries are expected to fail, for example after an upstream has timed out. The
   * holder's claims are then evicted first, and it can evict only those of other failing holders.
   */
  isFailing: boolean
  /**
   * Reserves bytes, and evicts other holders' claims if necessary. Returns `undefined` if that cannot make enough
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

interface ReservableBytes {
  take(bytes: number): boolean
  release(bytes: number): void
}

/**
 * Creates a holder of `budget`.
 *
 * @param activeHolders - the budget's holders that currently have a claim. The new holder adds itself with its first
 * claim, and removes itself when its last one ends.
 */
export function createFairHolder(budget: ReservableBytes, activeHolders: WaitingList<HolderState>): FairHolder {
  let activeNode: WaitingListNode<HolderState> | undefined
  const holder: HolderState = {
    isFailing: false,
    used: 0,
    claims: new WaitingList(),
    claim: (bytes) => (takeByEvicting(budget, holder, bytes, activeHolders) ? addClaim(bytes) : undefined),
  }
  // Records a claim on bytes that have already been taken from the budget.
  const addClaim = (bytes: number): Claim => {
    const claim: Claim = { onEvicted: ignore, release: () => removeClaim(claimNode, bytes) }
    holder.used += bytes
    if (holder.claims.oldest === undefined) activeNode = activeHolders.add(holder)
    const claimNode = holder.claims.add(claim)
    return claim
  }
  // Returns a claim's bytes to the budget, unless the claim has already been released or evicted.
  const removeClaim = (claimNode: WaitingListNode<Claim>, bytes: number): void => {
    if (!holder.claims.remove(claimNode)) return
    holder.used -= bytes
    budget.release(bytes)
    if (holder.claims.oldest === undefined && activeNode !== undefined) activeHolders.remove(activeNode)
  }
  return holder
}

/** Takes bytes from the budget, and evicts other holders' claims until they fit. Returns false if they cannot fit. */
function takeByEvicting(
  budget: ReservableBytes,
  holder: HolderState,
  bytes: number,
  activeHolders: Iterable<HolderState>,
): boolean {
  while (!budget.take(bytes)) {
    const oldestClaim = chooseHolderToEvict(holder, bytes, activeHolders)?.claims.oldest
    if (oldestClaim === undefined) return false
    oldestClaim.release()
    oldestClaim.onEvicted()
  }
  return true
}

function ignore(): void {}

/**
 * Chooses the holder to evict from, so that `holder` can reserve `bytes`. If `holder` is healthy, any failing holder
 * comes first. The next choice is the largest holder with the same `isFailing`, but only if it uses more than `holder`
 * would after the claim.
 */
function chooseHolderToEvict(
  holder: HolderState,
  bytes: number,
  activeHolders: Iterable<HolderState>,
): HolderState | undefined {
  let largest: HolderState | undefined
  for (const other of activeHolders) {
    if (other.isFailing && !holder.isFailing) return other
    const bytesToExceed = largest?.used ?? holder.used + bytes
    if (other.isFailing === holder.isFailing && other.used > bytesToExceed) largest = other
  }
  return largest
}
