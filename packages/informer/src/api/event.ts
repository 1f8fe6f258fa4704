// The two event types of the package. `ResourceEvent` is the low-level output of a watch, modelled on kube-rs's
// `watcher::Event`. `InformerEvent` describes a change of the store, like client-go's event handlers.

import type { KubeObject, ObjectKey } from '@kubewire/kube-model'

/**
 * An event of `watchResource`, which lists a resource and then watches it.
 *
 * - A list starts with `init`, has one `initApply` for each existing object, and ends with `initDone`. A `delete` in
 *   between removes an object from that list. If another `init` comes first, the list failed: discard its objects.
 * - The watch then emits `apply` for an added or modified object, `delete` for a deleted one, and `bookmark` for a
 *   newer resourceVersion without a change. The next `init` starts a relist.
 */
export type ResourceEvent<T> =
  | {
      readonly type: 'init'
      /**
       * The server may have lost part of its history, as in an etcd restore, so equal resourceVersions do not imply
       * equal objects.
       */
      readonly isHistoryUncertain?: boolean
    }
  | { readonly type: 'initApply'; readonly object: T }
  | { readonly type: 'initDone'; readonly resourceVersion: string }
  | { readonly type: 'apply'; readonly object: T }
  | {
      readonly type: 'delete'
      readonly object: T
      /**
       * The server did not delete the object. The resource's transform (the caller's function that trims or filters
       * objects) dropped it or threw. Rely only on the name, namespace, uid and resourceVersion of `object`.
       */
      readonly isHidden?: true
    }
  | { readonly type: 'bookmark'; readonly resourceVersion: string }

/** The origin of an `updated` event: a watch event, a difference found by a relist, or a periodic resync. */
export type UpdateCause = 'watch' | 'relist' | 'resync'

/** A change of one object, emitted after the store has been updated. */
export type InformerEvent<T extends KubeObject> =
  | { readonly type: 'added'; readonly key: ObjectKey; readonly object: T; readonly isInInitialList: boolean }
  | {
      readonly type: 'updated'
      readonly key: ObjectKey
      readonly object: T
      readonly previous: T
      readonly cause: UpdateCause
      /** True if the uid changed, which means that the object was deleted and recreated under the same name. */
      readonly isReplaced: boolean
    }
  | {
      readonly type: 'deleted'
      readonly key: ObjectKey
      readonly object: T
      /**
       * True if a relist found the object missing. `object` is then its last known state, like client-go's
       * `DeletedFinalStateUnknown`.
       */
      readonly isFinalStateUnknown: boolean
    }
