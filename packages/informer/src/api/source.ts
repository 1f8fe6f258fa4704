// The interfaces between informers and an API server. A `ResourceSource` lists and watches one resource, like
// client-go's `ListerWatcher`, and a `Cluster` creates sources. Besides the HTTP client, there are implementations for
// tests and for manifest files.
//
// A resource may have a "transform": the caller's function that trims or filters each object as it is received.

import type { KubeObject } from '@kubewire/kube-model'
import type { Resource } from './resource.ts'
import type { Status } from './status.ts'
import type { WatchError } from './watch-error.ts'

/** The query parameters of a list request, as defined by the Kubernetes API. */
export interface ListOptions {
  /** For example `app=web,tier!=db`. */
  readonly labelSelector?: string
  /** For example `spec.nodeName=node-1`. */
  readonly fieldSelector?: string
  /** The maximum number of objects in a page. */
  readonly limit?: number
  /** The `continue` token of the previous page. */
  readonly continue?: string
  /** The version to list at. `0` accepts any cached one; without it, the latest is listed. */
  readonly resourceVersion?: string
  /** How `resourceVersion` is applied. */
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan'
}

/** The query parameters of a watch request, as defined by the Kubernetes API. */
export interface WatchOptions {
  /** For example `app=web,tier!=db`. */
  readonly labelSelector?: string
  /** For example `spec.nodeName=node-1`. */
  readonly fieldSelector?: string
  /** The version after which changes are sent. */
  readonly resourceVersion?: string
  /** Required with `sendInitialEvents`. */
  readonly resourceVersionMatch?: 'NotOlderThan'
  /** Whether the server may send `BOOKMARK` events. */
  readonly allowWatchBookmarks?: boolean
  /** Whether the watch starts with an `ADDED` event for each existing object. */
  readonly sendInitialEvents?: boolean
  /** The time after which the server ends the watch. */
  readonly timeoutSeconds?: number
}

/**
 * One page of a list. Items are yielded as they are parsed. The other fields are valid only after the last item,
 * because lists of custom resources have `metadata` after `items`.
 */
export interface ListPage<T> {
  readonly items: Iterable<T> | AsyncIterable<T>
  readonly resourceVersion: string
  readonly continue?: string
  readonly remainingItemCount?: number
  /** Errors for the objects omitted from `items`, for example because the transform threw or the name was missing. */
  readonly problems?: readonly WatchError[]
}

/** One event of a watch response (a "frame"), which the server sends as one line of JSON. */
export type WatchFrame<T> =
  | { readonly type: 'ADDED' | 'MODIFIED'; readonly object: T }
  | {
      readonly type: 'DELETED'
      readonly object: T
      /**
       * The object still exists, but the resource's transform filtered it out or threw. `object` has only its name,
       * namespace, uid and resourceVersion.
       */
      readonly isHidden?: true
      /** The server's event for the hidden object was `MODIFIED`, not `ADDED`. */
      readonly isModified?: true
    }
  /** `isInitialEventsEnd` marks the bookmark that follows the existing objects, in a watch with `sendInitialEvents`. */
  | { readonly type: 'BOOKMARK'; readonly resourceVersion: string; readonly isInitialEventsEnd: boolean }
  | { readonly type: 'ERROR'; readonly status: Status }
  /** Created by the client for an event that is malformed or whose transform threw. The watch continues. */
  | { readonly type: 'INVALID'; readonly error: WatchError; readonly resourceVersion?: string }

/**
 * Lists and watches one resource. Both methods resolve when the response headers arrive, and reject with a
 * `WatchError`.
 */
export interface ResourceSource<T extends KubeObject> {
  list(options: ListOptions, signal: AbortSignal): Promise<ListPage<T>>
  watch(options: WatchOptions, signal: AbortSignal): Promise<AsyncIterable<WatchFrame<T>>>
  /** The cluster's `onClose`, so that closing the cluster also stops the users of this source. */
  readonly onClose?: Cluster['onClose']
}

/** Selects the objects of a resource that are listed and watched, and how much of each is kept. */
export interface Scope {
  /** Restricts the source to one namespace, whose name must be valid. Defaults to all namespaces. */
  readonly namespace?: string | undefined
  /** A label selector in kubectl syntax, such as `app=web,tier!=db`. */
  readonly labelSelector?: string | undefined
  /** A field selector, such as `spec.nodeName=node-1`. */
  readonly fieldSelector?: string | undefined
  /** Requests only `metadata` (`PartialObjectMetadata`), which reduces traffic and memory. Defaults to false. */
  readonly metadataOnly?: boolean | undefined
  /** Keeps `metadata.managedFields`. They are dropped by default, since they can be half of an object. */
  readonly managedFields?: boolean | undefined
  /**
   * Retries a list or watch request whose response has a Retry-After header. Intended for direct calls of the source,
   * because an informer has its own backoff. Defaults to false.
   */
  readonly retries?: boolean | undefined
}

/** A request other than a list or a watch, such as a status update, an Event, a Lease or discovery. */
export interface ClusterRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** The absolute URL path. `resourcePath` builds one. */
  readonly path: string
  /** The query parameters. Those that are `undefined` are omitted. */
  readonly query?: { readonly [name: string]: string | number | boolean | undefined }
  /** The request body, which is sent as JSON. */
  readonly body?: unknown
  /** Defaults to `application/json`. A PATCH must set its patch type, such as `application/merge-patch+json`. */
  readonly contentType?: string
  /** Cancels the request. */
  readonly signal?: AbortSignal
  /** The time limit for receiving the complete response. Defaults to 70 seconds. */
  readonly timeoutMs?: number
}

/** A connection to one API server. */
export interface Cluster {
  /**
   * Returns a source for a resource, to pass to `createInformer` or `watchResource`. It sends no request until it is
   * used.
   *
   * @throws Error if `scope.namespace` is neither empty nor a valid name
   */
  source<T extends KubeObject>(resource: Resource<T>, scope?: Scope): ResourceSource<T>
  /**
   * Sends a request and returns the decoded JSON response. Rejects with a `WatchError` whose `step` is `request` and
   * whose `status.code` is the HTTP status. A 401 is retried once with fresh credentials. A 429 or 5xx with a
   * Retry-After header is retried up to ten times.
   */
  request<T = unknown>(request: ClusterRequest): Promise<T>
  /**
   * Stops the informers, watches and leader elections that use the cluster, and closes all connections. Resolves when
   * the sockets are closed. A later request opens a new connection.
   */
  close(): Promise<void>
  /** Registers `stop` to be called and awaited by the next `close`. Returns a function that unregisters it. */
  onClose?(stop: () => void | Promise<void>): () => void
}

declare global {
  // Declares `AsyncDisposable` for projects whose older `lib` and @types/node lack it. Elsewhere this empty interface
  // merges with the real declaration.
  interface AsyncDisposable {}
}
