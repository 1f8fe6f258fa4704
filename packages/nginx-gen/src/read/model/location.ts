// The model's types for an nginx location: which requests it matches (`Route`), and the settings from its annotations
// (`features`). The settings are plain data, stored by annotation family (group of related annotations); annotation.ts
// defines how they are typed and rendered.

import type { ObjectRef } from '@kubewire/kube-model'

/**
 * How nginx matches the path: exactly (`=`), by prefix, or by a case-insensitive regex (`~*`) anchored at the start.
 */
export type LocationMatch = 'exact' | 'prefix' | 'regex'

/** The path and backend of a location, and the Ingress or route rule that they come from. */
export interface Route {
  readonly match: LocationMatch
  /** The path of the `location` block. For a regex, the leading `^` is omitted. */
  readonly path: string
  /** The path as written in the rule. Metrics, logs and cookies use it. */
  readonly rulePath: string
  /** The rule's path type, after normalization. */
  readonly pathType: 'Exact' | 'Prefix'
  /** The name of the backend that gets the requests. */
  readonly backend: string
  /** The Ingress or Gateway API route that has the rule. `undefined` for the built-in `/` of the catch-all server. */
  readonly ingress: ObjectRef | undefined
  readonly serviceName: string
  readonly servicePort: string
}

/** Returns a reference to the Service that an Ingress rule names. */
export function serviceRefOf({ ingress, serviceName }: Route): ObjectRef {
  return { kind: 'Service', namespace: ingress?.namespace ?? '', name: serviceName }
}

/** One nginx location of a server. */
export interface Location {
  readonly route: Route
  /** Whether this is the default `/` location that a server gets if no rule defines one. */
  readonly isDefaultBackend: boolean
  /**
   * If set, the reason why the location returns 503 to every request (fail closed). The text is never written to
   * nginx.conf.
   */
  readonly denied: string | undefined
  /** The Ingress field that defines the location, such as `spec.rules[0].http.paths[1]`. */
  readonly field: string
  readonly features: FeatureValues
}

/** A location with the wiring that the released type leaves out. */
export interface InternalLocation extends Location {
  readonly exemptHost?: string
}

/**
 * For an ACME challenge that has joined the server of another name, returns the challenge's host. Its requests for
 * that host skip the server's `server-snippet` and `auth-tls-match-cn`.
 */
export function exemptHostOf(location: InternalLocation): string | undefined {
  return location.exemptHost
}

/** The resolved value of each annotation family, by family name. Read it with `featureOf`. */
export interface FeatureValues {
  readonly [family: string]: unknown
}
