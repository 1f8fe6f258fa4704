// An RxJS operator that maps and filters the objects in a stream of list and watch events, as `watchResource` emits. To
// do the same for the objects of an informer, wrap its resource with `transformed` instead.

import { concatMap, type OperatorFunction } from 'rxjs'
import type { ResourceEvent } from '../api/event.ts'

/**
 * Replaces the object of each event with `select(object)`. If `select` returns `undefined`, an event of a list
 * (`initApply`) is dropped, and a watch event (`apply` or `delete`) becomes a `delete`, because the consumer may have
 * an earlier version of the object. If the events go into a store, `select` must keep the name, namespace, uid and
 * resourceVersion.
 */
export function project<T, S>(
  select: (object: T) => S | undefined,
): OperatorFunction<ResourceEvent<T>, ResourceEvent<S>> {
  return concatMap((event) => projectEvent(event, select))
}

function projectEvent<T, S>(
  event: ResourceEvent<T>,
  select: (object: T) => S | undefined,
): readonly ResourceEvent<S>[] {
  if (!('object' in event)) return [event]
  const object = select(event.object)
  if (event.type === 'initApply') return object === undefined ? [] : [{ type: 'initApply', object }]
  if (event.type === 'apply' && object !== undefined) return [{ type: 'apply', object }]
  if (event.type === 'delete' && object !== undefined) return [{ ...event, object }]
  // `isHidden` marks a deletion of an object that `select` filtered out, which may still exist in the cluster. There is
  // no `S` to emit, so the original object is cast. A real deletion is marked too, because a store then reads only the
  // metadata, and gives its subscribers the stored `S` instead of this object.
  return [{ type: 'delete', object: event.object as unknown as S, isHidden: true }]
}
