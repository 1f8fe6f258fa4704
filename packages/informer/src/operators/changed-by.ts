// An RxJS operator that filters out an informer's irrelevant updates.

import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import { filter, type MonoTypeOperatorFunction } from 'rxjs'
import type { InformerEvent } from '../api/event.ts'

/**
 * Drops an `updated` event if `select` returns equal values for the old and the new object. Additions and deletions
 * always pass. So does an update with `isReplaced`, which means that the object was deleted and recreated under the
 * same name. `isEqual` defaults to deep equality.
 */
export function changedBy<T extends KubeObject>(
  select: (object: T) => unknown,
  isEqual: (a: unknown, b: unknown) => boolean = deepEqual,
): MonoTypeOperatorFunction<InformerEvent<T>> {
  return filter(
    (event) => event.type !== 'updated' || event.isReplaced || !isEqual(select(event.previous), select(event.object)),
  )
}

/** Common selectors for `changedBy`, as in `changedBy(predicates.generation)`. */
export const predicates: {
  readonly generation: (object: KubeObject) => unknown
  readonly resourceVersion: (object: KubeObject) => unknown
  readonly labels: (object: KubeObject) => unknown
  readonly annotations: (object: KubeObject) => unknown
} = {
  /**
   * Selects `metadata.generation`, which status updates do not change. For an object without one, such as a Service,
   * Node, Namespace, ConfigMap, Secret or Lease, it selects the resourceVersion, so that every change passes.
   */
  generation: ({ metadata }) => metadata?.generation ?? metadata?.resourceVersion,
  resourceVersion: ({ metadata }) => metadata?.resourceVersion,
  labels: ({ metadata }) => metadata?.labels,
  annotations: ({ metadata }) => metadata?.annotations,
}
