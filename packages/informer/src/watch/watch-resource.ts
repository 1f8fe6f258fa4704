// Exposes a list-and-watch loop as an Observable, without a store (client-go `Reflector`, kube-rs `watcher`).

import type { KubeObject } from '@kubewire/kube-model'
import { Observable } from 'rxjs'
import type { ResourceEvent } from '../api/event.ts'
import type { ResourceSource } from '../api/source.ts'
import { createErrorLog } from '../error-log.ts'
import { runWatch } from './run-watch.ts'
import type { WatchResourceOptions } from './watch-options.ts'

/**
 * Lists and watches a resource while subscribed. It emits all existing objects and then each change, and resumes or
 * relists after any failure. The stream never fails, and passes errors to `options.onError`. It completes only when
 * `close` is called on the `Cluster` that created `source`. Unsubscribing aborts the request. Most programs need
 * `createInformer`, which adds a store.
 *
 * @see client-go `Reflector`, kube-rs `watcher`
 * @example
 * watchResource(cluster.source(Services)).subscribe((event) => console.log(event.type))
 */
export function watchResource<T extends KubeObject>(
  source: ResourceSource<T>,
  options: WatchResourceOptions = {},
): Observable<ResourceEvent<T>> {
  return new Observable((subscriber) => {
    const logError = createErrorLog('watch', options.clock)
    const watch = runWatch(source, options, {
      onEvent: (event) => subscriber.next(event),
      onError: (error) => (options.onError ? options.onError(error) : logError(error)),
    })
    const unregister = source.onClose?.(() => subscriber.complete())
    return () => {
      unregister?.()
      void watch.close()
    }
  })
}
