// The intermediate types used while Ingresses are translated into the `Model`, from which nginx.conf is generated. A
// "draft" is a mutable server (one host) or backend (one upstream) that later becomes part of that model.

import type { ClusterSnapshot, Ingress, ObjectRef, Problem, Secret } from '@kubewire/kube-model'
import type { Settings } from '../config-map/registry.ts'
import type { Backend, CanaryPolicy, CookieAffinity } from '../model/backend.ts'
import type { ExtendedOptions } from '../model/extended-options.ts'
import type { FeatureValues } from '../model/location.ts'
import type { ConfigFile } from '../model/tls.ts'
import type { BackendNamingScope, IngressRuleParts, LocationDraft } from './rule-parts.ts'

/** An Ingress with its parsed annotations, its rules, and the problems found in it. */
export interface ParsedIngress extends IngressRuleParts, BackendNamingScope {
  readonly ingress: Ingress
  readonly ref: ObjectRef
  readonly namespace: string
  readonly name: string
  /** The parsed annotations: one value for each annotation family (group of related annotations). */
  readonly features: FeatureValues
  /** If set, the reason why the Ingress's paths return 503 to every request. */
  readonly denialReason: string | undefined
  readonly problems: readonly Problem[]
  /** Whether the Ingress was rejected, so that none of it is served. */
  readonly isRejected: boolean
  /** The files that the annotations need, such as an htpasswd file. */
  readonly files: readonly ConfigFile[]
  /** Whether the Ingress is a canary. Its rules then create no servers or locations. */
  readonly isCanary: boolean
  /**
   * For a closed version, whose host settings and certificates differ between its hosts: the Ingress as each host sees
   * it.
   */
  readonly byHost?: ReadonlyMap<string, ParsedIngress>
}

/** The inputs that are the same for every Ingress. */
export interface ReadContext {
  readonly snapshot: ClusterSnapshot
  readonly settings: Settings
  readonly options: ExtendedOptions
  /** The access-restricting ConfigMap keys that could not be applied. The paths that they would protect are denied. */
  readonly unappliedKeys?: readonly string[]
  /**
   * Returns the error with which nginx rejected a Secret, ConfigMap or route regex. `key` is the `objectVersionKey` of
   * the object, or the anchored regex. If set, this function is used instead of the table `GatewayOptions.rejected`.
   */
  readonly lookUpNginxError?: (key: string) => string | undefined
  /**
   * When a TLS Secret is updated with invalid data, the snapshot may keep its previous certificate and key. For such a
   * Secret, this returns what is wrong with the update.
   */
  readonly renewalErrorOf?: (secret: Secret) => string | undefined
}

/** A server under construction. */
export interface ServerDraft {
  readonly host: string
  readonly locations: LocationDraft[]
  /** The non-canary Ingresses that have a rule for this host, oldest first. */
  readonly ingresses: readonly ParsedIngress[]
  /** Whether the same name with or without `www.` redirects to this host (`from-to-www-redirect`). */
  redirectsFromWww: boolean
}

/** A backend under construction. */
export interface BackendDraft extends Backend {
  affinity: CookieAffinity | undefined
  /**
   * The value of the `affinity-mode` annotation. It is kept apart from `affinity`, because among the Ingresses that use
   * this backend, the first sets the mode, while the last sets the cookie.
   */
  affinityMode: CookieAffinity['mode'] | undefined
  canary: CanaryPolicy | undefined
  /** The names of this backend's canary backends. */
  alternatives: string[]
  /**
   * Whether a canary Ingress created the backend, so that it is reachable only as the canary of another backend.
   *
   * COMPAT: the oldest Ingress that uses a Service port creates its backend. If that is a canary, the paths of a newer
   * main Ingress with the same Service port are unreachable (controller.go, NoServer).
   */
  isCanaryOnly: boolean
  /**
   * The Ingress that decided the load balancing. `isFromDefaultBackend` is true if it did so through
   * `spec.defaultBackend`.
   */
  readonly settingsOrigin?: { readonly ingress: Ingress; readonly isFromDefaultBackend: boolean } | undefined
}
