// Resolves the rules of one Gateway API route (matches, filters, backends and timeouts), independently of its parents.
// A `Fault` is the reason and message of a failed status condition.
//
// Each backendRef of a rule becomes a "target": a weighted share of the requests, with the filters of both the rule and
// the backendRef. If a reference does not resolve, the target gets a `failure`, and its share of the requests fails.

import { parseGoDuration } from '../go-duration.ts'
import type { RouteRule } from '../objects/gateway-route.ts'
import { type Fault, isFault } from './conditions.ts'
import { filterMayRestrictAccess } from './filters.ts'
import { resolveMatch } from './matches.ts'
import type { ResolvedMatch, ResolvedRule, ResolveOptions } from './resolution.ts'
import { noFilters, type RuleLookups, resolveTargets } from './rule-targets.ts'
import { validateRule } from './validate-rule.ts'

/** A route's resolved rules, and the errors for its status conditions. */
export interface RouteRules {
  readonly rules: readonly ResolvedRule[]
  /** The error for `Accepted`, if no rule is valid or if any is invalid because it sets `retry.backoff`. */
  readonly acceptedError: Fault | undefined
  /** The error for `PartiallyInvalid`, if only some rules are invalid. */
  readonly partiallyInvalidError: Fault | undefined
  /** The error for `ResolvedRefs`, if a reference cannot be resolved. */
  readonly resolvedRefsError: Fault | undefined
}

/** Resolves the rules of an HTTPRoute or GRPCRoute. */
export function resolveHttpAndGrpcRules(
  specRules: readonly RouteRule[],
  lookups: RuleLookups,
  options: ResolveOptions,
): RouteRules {
  const ruleErrors: Fault[] = []
  const referenceErrors: Fault[] = []
  const rules: ResolvedRule[] = []
  for (const [index, rule] of specRules.entries()) {
    const field = `spec.rules[${index}]`
    // A rule without matches matches every request, as the empty match does.
    const matchResults = (rule.matches?.length ? rule.matches : [{}]).map((match, at) =>
      resolveMatch(match, `${field}.matches[${at}]`, options.checkRegex),
    )
    const matches = matchResults.filter((result): result is ResolvedMatch => !isFault(result))
    const error = matchResults.find(isFault) ?? validateRule(rule, matches, field, options)
    if (error === undefined) {
      rules.push({
        index,
        matches,
        targets: resolveTargets(rule, field, lookups, referenceErrors),
        ...timeoutsAndRetryOf(rule),
      })
      continue
    }
    ruleErrors.push(error)
    // If the rule may restrict access, fail its requests. Dropping it would pass them to a less specific rule without
    // that restriction.
    if (ruleMayRestrictAccess(rule)) {
      const failingTarget = { weight: 1, filters: noFilters, failure: error.message, isUnsupported: true }
      rules.push({ index, matches, targets: [failingTarget] })
    }
  }
  // `retry.backoff` is not supported, and for this field the Gateway API requires rejecting the whole route.
  const backoffError = ruleErrors.find(({ path }) => path?.endsWith('.retry.backoff'))
  // Report a missing object only if there is no other kind of error.
  const resolvedRefsError = referenceErrors.find(({ isMissing }) => !isMissing) ?? referenceErrors[0]
  const isRejected = ruleErrors.length === specRules.length || backoffError !== undefined
  if (!isRejected)
    return { rules, acceptedError: undefined, partiallyInvalidError: droppedRulesError(ruleErrors), resolvedRefsError }
  // A rejected route forwards nothing. Its failing rules remain, so that requests that must be denied do not fall
  // through to another route.
  const failingRules = rules.filter(({ targets }) => targets.every(({ failure }) => failure !== undefined))
  return {
    rules: failingRules,
    acceptedError: backoffError ?? ruleErrors[0],
    partiallyInvalidError: undefined,
    resolvedRefsError,
  }
}

function timeoutsAndRetryOf({ timeouts, retry }: RouteRule): Omit<ResolvedRule, 'index' | 'matches' | 'targets'> {
  return {
    // An absent timeout does not parse, and so stays `undefined`.
    requestTimeoutMs: parseGoDuration(timeouts?.request ?? ''),
    backendTimeoutMs: parseGoDuration(timeouts?.backendRequest ?? ''),
    retry: retry && { attempts: retry.attempts ?? 1, codes: [...new Set(retry.codes)].sort() },
  }
}

function ruleMayRestrictAccess(rule: RouteRule): boolean {
  return [rule, ...(rule.backendRefs ?? [])].some(({ filters }) => filters?.some(filterMayRestrictAccess))
}

function droppedRulesError(ruleErrors: readonly Fault[]): Fault | undefined {
  const [first] = ruleErrors
  if (first === undefined) return undefined
  const details = ruleErrors.map(({ path, message }) => `${path}: ${message}`).join('; ')
  // The API requires the message to start with "Dropped Rule".
  return { ...first, message: `Dropped Rule: ${details}` }
}

/**
 * Resolves the rules of a TLSRoute, TCPRoute or UDPRoute, which have only backends. Older API versions allow more than
 * one rule.
 */
export function resolveStreamRules(specRules: readonly RouteRule[], lookups: RuleLookups): RouteRules {
  const referenceErrors: Fault[] = []
  const rules = specRules.map(({ backendRefs = [] }, index) => {
    const withoutFilters = { backendRefs: backendRefs.map(({ filters: _, ...reference }) => reference) }
    return {
      index,
      matches: [],
      targets: resolveTargets(withoutFilters, `spec.rules[${index}]`, lookups, referenceErrors),
    }
  })
  return { rules, acceptedError: undefined, partiallyInvalidError: undefined, resolvedRefsError: referenceErrors[0] }
}
