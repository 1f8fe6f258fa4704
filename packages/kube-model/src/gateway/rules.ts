// Resolves the rules of one Gateway API route (matches, filters, backends and timeouts), independently of its parents.
// Called by route.ts.

import { parseGoDuration } from '../go-duration.ts'
import type { GatewayReference } from '../objects/gateway.ts'
import type { RouteFilter, RouteRule } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, isFault, unsupported } from './conditions.ts'
import { resolveAuth } from './external-auth.ts'
import { combineFilters, mayProtect, validateFilters } from './filters.ts'
import { resolveMatch } from './matches.ts'
import type {
  ResolvedFilters,
  ResolvedMatch,
  ResolvedRule,
  ResolveOptions,
  RuleTarget,
  ServiceBackend,
} from './resolution.ts'

/** Resolves the references from a rule to other objects. */
export interface RuleLookups {
  /** Resolves a backendRef. `extensions` are the ExtensionRef filters that apply to it. */
  backend(reference: GatewayReference, extensions?: readonly GatewayReference[]): ServiceBackend | Fault
  extensions(references: readonly GatewayReference[]): Fault | undefined
}

/** A route's resolved rules, and the errors for its conditions. `unresolved` is for `ResolvedRefs`. */
export interface RouteRules {
  readonly rules: readonly ResolvedRule[]
  /** The error for `Accepted`, if no rule is valid or one sets `retry.backoff`. */
  readonly rejection: Fault | undefined
  /** The error for `PartiallyInvalid`, if only some rules are invalid. */
  readonly dropped: Fault | undefined
  readonly unresolved: Fault | undefined
}

const noFilters = combineFilters([], () => undefined)

/** Resolves the rules of an HTTPRoute or GRPCRoute. */
export function resolveRules(written: readonly RouteRule[], lookups: RuleLookups, options: ResolveOptions): RouteRules {
  const invalid: Fault[] = []
  const unresolved: Fault[] = []
  const rules = written.flatMap((rule, index): readonly ResolvedRule[] => {
    const field = `spec.rules[${index}]`
    const results = (rule.matches?.length ? rule.matches : [{}]).map((match, at) =>
      resolveMatch(match, `${field}.matches[${at}]`, options.checkRegex),
    )
    const matches = results.filter((one): one is ResolvedMatch => !isFault(one))
    const fault = results.find(isFault) ?? validateRule(rule, matches, field, options)
    if (fault !== undefined) {
      invalid.push(fault)
      // If the rule may restrict access, fail its requests. Dropping it would pass them to a less specific rule without
      // that restriction.
      const mustDeny = [rule, ...(rule.backendRefs ?? [])].some(({ filters }) => filters?.some(mayProtect))
      return mustDeny
        ? [
            {
              index,
              matches,
              targets: [{ weight: 1, filters: noFilters, failure: fault.message, isUnsupported: true }],
            },
          ]
        : []
    }
    const { timeouts, retry } = rule
    return [
      {
        index,
        matches,
        targets: targetsOf(rule, field, lookups, unresolved),
        requestTimeoutMs: parseGoDuration(timeouts?.request ?? ''),
        backendTimeoutMs: parseGoDuration(timeouts?.backendRequest ?? ''),
        retry: retry && { attempts: retry.attempts ?? 1, codes: [...new Set(retry.codes)].sort() },
      },
    ]
  })
  // The API requires that a route with an unsupported backoff is not accepted.
  const backoff = invalid.find(({ path }) => path?.endsWith('.retry.backoff'))
  const isRejected = invalid.length === written.length || backoff !== undefined
  return {
    // A rejected route keeps only the rules that fail all their requests, such as those that must deny access.
    rules: isRejected ? rules.filter(({ targets }) => targets.every(({ failure }) => failure !== undefined)) : rules,
    rejection: isRejected ? (backoff ?? invalid[0]) : undefined,
    // The API requires the message to start with "Dropped Rule".
    dropped: isRejected
      ? undefined
      : invalid[0] && {
          ...invalid[0],
          message: `Dropped Rule: ${invalid.map(({ path, message }) => `${path}: ${message}`).join('; ')}`,
        },
    // Report a missing object only if there is no other kind of error.
    unresolved: unresolved.find(({ isMissing }) => !isMissing) ?? unresolved[0],
  }
}

/**
 * Resolves the rules of a TLSRoute, TCPRoute or UDPRoute, which have only backends. Older API versions allow more than
 * one rule.
 */
export function resolveStreamRules(written: readonly RouteRule[], lookups: RuleLookups): RouteRules {
  const unresolved: Fault[] = []
  const rules = written.map(({ backendRefs = [] }, index) => {
    const plain = { backendRefs: backendRefs.map(({ filters: _, ...reference }) => reference) }
    return { index, matches: [], targets: targetsOf(plain, `spec.rules[${index}]`, lookups, unresolved) }
  })
  return { rules, rejection: undefined, dropped: undefined, unresolved: unresolved[0] }
}

function validateRule(
  rule: RouteRule,
  matches: readonly ResolvedMatch[],
  field: string,
  options: ResolveOptions,
): Fault | undefined {
  const { retryCodes } = options
  const { filters = [], backendRefs = [], timeouts, retry } = rule
  const duration = [timeouts?.request, timeouts?.backendRequest].find(
    (text) => text !== undefined && !/^(\d{1,5}(h|m|s|ms)){1,4}$/.test(text),
  )
  if (duration !== undefined) return unsupported(`${field}.timeouts`, `${quoteFound(duration)} is not a valid duration`)
  if (rule.sessionPersistence !== undefined)
    return unsupported(`${field}.sessionPersistence`, 'sessionPersistence is not supported')
  if (retry?.backoff !== undefined) return unsupported(`${field}.retry.backoff`, 'retry.backoff is not supported')
  if (retryCodes !== undefined && retry?.codes?.some((code) => !retryCodes.includes(code)))
    return unsupported(`${field}.retry.codes`, `only ${retryCodes.join(', ')} can be retried`)
  // Counts the rule's filters together with those of each backendRef. The empty first entry covers a rule without
  // backendRefs.
  const hasTwoAuthFilters = [{ filters: [] }, ...backendRefs].some(
    (one) => [...filters, ...(one.filters ?? [])].filter(({ externalAuth }) => externalAuth).length > 1,
  )
  if (hasTwoAuthFilters)
    return {
      reason: 'IncompatibleFilters',
      path: field,
      message: 'only one ExternalAuth filter can apply to a request',
    }
  return (
    validateFilters(filters, matches, `${field}.filters`, options) ??
    backendRefs
      .map((one, at) => validateFilters(one.filters ?? [], matches, `${field}.backendRefs[${at}].filters`, options))
      .find(isFault)
  )
}

/**
 * Resolves a rule's backendRefs and filters into weighted targets. Appends the errors of unresolved references to
 * `unresolved`.
 */
function targetsOf(rule: RouteRule, field: string, lookups: RuleLookups, unresolved: Fault[]): readonly RuleTarget[] {
  const report = (fault: Fault, part: string): Pick<RuleTarget, 'failure' | 'isUnsupported' | 'lacksGrant'> => {
    unresolved.push({ ...fault, path: `${field}.${part}` })
    return {
      failure: fault.message,
      isUnsupported: fault.reason === 'InvalidKind',
      ...(fault.ungranted && { lacksGrant: true }),
    }
  }
  const mirrorBackend = (reference: GatewayReference): ServiceBackend | undefined => {
    const backend = lookups.backend(reference)
    if (!isFault(backend) && !backend.isHttp2 && backend.tls === undefined) return backend
    report(
      isFault(backend)
        ? backend
        : { reason: 'UnsupportedProtocol', message: 'requests can be mirrored only to plain HTTP/1.1 backends' },
      'filters',
    )
    return undefined
  }
  const resolveFilters = (written: readonly RouteFilter[]): ResolvedFilters | Fault => {
    const filters = combineFilters(written, mirrorBackend)
    const fault = filters.extensions.length === 0 ? undefined : lookups.extensions(filters.extensions)
    const filter = written.find((one) => one.externalAuth)?.externalAuth
    if (fault !== undefined || filter === undefined) return fault ?? filters
    const externalAuth = resolveAuth(filter, lookups.backend)
    if (isFault(externalAuth)) return externalAuth
    // Filters run in order, so record the effect of those that precede ExternalAuth.
    const earlier = written.slice(
      0,
      written.findIndex((one) => one.externalAuth),
    )
    const { requestHeaders, redirect, rewrite } = combineFilters(earlier, () => undefined)
    const order = earlier.length === 0 ? {} : { before: { requestHeaders, redirect, rewrite } }
    return { ...filters, externalAuth: { ...externalAuth, ...order } }
  }
  // The rule's own filters are resolved once, for all backendRefs that add none.
  let shared: ResolvedFilters | Fault | undefined
  const ruleFilters = (): ResolvedFilters | Fault => {
    shared ??= rule.filters?.length ? resolveFilters(rule.filters) : noFilters
    return shared
  }
  const target = (
    weight: number,
    backendFilters: readonly RouteFilter[],
    outcome: Omit<RuleTarget, 'weight' | 'filters'>,
  ): RuleTarget => {
    const filters =
      backendFilters.length === 0 ? ruleFilters() : resolveFilters([...(rule.filters ?? []), ...backendFilters])
    if (isFault(filters)) return { weight, filters: noFilters, ...report(filters, 'filters') }
    // A redirect answers the request itself, so the backend or its failure does not matter.
    return filters.redirect === undefined ? { weight, filters, ...outcome } : { weight, filters }
  }
  const targets = (rule.backendRefs ?? [])
    .map((reference, at) => {
      const written = [...(rule.filters ?? []), ...(reference.filters ?? [])]
      const backend = lookups.backend(
        reference,
        written.flatMap(({ extensionRef }) => extensionRef ?? []),
      )
      return target(
        reference.weight ?? 1,
        reference.filters ?? [],
        isFault(backend) ? report(backend, `backendRefs[${at}]`) : { backend },
      )
    })
    .filter(({ weight }) => weight > 0)
  return targets.length > 0 ? targets : [target(1, [], { failure: 'the rule has no backendRef with a weight above 0' })]
}
