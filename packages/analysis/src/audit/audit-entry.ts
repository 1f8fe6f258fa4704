// The entries that `audit` returns. Each names one ingress-nginx feature that an object uses, how ingress-ts (this
// project's replacement for ingress-nginx) treats the feature, and its equivalent in Gateway API.

import type { ObjectRef } from '@kubewire/kube-model'

/** How an ingress-nginx feature is treated "here", that is, in ingress-ts. */
export type SupportStatus =
  /** The feature behaves as in ingress-nginx 1.15. */
  | 'supported'
  /** The feature is supported, with an intended difference in behaviour. */
  | 'changed'
  /** ingress-ts rejects the value. */
  | 'refused'
  /** The feature needs a module that the nginx of ingress-ts lacks, or is obsolete and has no effect. */
  | 'unavailable'
  /** The name is not a known annotation or ConfigMap key of ingress-nginx. */
  | 'unknown'

/** One object's use of an ingress-nginx annotation, ConfigMap key or implicit behaviour. */
export interface AuditEntry {
  /** A `setting` is a key of the controller's ConfigMap. */
  readonly kind: 'annotation' | 'setting' | 'behaviour'
  /** The name of the annotation (without its prefix), ConfigMap key or behaviour. */
  readonly name: string
  readonly object: ObjectRef
  /**
   * The value of the annotation or key. For a behaviour, it depends on `name`: the host for `server-block` and
   * `host-ownership`, the program and its version for `version-change`, and absent otherwise.
   */
  readonly value?: string
  /** How ingress-ts treats the feature. */
  readonly here: SupportStatus
  /** ingress-nginx's risk level for the feature: Low, Medium, High or Critical. */
  readonly risk?: string
  /** What the feature does, or how ingress-ts differs from ingress-nginx. */
  readonly detail: string
  /** The equivalent in Gateway API, or an empty string if there is none. */
  readonly elsewhere: string
}
