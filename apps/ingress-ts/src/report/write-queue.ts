// A work queue for writes to the API server, used by the status, Gateway API and host ownership writers. Each object
// has its own retry back-off, and each namespace a limited share of the concurrent requests, so a write that fails or
// hangs does not block the others.

import type { Log } from '@kubewire/daemon-kit'
import { createWorkQueue, rateLimiters, WatchError } from '@kubewire/informer'
import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { limitByNamespace } from '../cluster/limit-parallel.ts'

/** A pending write. The queue keeps at most one per object. */
export interface PendingApiWrite {
  readonly objectRef: ObjectRef
  /** Identifies what is written. If a failed write is queued again with the same fingerprint, it keeps its back-off. */
  readonly fingerprint: string
  readonly send: () => Promise<unknown>
}

export interface WriteQueue {
  /**
   * Replaces the pending writes with `writes`. If `isReplaced` is given, pending writes of objects for which it returns
   * false are kept.
   */
  replacePending(writes: Iterable<PendingApiWrite>, isReplaced?: (object: ObjectRef) => boolean): void
  /** Drops the pending writes, and waits for the requests in flight. */
  close(): Promise<void>
}

/** Creates a queue. `resourceDescription` completes "failed to update …" in the log. */
export function createWriteQueue(resourceDescription: string, log: Log): WriteQueue {
  // Like client-go's workqueue, it contains only keys, here `KIND namespace/name`. The writes are in `pendingWrites`.
  const queue = createWorkQueue<string>({ rateLimiter: rateLimiters.exponential({ baseMs: 250, maxMs: 30_000 }) })
  // At most 8 concurrent requests per namespace, and 32 in total.
  const limit = limitByNamespace(8, 32)
  const pendingWrites = new Map<string, PendingApiWrite>()
  // The last error of each object, so that a repeat is logged only at debug level.
  const lastErrors = new Map<string, string>()
  const attempt = async (key: string): Promise<void> => {
    // `undefined` if `replacePending` has dropped the write since its key was queued.
    const write = pendingWrites.get(key)
    try {
      await write?.send()
    } catch (error) {
      // A 404 or 409 is not retried: the object was deleted or changed, and its watch event makes the caller compute
      // its writes again.
      const isOutdated = error instanceof WatchError && [404, 409].includes(error.status?.code ?? 0)
      if (!isOutdated) {
        const level = lastErrors.get(key) === String(error) ? 'debug' : 'warn'
        lastErrors.set(key, String(error))
        log[level](`failed to update ${resourceDescription}, retrying`, { object: key, error: String(error) })
        return queue.addRateLimited(key)
      }
    }
    const wasReplacedInFlight = pendingWrites.get(key)?.fingerprint !== write?.fingerprint
    if (!wasReplacedInFlight) pendingWrites.delete(key)
    lastErrors.delete(key)
    queue.forget(key)
  }
  const dispatch = async (key: string): Promise<void> => {
    await limit(pendingWrites.get(key)?.objectRef.namespace ?? '', () => attempt(key))
    queue.done(key)
  }
  const dispatchUntilClosed = async (): Promise<void> => {
    for (let key = await queue.take(); key !== undefined; key = await queue.take()) void dispatch(key)
  }
  void dispatchUntilClosed()
  return {
    replacePending: (writes, isReplaced = () => true) => {
      const wanted = new Map(Array.from(writes, (write) => [printRef(write.objectRef), write]))
      for (const [key, { objectRef }] of pendingWrites)
        if (!wanted.has(key) && isReplaced(objectRef)) pendingWrites.delete(key)
      for (const [key, write] of wanted) {
        const isNew = pendingWrites.get(key)?.fingerprint !== write.fingerprint
        pendingWrites.set(key, write)
        if (isNew) queue.add(key)
      }
    },
    close: () => {
      pendingWrites.clear()
      return queue.shutDown({ isDraining: true })
    },
  }
}
