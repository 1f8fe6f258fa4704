// Defines `AccessAnswer`, which says whether a client is admitted and what it reaches. `kubewire diff` computes one
// answer for the old input and one for the new input (the two sides), and compares them. HTTP requests, open ports and
// Pod-to-Pod connections all use this form, whether the input is manifests or a running program's configuration.
//
// A protection is a restriction on clients, such as source ranges, authentication or a rate limit. A loss is a
// protection that is missing or weaker on the new side.

import type { ObjectRef } from '@kubewire/kube-model'

/** Whether one client is admitted, and which backends it reaches. */
export interface AccessAnswer {
  /** `partly` means that only some connections succeed, and `unknown` that the input does not determine the result. */
  readonly outcome: 'admitted' | 'partly' | 'unknown' | 'not-admitted'
  /** The result as text, such as `answers 403`. */
  readonly text: string
  /** For `not-admitted`: the protection that denies the client. Absent if there is nothing to connect to. */
  readonly deniedBy?: string | undefined
  /** For `not-admitted`: the HTTP status, if the controller responds without a backend. */
  readonly status?: number
  /** For `not-admitted`: the target of a redirect. `https` means the same host and path over TLS. */
  readonly redirect?: 'https' | 'elsewhere'
  /** The URL of a redirect, unless that is the same URL with HTTPS on the default port. */
  readonly location?: string
  /** The node port, if the Service sets it explicitly. */
  readonly nodePort?: number | undefined
  /**
   * What the connection needs that the input does not show. If only the new side has such a need, the change may break
   * the connection.
   */
  readonly uncertainties?: readonly string[]
  /** The source ranges that the network path allows, such as `10.0.0.0/8` or `any client`. */
  readonly sourceRangesText?: string
  /** The entries of the allowlists and denylists of all network paths that have a rule for the request. */
  readonly sourceRanges?: { readonly allowed: readonly string[]; readonly denied: readonly string[] }
  readonly backends?: readonly ReachedBackend[]
  /** The protections that still apply to an admitted client. */
  readonly guards?: readonly Guard[]
  /** Headers and settings that do not decide who is admitted, by name. */
  readonly details?: { readonly [name: string]: string | undefined }
  readonly rule?: MatchedRule | undefined
  /** The objects whose fields may have determined the result. */
  readonly objects?: readonly ObjectRef[]
}

/** The Ingress rule, route rule or port that matches a client's request. */
export interface MatchedRule {
  /** The rule's path as written in the manifest. Empty for a port. */
  readonly path: string
  /** Describes what serves the client, such as `Ingress shop/web, class nginx` or `a public load balancer`. */
  readonly servedBy: string
  /** Identifies the rule, such as `HTTPRoute shop/web spec.rules[0]`. */
  readonly ruleId?: string
  /** The number of match conditions besides a path prefix: an exact path, a method, headers and query parameters. */
  readonly conditionCount?: number
  readonly isGatewayApiRoute?: boolean
  /** The route's Gateway is not in the input, so the handling of plain HTTP is unknown. */
  readonly isOnAssumedGateway?: boolean
  /** For a route: the index of the rule in `spec.rules`. */
  readonly index?: number
  /** The rule has no certificate of its own, and serves HTTPS only with the controller's default certificate. */
  readonly lacksCertificate?: boolean
  /** The rule's controller is not simulated, so the answer follows the API specification alone. */
  readonly isEvaluatedFromSpec?: boolean
  /**
   * The result depends on the implementation: on its regex dialect or precedence, or on a vendor's filter or backend.
   */
  readonly isImplementationSpecific?: boolean
}

/** A Service port that a client reaches. */
export interface ReachedBackend {
  /** `namespace/name`. For an ExternalName Service, the external name follows in parentheses. */
  readonly service: string
  /** The port number. Absent if only the port's name is known. */
  readonly port: string | undefined
  /** The Service is in the input but does not have this port. */
  readonly isPortMissing?: boolean
  /** The request path that the backend receives, if known. */
  readonly path?: string | undefined
  /** The workloads behind the Service port, each with its target port. */
  readonly endpoints: readonly { readonly workload: string; readonly port: number }[]
}

/**
 * A protection that one sample request cannot trigger, such as a rate limit, or whose rules are unknown. Guards are
 * compared by name and level.
 */
export interface Guard {
  readonly name: string
  /** Describes the guard in the report. Default: `applies`. */
  readonly text?: string
  /** Another product applies it, so it may deny a client that counts as admitted. */
  readonly isUnevaluated?: boolean
  /** Distinguishes guards that have the same name. */
  readonly id?: string
  /** The guard's level, such as the rate of a rate limit. A higher level is more permissive. Default: 0. */
  readonly permissiveness?: number
  /** The highest level on the new side that does not count as a loss. Default: `permissiveness`. */
  readonly toleratedPermissiveness?: number
  /** The guard was not configured explicitly, so its absence on the new side is not a loss. A higher level still is. */
  readonly isImplicit?: boolean
  /**
   * The loss is reported only if a Gateway API route is involved. Between two Ingresses the change is deliberate
   * tuning, but a migration can drop the guard unnoticed.
   */
  readonly isReportedOnlyForRoutes?: boolean
  /** The name of a broader protection. If that one is lost too, this guard's loss is not reported separately. */
  readonly parentGuardName?: string
  /** Turns the request's `curl` command into one that demonstrates the loss of this guard. */
  readonly toReproductionCommand?: (curl: string) => string
}

/** The answer to a request that matches no rule. */
export const notFoundAnswer: AccessAnswer = { outcome: 'not-admitted', text: 'answers 404' }

/** Reports whether the client is admitted or might be. */
export function mayBeAdmitted({ outcome }: AccessAnswer): boolean {
  return outcome !== 'not-admitted'
}

/** Returns the guard of an answer that has the same name and ID as the given guard. */
export function matchingGuard({ name, id }: Guard, { guards = [] }: AccessAnswer): Guard | undefined {
  return guards.find((one) => one.name === name && one.id === id)
}
