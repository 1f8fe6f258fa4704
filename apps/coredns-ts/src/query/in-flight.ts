// Tracks the unanswered queries of this process, so that shutdown can wait for them, and limits the memory of
// concurrent zone transfers. `answerThroughPlugins` updates the counts.

import { setTimeout as sleep } from 'node:timers/promises'
import { monotonicMs } from '../process/clock.ts'

/** The estimated memory use of one record in a zone transfer that is being sent. */
const recordBytes = 200
const pollMs = 20

/** The unfinished queries, and the memory that is reserved for zone transfers. */
export class InFlightQueries {
  /** The number of queries that are waiting for a plugin, or for the client to read a zone transfer. */
  queryCount = 0
  private transferBytes = 0
  private readonly maxTransferBytes: number
  /** Called for each zone transfer that is rejected for lack of memory. */
  private readonly onTransferRejected: () => void

  constructor(maxTransferBytes: number, onTransferRejected: () => void) {
    this.maxTransferBytes = maxTransferBytes
    this.onTransferRejected = onTransferRejected
  }

  /**
   * Reserves memory for a zone transfer, and returns false if it does not fit. A transfer of any size is admitted if no
   * other is running.
   */
  tryReserveTransfer(records: number): boolean {
    const fits = this.transferBytes === 0 || this.transferBytes + records * recordBytes <= this.maxTransferBytes
    if (fits) this.transferBytes += records * recordBytes
    else this.onTransferRejected()
    return fits
  }

  /** Releases the memory that a successful `tryReserveTransfer` reserved for the same number of records. */
  releaseTransfer(records: number): void {
    this.transferBytes -= records * recordBytes
  }

  /** Waits up to about `limitMs` for the queries to finish, and then briefly for their replies to be written. */
  async drain(limitMs: number): Promise<void> {
    if (this.queryCount === 0) return
    const endMs = monotonicMs() + limitMs
    while (this.queryCount > 0 && monotonicMs() < endMs) await sleep(pollMs)
    // TLS and HTTP/2 write the last replies on later turns of the event loop.
    await sleep(pollMs)
  }
}
