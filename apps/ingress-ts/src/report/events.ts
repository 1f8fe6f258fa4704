// Writes Kubernetes Events for all parts of the controller. Delivery is best effort: the queue is bounded, a failed
// write is not retried, and a repeated Event about the same version of an object is suppressed for up to ten minutes.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import { type Cluster, resourcePath } from '@kubewire/informer'
import { Events } from '@kubewire/informer/resources'
import type { KubeObject } from '@kubewire/kube-model'
import { limitByNamespace } from '../cluster/limit-parallel.ts'

/** An Event to write about an object. */
export interface EventInput {
  readonly object: KubeObject
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
}

/** Queues Events, and writes them in the background. */
export interface EventWriter {
  /** Queues an Event, unless it is a recent duplicate or its namespace's queue is full. */
  record(event: EventInput): void
}

/** The maximum number of queued Events per namespace. Further ones are dropped. */
const maxQueuedPerNamespace = 1000
/** How many recent Events are remembered to suppress duplicates. */
const maxRecentEvents = 2000
const duplicateWindowMs = 10 * 60 * 1000

/** Creates a writer. `host` becomes the Events' `source.host`. Failures are logged at debug level only. */
export function createEventWriter(cluster: Cluster, host: string, log: Log): EventWriter {
  // When each recent Event was queued, oldest first.
  const recentEventTimes = new Map<string, number>()
  // The number of queued Events per namespace.
  const queuedByNamespace = new Map<string, number>()
  // At most one write runs at a time for each namespace, and four in total.
  const limit = limitByNamespace(1, 4)
  const forgetOldest = (nowMs: number): void => {
    for (const [key, atMs] of recentEventTimes) {
      const hasExpired = nowMs - atMs >= duplicateWindowMs
      const isOverLimit = recentEventTimes.size > maxRecentEvents
      if (!hasExpired && !isOverLimit) return
      recentEventTimes.delete(key)
    }
  }
  return {
    record: (event) => {
      const key = duplicateKeyOf(event)
      const nowMs = systemClock.nowMs()
      forgetOldest(nowMs)
      const { namespace = '' } = event.object.metadata ?? {}
      const count = queuedByNamespace.get(namespace) ?? 0
      if (recentEventTimes.has(key) || count >= maxQueuedPerNamespace) return
      recentEventTimes.set(key, nowMs)
      queuedByNamespace.set(namespace, count + 1)
      void limit(namespace, () => postEvent(cluster, event, host))
        .catch((error: unknown) => log.debug('event', { error: String(error) }))
        .finally(() => {
          const remaining = (queuedByNamespace.get(namespace) ?? 1) - 1
          if (remaining === 0) queuedByNamespace.delete(namespace)
          else queuedByNamespace.set(namespace, remaining)
        })
    },
  }
}

/** Events with the same key are duplicates. */
function duplicateKeyOf({ object: { metadata }, reason, message }: EventInput): string {
  return [metadata?.namespace, metadata?.name, metadata?.uid, metadata?.resourceVersion, reason, message].join('\n')
}

async function postEvent(cluster: Cluster, { object, type, reason, message }: EventInput, host: string): Promise<void> {
  const { name = '', namespace = 'default', uid, resourceVersion } = object.metadata ?? {}
  const now = new Date()
  // The timestamps of an Event have whole seconds.
  const stamp = now.toISOString().replace(/\.\d+/, '')
  await cluster.request({
    method: 'POST',
    path: resourcePath(Events, { namespace }),
    body: {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: {
        // The time and a random suffix make the name unique. The object's name is cut to stay within 253 characters.
        name: `${name.slice(0, 200)}.${now.getTime().toString(16)}${Math.random().toString(16).slice(2, 8)}`,
        namespace,
      },
      involvedObject: { apiVersion: object.apiVersion, kind: object.kind, namespace, name, uid, resourceVersion },
      type,
      reason,
      message: message.slice(0, 1024),
      // This is the component name that ingress-nginx uses.
      source: { component: 'nginx-ingress-controller', host },
      firstTimestamp: stamp,
      lastTimestamp: stamp,
      count: 1,
    },
  })
}
