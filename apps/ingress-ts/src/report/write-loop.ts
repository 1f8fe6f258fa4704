// A loop that plans writes to the API server when it is marked dirty. The Gateway API writers have one for each kind of
// write.

import { createSyncLoop, type Log, type SyncLoop } from '@kubewire/daemon-kit'
import { createWriteQueue, type WriteQueue } from './write-queue.ts'

/**
 * Creates a loop that calls `plan` at most every 100 ms. `plan` puts the writes into the queue, which sends and retries
 * them. `what` names the written thing in log lines.
 */
export function createWriteLoop(
  what: string,
  log: Log,
  plan: (queue: WriteQueue) => void,
): Pick<SyncLoop, 'markDirty' | 'close'> {
  const queue = createWriteQueue(what, log)
  const loop = createSyncLoop({
    minIntervalMs: 100,
    snapshot: () => queue,
    plan,
    // There is nothing to apply, because the queue sends the writes itself.
    apply: async () => {},
    onFailure: (error) => log.warn(`failed to compute ${what}, retrying`, { error: String(error) }),
  })
  return { markDirty: loop.markDirty, close: () => loop.close().then(queue.close) }
}
