// Validates the timeouts, retries and filters of one HTTPRoute or GRPCRoute rule.
// A `Fault` is the reason and message of a failed status condition.

import type { RouteFilter, RouteRule } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, isFault, unsupportedValueError } from './conditions.ts'
import { validateFilters } from './filters.ts'
import type { ResolvedMatch, ResolveOptions } from './resolution.ts'

/** Returns the rule's first error, if any. `field` is the rule's path, such as `spec.rules[0]`. */
export function validateRule(
  rule: RouteRule,
  matches: readonly ResolvedMatch[],
  field: string,
  options: ResolveOptions,
): Fault | undefined {
  const { retryCodes } = options
  const { filters = [], backendRefs = [], timeouts, retry } = rule
  // A Gateway API duration is a subset of Go's format: up to four integers with units, such as `1h30m`.
  const invalidDuration = [timeouts?.request, timeouts?.backendRequest].find(
    (text) => text !== undefined && !/^(\d{1,5}(h|m|s|ms)){1,4}$/.test(text),
  )
  if (invalidDuration !== undefined)
    return unsupportedValueError(`${field}.timeouts`, `${quoteFound(invalidDuration)} is not a valid duration`)
  if (rule.sessionPersistence !== undefined)
    return unsupportedValueError(`${field}.sessionPersistence`, 'sessionPersistence is not supported')
  if (retry?.backoff !== undefined)
    return unsupportedValueError(`${field}.retry.backoff`, 'retry.backoff is not supported')
  if (retryCodes !== undefined && retry?.codes?.some((code) => !retryCodes.includes(code)))
    return unsupportedValueError(`${field}.retry.codes`, `only ${retryCodes.join(', ')} can be retried`)
  // A request passes through the rule's filters and those of one backendRef, so count the backendRef with the most.
  const maxBackendAuthFilters = Math.max(
    0,
    ...backendRefs.map((backendRef) => countAuthFilters(backendRef.filters ?? [])),
  )
  if (countAuthFilters(filters) + maxBackendAuthFilters > 1)
    return {
      reason: 'IncompatibleFilters',
      path: field,
      message: 'only one ExternalAuth filter can apply to a request',
    }
  return (
    validateFilters(filters, matches, `${field}.filters`, options) ??
    backendRefs
      .map((backendRef, at) =>
        validateFilters(backendRef.filters ?? [], matches, `${field}.backendRefs[${at}].filters`, options),
      )
      .find(isFault)
  )
}

function countAuthFilters(filters: readonly RouteFilter[]): number {
  return filters.filter(({ externalAuth }) => externalAuth).length
}
