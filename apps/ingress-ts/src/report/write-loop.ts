// A reconcile loop for one kind of write to the API server, such as Gateway API statuses or GatewayClass finalizers.
// Its owner calls `markDirty` after a change, and the loop then computes which writes are needed.

import { createSyncLoop, type Log, type SyncLoop } from '@kubewire/daemon-kit'
import { createWriteQueue, type WriteQueue } from './write-queue.ts'

/**
 * Creates a loop that calls `plan` after `markDirty`, at most every 100 ms. `plan` adds the writes to a queue, which
 * sends and retries them. `resourceDescription` names the written thing in log lines, such as `a Gateway API status`.
 */
export function createWriteLoop(
  resourceDescription: string,
  log: Log,
  plan: (queue: WriteQueue) => void,
): Pick<SyncLoop, 'markDirty' | 'close'> {
  const queue = createWriteQueue(resourceDescription, log)
  const loop = createSyncLoop({
    minIntervalMs: 100,
    // Each run calls `snapshot`, `plan` and `apply` in turn. The result of `snapshot` is the argument of `plan`.
    snapshot: () => queue,
    plan,
    // There is nothing to apply, because the queue sends the writes itself.
    apply: async () => {},
    onFailure: (error) => log.warn(`failed to compute ${resourceDescription}, retrying`, { error: String(error) }),
  })
  return { markDirty: loop.markDirty, close: () => loop.close().then(queue.close) }
}
