// Builds the status conditions of Gateway API objects, such as `Accepted` and `ResolvedRefs`, from errors (`Fault`).
// status.ts later adds `observedGeneration` and `lastTransitionTime`.
import type { ObjectRef } from '../objects/meta.ts'

/**
 * An error that keeps an object from being accepted, resolved or programmed. It supplies the reason and message of a
 * condition. The optional fields are details for diagnostics, such as lint findings.
 */
export interface Fault {
  /** The condition's reason, as the Gateway API defines it. */
  readonly reason: string
  readonly message: string
  /** The path of the field that caused the error. */
  readonly path?: string
  /** True if the cause is a referenced object that does not exist. */
  readonly isMissing?: boolean
  /** True if the object exceeds the controller's size limit. */
  readonly isTooLarge?: boolean
  /** The referenced object, if the cause is a missing ReferenceGrant. */
  readonly ungranted?: ObjectRef
  /** True if a route cannot attach, and a listener selects the allowed namespaces by label. */
  readonly dependsOnLabels?: boolean
}

/** A status condition. One that reports no error also has a `reason`, which equals its type, and an empty `message`. */
export interface Condition extends Fault {
  readonly type: string
  readonly status: 'True' | 'False'
}

/** Builds a condition such as `Accepted`, which is true unless an error is given. */
export function buildCondition(type: string, fault?: Fault): Condition {
  return fault === undefined ? { type, status: 'True', reason: type, message: '' } : { ...fault, type, status: 'False' }
}

/** Builds a condition such as `Conflicted`, which is true if an error is given and is otherwise omitted. */
export function conditionIfError(type: string, fault: Fault | undefined): readonly Condition[] {
  return fault === undefined ? [] : [{ ...fault, type, status: 'True' }]
}

/** Reports whether the list has a condition of this type with status `True`. */
export function isTrue(conditions: readonly Condition[], type: string): boolean {
  return conditions.some((candidate) => candidate.type === type && candidate.status === 'True')
}

/** Distinguishes a `Fault` from a successful result, which therefore must not have a `reason` property. */
export function isFault(value: unknown): value is Fault {
  return typeof value === 'object' && value !== null && 'reason' in value
}

/** Builds an `UnsupportedValue` error for a field. */
export function unsupportedValueError(path: string, message: string): Fault {
  return { reason: 'UnsupportedValue', path, message }
}

/**
 * A Kubewire-specific condition type: the listener or policy has implementation-specific TLS options, which are
 * ignored.
 */
export const ignoredOptionsCondition = 'kubewire/IgnoredOptions'

/** Returns the `kubewire/IgnoredOptions` condition if `options` is not empty. */
export function ignoredTlsOptionsConditions(path: string, options: object | undefined): readonly Condition[] {
  const keys = Object.keys(options ?? {})
  return keys.length === 0
    ? []
    : conditionIfError(
        ignoredOptionsCondition,
        unsupportedValueError(path, `TLS options are not supported: ${keys.join(', ')}`),
      )
}

/**
 * A Kubewire-specific route condition type: a Gateway in another namespace receives the requests for one of the route's
 * hosts.
 */
export const shadowedByGatewayType = 'kubewire/ShadowedByGateway'

/**
 * A Kubewire-specific route condition type: an HTTPRoute with a match of equal precedence receives this GRPCRoute's
 * calls.
 */
export const shadowedByHttpRouteType = 'kubewire/ShadowedByHTTPRoute'
