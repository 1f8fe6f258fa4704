// Channels that carry events to the sync controller. `serve` creates the name resolver, the informers and the nginx
// process handle before that controller, so they cannot call it directly.

import type { PipelineChange } from '@kubewire/nginx-gen/internal'
import { ReplaySubject, Subject } from 'rxjs'

/**
 * All but `dnsAndPortChanges$` can emit before the controller subscribes, so they replay their latest value.
 */
export interface SyncEventChannels {
  /** Emits when the addresses of a DNS name change, or a TCP or UDP port becomes free or busy. */
  readonly dnsAndPortChanges$: Subject<PipelineChange>
  /** Emits when nginx has exited, or has rejected an update of its dynamic data. */
  readonly nginxFailures$: Subject<'exited' | 'data-lost'>
  /** Emits when RBAC starts to allow listing IngressClasses. */
  readonly ingressClassesReadable$: Subject<void>
  /** Emits the zone of the Pod's Node, if that could not be read at startup. */
  readonly lateZone$: Subject<string | undefined>
}

export function createSyncEventChannels(): SyncEventChannels {
  return {
    dnsAndPortChanges$: new Subject(),
    nginxFailures$: new ReplaySubject(1),
    ingressClassesReadable$: new ReplaySubject(1),
    lateZone$: new ReplaySubject(1),
  }
}
