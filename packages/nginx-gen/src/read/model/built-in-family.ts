// What every family of the registry must say about itself, so that the pipeline, `diff` and `audit` need no list of
// annotations.

import type { Settings } from '../config-map/registry.ts'
import type { Family, RenderContext } from './annotation.ts'
import type { RouteData } from './route-data.ts'

/** Absent or 0 means that there is no such protection. */
export interface Protections {
  /** A hash of the users and passwords. */
  readonly basicAuth: string | undefined
  /** A hash of each user with its password. */
  readonly passwords?: readonly string[]
  readonly authUrl: string | undefined
  /** Headers that come from the authentication service and never from the client. */
  readonly authHeaders: readonly string[]
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  readonly satisfiesAny: boolean
  /** By the name of the annotation. */
  readonly limits: { readonly [annotation: string]: number }
  /** The body limit is only the default of Ingresses. */
  readonly hasDefaultBodyLimit?: boolean
}

/** The rule whose protections are asked for. */
export interface ProtectedRule {
  readonly settings: Settings
  /** Whether `no-auth-locations` exempts its path from authentication. */
  readonly isExempt: boolean
  /** The content of a file that `resolve` added. */
  readonly readFile: (name: string) => string
}

/** A family of the registry. */
export interface BuiltInFamily<V> extends Family<V> {
  /** What does the same in Gateway API, for the annotations that name nothing themselves; empty if nothing does. */
  readonly gatewayApi: string
  /**
   * Whether the value changes the backends of its Ingress. Other Ingresses with the same Service share those backends,
   * so the pipeline then translates them together.
   */
  changesBackends(value: V): boolean
  /** What the value demands of a request. `kubewire diff` reports it when a change loses or weakens it. */
  protections(value: V, rule: ProtectedRule): Partial<Protections>
  /** What `render` leaves to Lua in this context. */
  routeData?(value: V, context: RenderContext): RouteData | undefined
}
