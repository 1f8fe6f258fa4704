// Resolves the backendRefs and filters of one Gateway API route rule.
//
// Each backendRef becomes a "target": a weighted share of the requests, with the filters of both the rule and the
// backendRef. If a reference does not resolve, the target gets a `failure`, and its share of the requests fails. The
// error is also reported as a `Fault`: the reason and message of a failed status condition.

import type { GatewayReference } from '../objects/gateway.ts'
import type { RouteFilter, RouteRule } from '../objects/gateway-route.ts'
import { type Fault, isFault } from './conditions.ts'
import { resolveExternalAuth } from './external-auth.ts'
import { combineFilters } from './filters.ts'
import type { ResolvedFilters, RuleTarget, ServiceBackend } from './resolution.ts'

/** Resolves the references from a rule to other objects. */
export interface RuleLookups {
  /** Resolves a backendRef. `extensions` are the ExtensionRef filters that apply to it. */
  resolveBackend(reference: GatewayReference, extensions?: readonly GatewayReference[]): ServiceBackend | Fault
  /** Checks a list of ExtensionRef filters, and returns the error if they cannot be used. */
  checkExtensions(references: readonly GatewayReference[]): Fault | undefined
}

/** `combineFilters` takes a callback that resolves the backend of a RequestMirror filter. This one drops the mirror. */
const dropMirrors = (): undefined => undefined

/** The effect of an empty list of filters. */
export const noFilters: ResolvedFilters = combineFilters([], dropMirrors)

/**
 * Resolves a rule's backendRefs and filters into weighted targets. Appends the errors of unresolved references to
 * `referenceErrors`.
 */
export function resolveTargets(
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
