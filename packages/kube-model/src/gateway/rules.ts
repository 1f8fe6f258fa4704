// Resolves the rules of one Gateway API route (matches, filters, backends and timeouts), independently of its parents.
// Called by route.ts.
//
// Each backendRef of a rule becomes a "target": a weighted share of the requests, with the filters of both the rule and
// the backendRef. If a reference does not resolve, the target gets a `failure`, and its share of the requests fails.

import { parseGoDuration } from '../go-duration.ts'
import type { GatewayReference } from '../objects/gateway.ts'
import type { RouteFilter, RouteRule } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, isFault, unsupportedValueError } from './conditions.ts'
import { resolveExternalAuth } from './external-auth.ts'
import { combineFilters, filterMayRestrictAccess, validateFilters } from './filters.ts'
import { resolveMatch } from './matches.ts'
import type {
  ResolvedFilters,
  ResolvedMatch,
  ResolvedRule,
  ResolveOptions,
  RuleTarget,
  ServiceBackend,
} from './resolution.ts'

/** Resolves the references from a rule to other objects. A `Fault` is an error for a status condition. */
export interface RuleLookups {
  /** Resolves a backendRef. `extensions` are the ExtensionRef filters that apply to it. */
  resolveBackend(reference: GatewayReference, checkExtensions?: readonly GatewayReference[]): ServiceBackend | Fault
  /** Checks a list of ExtensionRef filters, and returns the error if they cannot be used. */
  checkExtensions(references: readonly GatewayReference[]): Fault | undefined
}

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

/** `combineFilters` takes a callback that resolves the backend of a RequestMirror filter. This one drops the mirror. */
const dropMirrors = (): undefined => undefined
const noFilters = combineFilters([], dropMirrors)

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

function validateRule(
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

/**
 * Resolves a rule's backendRefs and filters into weighted targets. Appends the errors of unresolved references to
 * `referenceErrors`.
 */
function resolveTargets(
  rule: RouteRule,
  field: string,
  lookups: RuleLookups,
  referenceErrors: Fault[],
): readonly RuleTarget[] {
  const ruleFilters = rule.filters ?? []
  const backendRefs = rule.backendRefs ?? []
  const recordFailure = (error: Fault, pathInRule: string): TargetFailure => {
    referenceErrors.push({ ...error, path: `${field}.${pathInRule}` })
    return failureOf(error)
  }
  const recordMirrorError = (error: Fault): void => void recordFailure(error, 'filters')
  // The rule's own filters are resolved at most once, for all backendRefs that add none.
  let resolvedRuleFilters: ResolvedFilters | Fault | undefined = ruleFilters.length === 0 ? noFilters : undefined
  const filtersWith = (backendFilters: readonly RouteFilter[]): ResolvedFilters | Fault => {
    if (backendFilters.length > 0)
      return resolveFilters([...ruleFilters, ...backendFilters], lookups, recordMirrorError)
    resolvedRuleFilters ??= resolveFilters(ruleFilters, lookups, recordMirrorError)
    return resolvedRuleFilters
  }
  const buildTarget = (
    weight: number,
    filters: ResolvedFilters | Fault,
    backendOrFailure: Omit<RuleTarget, 'weight' | 'filters'>,
  ): RuleTarget => {
    if (isFault(filters)) return { weight, filters: noFilters, ...recordFailure(filters, 'filters') }
    // A redirect answers the request itself, so the backend or its failure does not matter.
    return filters.redirect === undefined ? { weight, filters, ...backendOrFailure } : { weight, filters }
  }

  const targets: RuleTarget[] = []
  for (const [at, reference] of backendRefs.entries()) {
    const backendFilters = reference.filters ?? []
    const extensions = [...ruleFilters, ...backendFilters].flatMap(({ extensionRef }) => extensionRef ?? [])
    const backend = lookups.resolveBackend(reference, extensions)
    const backendOrFailure = isFault(backend) ? recordFailure(backend, `backendRefs[${at}]`) : { backend }
    // A backendRef with weight 0 gets no requests, but its errors are still recorded.
    const target = buildTarget(reference.weight ?? 1, filtersWith(backendFilters), backendOrFailure)
    if (target.weight > 0) targets.push(target)
  }
  if (targets.length > 0) return targets
  // The filters still apply without a backend, as in a rule that only redirects.
  return [buildTarget(1, filtersWith([]), { failure: 'the rule has no backendRef with a weight above 0' })]
}

/**
 * Resolves a list of filters, or returns the error of an unusable ExtensionRef or ExternalAuth filter. An unusable
 * mirror is only dropped, and its error is passed to `onMirrorError`.
 */
function resolveFilters(
  specFilters: readonly RouteFilter[],
  lookups: RuleLookups,
  onMirrorError: (error: Fault) => void,
): ResolvedFilters | Fault {
  const filters = combineFilters(specFilters, (reference) => {
    const backend = resolveMirrorBackend(reference, lookups)
    if (!isFault(backend)) return backend
    onMirrorError(backend)
    return undefined
  })
  const extensionError = filters.extensions.length === 0 ? undefined : lookups.checkExtensions(filters.extensions)
  if (extensionError !== undefined) return extensionError
  const authIndex = specFilters.findIndex((filter) => filter.externalAuth)
  const authFilter = specFilters[authIndex]?.externalAuth
  if (authFilter === undefined) return filters
  const externalAuth = resolveExternalAuth(authFilter, lookups.resolveBackend)
  if (isFault(externalAuth)) return externalAuth
  if (authIndex === 0) return { ...filters, externalAuth }
  // Filters run in order, so record the effect of those that precede ExternalAuth.
  const { requestHeaders, redirect, rewrite } = combineFilters(specFilters.slice(0, authIndex), dropMirrors)
  return { ...filters, externalAuth: { ...externalAuth, before: { requestHeaders, redirect, rewrite } } }
}

function resolveMirrorBackend(reference: GatewayReference, lookups: RuleLookups): ServiceBackend | Fault {
  const backend = lookups.resolveBackend(reference)
  if (isFault(backend)) return backend
  if (backend.isHttp2 || backend.tls !== undefined)
    return { reason: 'UnsupportedProtocol', message: 'requests can be mirrored only to plain HTTP/1.1 backends' }
  return backend
}

/**
 * Why a target's requests fail. `isUnsupported` marks a kind or filter that another implementation might support, and
 * `lacksGrant` a missing ReferenceGrant.
 */
type TargetFailure = Pick<RuleTarget, 'failure' | 'isUnsupported' | 'lacksGrant'>

function failureOf(error: Fault): TargetFailure {
  return {
    failure: error.message,
    isUnsupported: error.reason === 'InvalidKind',
    ...(error.ungranted && { lacksGrant: true }),
  }
}
