// The types for a backend: one Service port with its endpoints and load balancing settings. They are part of `Model`,
// the translated cluster from which nginx.conf is rendered. If nginx balances with Lua, backends reach it through
// shared memory without a reload. So in that mode, nginx.conf must not depend on anything here.

import type { ObjectRef, ServicePort } from '@kubewire/kube-model'

/** The name of the backend for requests that match no rule. Every model has it. */
export const defaultBackendName = 'upstream-default-backend'

/** One endpoint of a backend. For an ExternalName Service, `address` is a DNS name that is resolved at run time. */
export interface BackendEndpoint {
  readonly address: string
  readonly port: number
}

/** How an endpoint is chosen when session affinity does not apply. */
export type Balancing =
  | { readonly kind: 'round-robin' }
  /** Prefers endpoints with a low exponentially weighted moving average of the response time. */
  | { readonly kind: 'ewma' }
  /** Hashes the `upstream-hash-by` key to an endpoint, or to a subset of `subsetSize` endpoints. */
  | { readonly kind: 'hash'; readonly key: string; readonly subsetSize: number | undefined }

/**
 * Cookie-based session affinity. `locations` maps each host to the rule paths that enable it; the cookie is set only on
 * those.
 */
export interface CookieAffinity {
  readonly mode: 'balanced' | 'persistent'
  readonly cookieName: string
  readonly path: string | undefined
  readonly domain: string | undefined
  readonly sameSite: string | undefined
  /** Whether `SameSite=None` is omitted for browsers that mishandle it. */
  readonly conditionalSameSiteNone: boolean
  /** If `undefined`, the cookie is `Secure` for HTTPS requests only. */
  readonly secure: boolean | undefined
  readonly expiresSeconds: number | undefined
  readonly maxAgeSeconds: number | undefined
  readonly changeOnFailure: boolean
  readonly locations: { readonly [host: string]: readonly string[] }
  /**
   * Lets a Gateway API route accept the affinity cookies that Ingresses set for the same Service port. An Ingress can
   * refer to that port by number, name or target port, and each gives a different backend name. This lists those names.
   * The route writes the cookie of the first, on every path. Set only for a Gateway API route.
   */
  readonly ingressBackends?: readonly string[]
}

/** The conditions under which a request goes to a canary backend instead of the main one. */
export interface CanaryPolicy {
  readonly weight: number
  /** The weight that means 100%. It is at least 100. */
  readonly weightTotal: number
  readonly header: string | undefined
  readonly headerValue: string | undefined
  readonly headerPattern: string | undefined
  readonly cookie: string | undefined
}

/**
 * One Service port that receives traffic, with its endpoints and load balancing. `Model.backends` is sorted by name.
 */
export interface Backend {
  readonly name: string
  /** `undefined` for the built-in 404 server, for an `auth-keepalive` backend, and if the Service does not exist. */
  readonly service: ObjectRef | undefined
  /** The port as the Ingress specifies it, by number or by name. */
  readonly port: string
  /**
   * The resolved Service port, set only for a Gateway API route. Endpoints are then looked up by it instead of by
   * `port`, because a route's port number must never match a `targetPort`.
   */
  readonly servicePort?: ServicePort
  /** Set by `service-upstream`. It has no effect if the Service has no cluster IP. */
  readonly usesClusterIp?: boolean
  readonly endpoints: readonly BackendEndpoint[]
  readonly balancing: Balancing
  readonly affinity: CookieAffinity | undefined
  /** Set on the backends of canary Ingresses, which are reached only through the `alternatives` of another backend. */
  readonly canary: CanaryPolicy | undefined
  /** The names of this backend's canary backends, in the order in which they were attached. Only the first is used. */
  readonly alternatives: readonly string[]
}

/**
 * Returns a unique name for a backend whose usual name (`label`, which is `namespace-service-port`) is also that of
 * another Service. For example, `a-b-c-80` is the label of port 80 of both `a/b-c` and `a-b/c`.
 */
export function qualifiedBackendName(label: string, namespace: string, service: string): string {
  return `${label}~${namespace}~${service}`
}

/**
 * Returns the name that logs, metrics and affinity cookies use for a backend, without the suffix of
 * `qualifiedBackendName`.
 */
export function backendLabel(name: string): string {
  const end = name.indexOf('~')
  return end === -1 ? name : name.slice(0, end)
}
