// Records Kubernetes Events about the Node and about Services. Recording is best effort, and a failure never affects
// the proxy.

import type { Log } from '@kubewire/daemon-kit'
import { type Cluster, WatchError } from '@kubewire/informer'

/** The fields of an `events.k8s.io/v1` Event that the caller provides. */
export interface ProxyEvent {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly action: string
  readonly note: string
  readonly regarding: { readonly kind: string; readonly namespace?: string; readonly name: string }
}

/**
 * Creates an Event. A failure is logged and not retried. The promise never rejects, and only a caller that is about to
 * exit needs to await it.
 */
export function recordEvent(
  cluster: Cluster,
  nodeName: string,
  event: ProxyEvent,
  nowMs: number,
  log: Log,
): Promise<void> {
  const namespace = event.regarding.namespace ?? 'default'
  const body = {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    // The prefix ends with a dash, because the API server rejects a generateName that ends with a dot.
    metadata: { namespace, generateName: `${event.regarding.name}-` },
    // `eventTime` must have microsecond precision.
    eventTime: `${new Date(nowMs).toISOString().replace('Z', '')}000Z`,
    reportingController: 'kube-proxy',
    reportingInstance: nodeName,
    type: event.type,
    reason: event.reason,
    action: event.action,
    // The API server limits the note to 1 KiB.
    note: event.note.slice(0, 1024),
    regarding: objectReference(event.regarding),
  }
  const path = `/apis/events.k8s.io/v1/namespaces/${namespace}/events`
  const written = cluster.request({ method: 'POST', path, body, timeoutMs: 5000 })
  return written.then(doNothing, (error: unknown) => {
    // Log most failures at debug level: the permission to create Events is optional, and the watches already report an
    // unreachable API server. Warn only on status 422, which means that the Event itself is invalid. `WatchError` is
    // the client's error type for all API requests.
    const isInvalid = error instanceof WatchError && error.status?.code === 422
    log[isInvalid ? 'warn' : 'debug']('Failed to record an Event; skipping it', {
      reason: event.reason,
      err: error instanceof Error ? error.message : String(error),
    })
  })
}

// The object's real UID is not known here. `kubectl describe node` also finds Events whose UID is the Node's name. No
// such convention exists for Services, so their UID is omitted.
function objectReference({ kind, namespace, name }: ProxyEvent['regarding']): object {
  return kind === 'Node' ? { apiVersion: 'v1', kind, name, uid: name } : { apiVersion: 'v1', kind, namespace, name }
}

function doNothing(): void {}
