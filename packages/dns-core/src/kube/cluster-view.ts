// What the kubernetes plugin wants to see of a cluster, as a value: the shell turns it into watches, a test or the
// command line into a filter over a snapshot.

import type { KubeObject } from '@kubewire/kube-model'
/** Selectors of one watch, in the API's text form; empty means everything. */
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
  /** How long the start of the server waits for the first lists, in milliseconds. */
  readonly startupTimeoutMs: number
}

/** An API resource and which of its objects to watch. Empty strings select everything. */
export interface WatchedResource {
  readonly kind: string
  readonly group: string
  /** The first that the API server serves is used. */
  readonly versions: readonly string[]
  readonly plural: string
  readonly namespace: string
  readonly labelSelector: string
  /** Keeps only what `apply` returns of each object. Watches of one scope with the same `id` are shared, also across reloads. */
  readonly trim?: { readonly id: string; apply(object: KubeObject): KubeObject | undefined }
  /** Watches only while such an object of another watched kind exists. A list that fails then does not block readiness. */
  readonly onlyFor?: { readonly kind: string; when(object: KubeObject): boolean }
}
