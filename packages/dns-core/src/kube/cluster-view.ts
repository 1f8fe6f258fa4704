// Types with which plugins describe the objects that they want to watch. The daemon turns these into API watches. Tests
// and the CLI turn them into filters on a fixed set of objects.

import type { KubeObject } from '@kubewire/kube-model'
/** The selectors of one watch, in the API's string syntax. An empty selector matches everything. */
export interface WatchScope {
  readonly labelSelector: string
  readonly fieldSelector: string
}

/** How the Corefile says to reach the API server. Without settings, the Pod's service account is used. */
export interface ClusterAccess {
  readonly kubeconfig?: { readonly file: string; readonly context?: string }
  readonly endpoint?: string
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca: string }
  readonly qps: number
  readonly burst: number
  readonly maxInflight: number
}

/** The kinds of objects that a `ZoneIndex` holds. `ImportedSlice` is an EndpointSlice of another cluster. */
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
   * Stores only what `apply` returns for each object. Watches with the same scope and `id` are shared, even across
   * reloads.
   */
  readonly trim?: { readonly id: string; apply(object: KubeObject): KubeObject | undefined }
  /**
   * Watches this resource only while an object of another watched kind satisfies `when`. A failed list of this resource
   * does not block readiness.
   */
  readonly onlyFor?: { readonly kind: string; when(object: KubeObject): boolean }
}
