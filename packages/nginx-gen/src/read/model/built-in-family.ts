// The extra information that each built-in annotation family (group of related annotations) must provide. With it, the
// controller, `kubewire diff` and `kubewire audit` need no lists of annotations of their own.

import type { Settings } from '../config-map/registry.ts'
import type { Family, RenderContext } from './annotation.ts'
import type { RouteData } from './route-data.ts'

/**
 * The access controls and limits of one rule, which here means one host and path. A value that is absent, empty or 0
 * means that the protection is not set.
 */
export interface Protections {
  /** A hash of the whole htpasswd file. */
  readonly basicAuth: string | undefined
  /** A hash of each htpasswd entry (user and password). */
  readonly passwords?: readonly string[]
  readonly authUrl: string | undefined
  /** The request headers that are set from the auth service's response, and that a client therefore cannot forge. */
  readonly authHeaders: readonly string[]
  /** The allowed and the denied ranges of client addresses. */
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  /** Whether passing one access check is enough, as with nginx's `satisfy any`. */
  readonly satisfiesAny: boolean
  /** The rate, connection and body size limits by annotation name, such as `limit-rps`. */
  readonly limits: { readonly [annotation: string]: number }
  /** Whether the body size limit is only the default for all Ingresses. */
  readonly hasDefaultBodyLimit?: boolean
}

/** The context that `protections` needs about the rule. */
export interface ProtectionContext {
  readonly settings: Settings
  /** Whether `no-auth-locations` exempts the rule's path from authentication. */
  readonly isNoAuthLocation: boolean
  /** Returns the content of a file, such as an htpasswd file, that the family's `resolve` method added. */
  readonly readFile: (name: string) => string
}

/**
 * An annotation family of this package, as opposed to one from a user's plug-in. `V` is the family's value: the data
 * that its `resolve` method computes from the annotations of one Ingress.
 */
export interface BuiltInFamily<V> extends Family<V> {
  /** The Gateway API equivalent, for annotations that do not state their own. Empty if there is none. */
  readonly gatewayApi: string
  /**
   * Reports whether the value changes the backends of its Ingress. Other Ingresses with the same Service share those
   * backends, so the controller must then translate them together.
   */
  changesBackends(value: V): boolean
  /**
   * Returns the protections that the value gives a rule. `kubewire diff` reports a change that removes or weakens one.
   */
  protections(value: V, context: ProtectionContext): Partial<Protections>
  /**
   * Returns the settings that the family's `render` method leaves out of nginx.conf in this context, because Lua
   * applies them to each request from the routing table in nginx's shared memory.
   */
  routeData?(value: V, context: RenderContext): RouteData | undefined
}
