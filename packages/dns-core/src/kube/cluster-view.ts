// Types with which DNS plugins describe the Kubernetes objects that they want to watch. The `kubernetes` plugin uses
// `WatchRequest`; other plugins use `WatchedResource`. The running DNS server turns these into API watches. Tests and
// the CLI turn them into filters on a fixed set of objects.

import type { KubeObject } from '@kubewire/kube-model'
/** The selectors of one watch, in the API's string syntax. An empty selector matches everything. */
export interface WatchScope {
  /** For example `app=web,tier!=db`. */
  readonly labelSelector: string
  /** For example `status.phase!=Failed`. */
  readonly fieldSelector: string
}

/** How the Corefile says to reach the API server. Without settings, the Pod's service account is used. */
export interface ClusterAccess {
  readonly kubeconfig?: { readonly file: string; readonly context?: string }
  readonly endpoint?: string
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca: string }
  /** The Corefile's `apiserver_qps`, `apiserver_burst` and `apiserver_max_inflight`. Each is 0 if it is not set. */
  readonly qps: number
  readonly burst: number
  readonly maxInflight: number
}

/** The kinds that the `kubernetes` plugin can watch. `ImportedSlice` is an EndpointSlice of another cluster. */
export type WatchedKind = 'Service' | 'EndpointSlice' | 'Namespace' | 'Pod' | 'ServiceImport' | 'ImportedSlice'

/** Which kinds to watch and how. A kind that is absent is not watched. */
export interface WatchRequest {
  readonly access: ClusterAccess
  readonly kinds: { readonly [kind in WatchedKind]?: WatchScope }
  /** How long server startup waits for the initial lists, in milliseconds. */
  readonly startupTimeoutMs: number
}

/** An API resource and which of its objects to watch. Empty strings select everything. */
export interface WatchedResource {
  readonly kind: string
  readonly group: string
  /** The API versions in order of preference. The first that the API server serves is used. */
  readonly versions: readonly string[]
  readonly plural: string
  readonly namespace: string
  readonly labelSelector: string
  /**
   * Saves memory: instead of each object, only what `apply` returns for it is stored. `id` identifies the `apply`
   * function. Plugins that select the same objects with the same `id` share one watch, even across Corefile reloads.
   */
  readonly trim?: { readonly id: string; apply(object: KubeObject): KubeObject | undefined }
  /**
   * Watches this resource only while an object of another watched kind satisfies `when`. A failed list of this resource
   * does not block readiness.
   */
  readonly onlyFor?: { readonly kind: string; when(object: KubeObject): boolean }
}
