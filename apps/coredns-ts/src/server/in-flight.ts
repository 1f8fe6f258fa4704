// The queries of this process that are not answered yet: shutdown waits for them, and zone transfers are bounded.

import { setTimeout as sleep } from 'node:timers/promises'
import { monotonicMs } from '../process/clock.ts'

/** Estimated memory of one record of a transfer that is being sent. */
const recordBytes = 200
const pollMs = 20

/** Counts queries that wait for a plugin or for a client to read. */
export class InFlight {
  queries = 0
  private transferBytes = 0
  private readonly maxTransferBytes: number
  private readonly onShed: () => void

  constructor(maxTransferBytes: number, onShed: () => void) {
    this.maxTransferBytes = maxTransferBytes
    this.onShed = onShed
  }

  /** Reserves memory for a transfer. One transfer is admitted whatever its size. */
  startTransfer(records: number): boolean {
    const fits = this.transferBytes === 0 || this.transferBytes + records * recordBytes <= this.maxTransferBytes
    if (fits) this.transferBytes += records * recordBytes
    else this.onShed()
    return fits
  }

  endTransfer(records: number): void {
    this.transferBytes -= records * recordBytes
  }

  /** Resolves when no query is waiting, or after `limitMs`. */
  async drain(limitMs: number): Promise<void> {
    if (this.queries === 0) return
    const endMs = monotonicMs() + limitMs
    while (this.queries > 0 && monotonicMs() < endMs) await sleep(pollMs)
    // TLS and HTTP/2 write the last replies on later turns of the event loop.
    await sleep(pollMs)
  }
}
