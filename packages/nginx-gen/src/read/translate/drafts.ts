// What the stages of a translation hand to each other, before it is a model.

import type { ClusterSnapshot, Ingress, ObjectRef, Problem, Secret } from '@kubewire/kube-model'
import type { Settings } from '../config-map/registry.ts'
import type { Backend, CanaryPolicy, CookieAffinity } from '../model/backend.ts'
import type { ExtendedOptions } from '../model/extended-options.ts'
import type { FeatureValues } from '../model/location.ts'
import type { ConfigFile } from '../model/tls.ts'
import type { BackendScope, LocationDraft, RuleParts } from './rule-parts.ts'

/** An Ingress with what its annotations say. */
export interface ReadIngress extends RuleParts, BackendScope {
  readonly ingress: Ingress
  readonly ref: ObjectRef
  readonly namespace: string
  readonly name: string
  readonly features: FeatureValues
  readonly denied: string | undefined
  readonly problems: readonly Problem[]
  /** Rejected: nothing of it is served. */
  readonly isRefused: boolean
  readonly files: readonly ConfigFile[]
  /** Its rules make no server and no location. */
  readonly isCanary: boolean
}

/** What every Ingress is read with. */
export interface ReadContext {
  readonly snapshot: ClusterSnapshot
  readonly settings: Settings
  readonly options: ExtendedOptions
  /** Protective ConfigMap keys that cannot be applied; what they protect is denied. */
  readonly unapplied?: readonly string[]
  /** Takes the place of `GatewayOptions.rejected`. */
  readonly rejectionOf?: (key: string) => string | undefined
  /** Why a Secret of the snapshot is not in its latest version. */
  readonly renewalFaultOf?: (secret: Secret) => string | undefined
}

/** A server while the model is built. */
export interface ServerDraft {
  readonly host: string
  readonly locations: LocationDraft[]
  /** Ordinary Ingresses with a rule for this host, oldest first. */
  readonly ingresses: readonly ReadIngress[]
  redirectsFromWww: boolean
}

/** A backend while the model is built. */
export interface BackendDraft extends Backend {
  affinity: CookieAffinity | undefined
  /** Affinity as it is gathered: mode and type come from the first Ingress, the cookie from the last. */
  affinityMode: CookieAffinity['mode'] | undefined
  canary: CanaryPolicy | undefined
  alternatives: string[]
  /**
   * Whether an ordinary Ingress has made it; if not, it is reached as an alternative only.
   * COMPAT: so an older canary with the Service of its own main Ingress takes that path away (controller.go, NoServer).
   */
  isOrdinary: boolean
  /** The Ingress that decided its balancing, and whether by `spec.defaultBackend`. */
  readonly origin?: { readonly ingress: Ingress; readonly isClaim: boolean } | undefined
}
