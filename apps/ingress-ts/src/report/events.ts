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
const waitingLimit = 1000
/** How many recent Events are remembered to suppress duplicates. */
const rememberedLimit = 2000
const suppressMs = 10 * 60 * 1000

/** Creates a writer. `host` becomes the Events' `source.host`. Failures are logged at debug level only. */
export function createEventWriter(cluster: Cluster, host: string, log: Log): EventWriter {
  // When each recent Event was queued, oldest first.
  const recorded = new Map<string, number>()
  // The number of queued Events per namespace.
  const waiting = new Map<string, number>()
  // At most one write runs at a time for each namespace, and four in total.
  const limit = limitByNamespace(1, 4)
  const forgetOldest = (nowMs: number): void => {
    for (const [key, atMs] of recorded) {
      const hasExpired = nowMs - atMs >= suppressMs
      const isOverLimit = recorded.size > rememberedLimit
      if (!hasExpired && !isOverLimit) return
      recorded.delete(key)
    }
  }
  return {
    record: (event) => {
      const key = duplicateKeyOf(event)
      const nowMs = systemClock.nowMs()
      forgetOldest(nowMs)
      const { namespace = '' } = event.object.metadata ?? {}
      const count = waiting.get(namespace) ?? 0
      if (recorded.has(key) || count >= waitingLimit) return
      recorded.set(key, nowMs)
      waiting.set(namespace, count + 1)
      void limit(namespace, () => send(cluster, event, host))
        .catch((error: unknown) => log.debug('event', { error: String(error) }))
        .finally(() => {
          const remaining = (waiting.get(namespace) ?? 1) - 1
          if (remaining === 0) waiting.delete(namespace)
          else waiting.set(namespace, remaining)
        })
    },
  }
}

/** Events with the same key are duplicates. */
function duplicateKeyOf({ object: { metadata }, reason, message }: EventInput): string {
  return [metadata?.namespace, metadata?.name, metadata?.uid, metadata?.resourceVersion, reason, message].join('\n')
}

async function send(cluster: Cluster, { object, type, reason, message }: EventInput, host: string): Promise<void> {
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
