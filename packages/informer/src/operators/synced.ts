// Waits until several informers have stored their initial lists, like client-go's `WaitForCacheSync`.

import { distinctUntilChanged, filter, forkJoin, map, type Observable, of, take } from 'rxjs'
import type { Informer } from '../informer.ts'

/** Emits once and completes when all the informers have synced. Completes without emitting if one closes first. */
// biome-ignore lint/suspicious/noExplicitAny: an informer of any object type counts, and the type is invariant.
export function whenSynced(...informers: readonly Informer<any, any>[]): Observable<void> {
  if (informers.length === 0) return of(undefined)
  const syncedStreams = informers.map((informer) =>
    informer.status$.pipe(
      map((status) => status.hasSynced),
      distinctUntilChanged(),
      filter((hasSynced) => hasSynced),
      take(1),
    ),
  )
  return forkJoin(syncedStreams).pipe(map(() => undefined))
}
