// RxJS operators that write the events of `watchResource` into a store, for programs that assemble their own informer.

import type { KubeObject } from '@kubewire/kube-model'
import { concatMap, type MonoTypeOperatorFunction, type OperatorFunction, tap } from 'rxjs'
import type { InformerEvent, ResourceEvent } from '../api/event.ts'
import type { StoreWriter } from './store.ts'

/** Applies each event to the store and then passes it on unchanged, like kube-rs's `reflector`. */
export function reflectInto<T extends KubeObject>(writer: StoreWriter<T>): MonoTypeOperatorFunction<ResourceEvent<T>> {
  return tap((event) => void writer.apply(event))
}

/** Applies each event to the store and emits the resulting changes, including deletions found by a relist. */
export function deltas<T extends KubeObject>(
  writer: StoreWriter<T>,
): OperatorFunction<ResourceEvent<T>, InformerEvent<T>> {
  return concatMap((event) => writer.apply(event))
}
