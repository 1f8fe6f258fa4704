// What flows against the order of serve.ts: the parts that start early tell the controller, which starts last.

import type { Change } from '@kubewire/nginx-gen/internal'
import { ReplaySubject, Subject } from 'rxjs'

/** The channels. Those that can speak before the first sync keep their latest value. */
export interface Feedback {
  /** A DNS name has other addresses, or a port has become free or busy. */
  readonly changes$: Subject<Change>
  /** nginx has exited, or has not taken a push. */
  readonly losses$: Subject<'exited' | 'data-lost'>
  /** The controller may now list IngressClasses. */
  readonly ingressClasses$: Subject<void>
}

/** Creates them. */
export function createFeedback(): Feedback {
  return { changes$: new Subject(), losses$: new ReplaySubject(1), ingressClasses$: new ReplaySubject(1) }
}
