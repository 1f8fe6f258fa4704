// An RxJS operator that maps the objects of a `watchResource` stream. With an informer, use `transformed` instead.

import { concatMap, type OperatorFunction } from 'rxjs'
import type { ResourceEvent } from '../api/event.ts'

/**
 * Applies `select` to the object of each event. If it returns `undefined`, a listed object is omitted and a later
 * change becomes a deletion. If the events go into a store, `select` must keep the name, namespace, uid and
 * resourceVersion.
 */
export function project<T, S>(
  select: (object: T) => S | undefined,
): OperatorFunction<ResourceEvent<T>, ResourceEvent<S>> {
  return concatMap((event) => projected(event, select))
}

function projected<T, S>(event: ResourceEvent<T>, select: (object: T) => S | undefined): readonly ResourceEvent<S>[] {
  if (!('object' in event)) return [event]
  const object = select(event.object)
  if (event.type === 'initApply') return object === undefined ? [] : [{ type: 'initApply', object }]
  if (event.type === 'apply' && object !== undefined) return [{ type: 'apply', object }]
  if (event.type === 'delete' && object !== undefined) return [{ ...event, object }]
  // `select` filtered the object out, so emit a deletion. `isHidden` says that the object still exists in the cluster.
  // The event can carry the original object, because the store reads only its metadata and emits the stored object.
  return [{ type: 'delete', object: event.object as unknown as S, isHidden: true }]
}
