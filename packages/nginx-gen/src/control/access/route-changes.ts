// Compares the access checks that each match of an HTTPRoute or GRPCRoute should have with those that nginx applies
// now. sync/pending-access.ts uses the result to decide which matches to deny while a reload fails. "Running" is the
// configuration that nginx has loaded, and "wanted" the one that the next reload would load.
//
// A rule's *targets* are its backends, each with its filters. A route can use Ingress annotations, such as `auth-url`,
// through its ExtensionRef filters or through its Gateway's policy. *Features* are the parsed values of annotations.

import { deepEqual } from '@kubewire/kube-model'
import type { ResolvedMatch, ResolvedRoute, ResolvedRule, RuleTarget } from '@kubewire/kube-model/gateway'
import { resolveEffectiveTarget } from '../../generate/routing/gateway-entries/target-features.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { GatewayModel, GatewayPort } from '../../read/model/gateway.ts'
import { extensionRefKey, gatewayBackendName, isSetExplicitly } from '../../read/model/gateway-keys.ts'
import { readProtections } from '../../read/protections/path-protections.ts'
import { type HasAnnotation, type SettingsPair, withoutInheritedChanges } from './inherited-checks.ts'
import { type AccessChange, addsProtection, compareAccess, openAccess, type PathAccess } from './path-access.ts'

/**
 * A route as it is attached to one Gateway listener for one hostname. `policy` comes from the ConfigMap in the
 * Gateway's `parametersRef`, and `clientValidation` is the Gateway's client certificate check.
 */
export interface RouteAttachment extends Pick<GatewayPort, 'policy' | 'clientValidation'> {
  readonly route: ResolvedRoute
  /** The parsed values of the route's ExtensionRef filters. */
  readonly features: GatewayModel['features']
  /** The listener's port: `http`, `https`, or the local port number if the Gateway has its own address. */
  readonly socket: string
  /** The key under which the route is stored in the routing table, from which nginx's Lua code routes requests. */
  readonly routingTableKey: string
}

/** A match whose access checks differ from those that nginx applies. */
export interface MatchAccessChange {
  readonly rule: ResolvedRule
  readonly match: ResolvedMatch
  readonly change: AccessChange
}

/**
 * Compares the route that nginx serves now (`running`) with the one that it should serve (`wanted`), and returns the
 * matches whose checks differ. A match that `running` does not cover is treated as having had no checks.
 *
 * @param settings - the running and the wanted settings of the controller's main ConfigMap
 */
export function compareRouteAccess(
  running: RouteAttachment | undefined,
  wanted: RouteAttachment,
  settings: SettingsPair,
): readonly MatchAccessChange[] {
  const matchChanges: MatchAccessChange[] = []
  for (const rule of wanted.route.rules) {
    for (const match of rule.matches) {
      const changes = compareTargetAccess(running, wanted, { rule, match }, settings)
      // Report one change for the match. Added protection on any of its targets takes priority.
      const change = changes.find(addsProtection) ?? changes.find((one) => one !== undefined)
      if (change !== undefined) matchChanges.push({ rule, match, change })
    }
  }
  return matchChanges
}

interface RuleMatch {
  readonly rule: ResolvedRule
  readonly match: ResolvedMatch
}

/** Returns, for each target of a wanted rule, how the access checks change for the requests of one match. */
function compareTargetAccess(
  running: RouteAttachment | undefined,
  wanted: RouteAttachment,
  { rule, match }: RuleMatch,
  settings: SettingsPair,
): readonly (AccessChange | undefined)[] {
  const runningMatch = running && findCoveringMatch(running.route, match)
  const wasServed = runningMatch !== undefined
  return rule.targets.map((target) => {
    const before = running && runningMatch ? runningAccess(running, runningMatch, target, settings.running) : openAccess
    // Compare only the route's own changes: use the running settings on both sides, and ignore changes of the checks
    // that the route inherits from the main ConfigMap.
    const after = targetAccess(wanted, { rule, match, target }, settings.running)
    const hasAnnotation = createTargetAnnotationTest(wanted, target)
    return compareAccess(before, withoutInheritedChanges(before, after, hasAnnotation, settings, wasServed))
  })
}

/**
 * Finds the rule whose checks count as those that the requests of `wantedMatch` had so far. That is the rule with an
 * identical match, or else the one with the longest path that covers the wanted path.
 */
function findCoveringMatch({ rules }: ResolvedRoute, wantedMatch: ResolvedMatch): RuleMatch | undefined {
  const all = rules.flatMap((rule) => rule.matches.map((match) => ({ rule, match })))
  const identical = all.find(({ match }) => deepEqual(match, wantedMatch))
  if (identical !== undefined) return identical
  const covering = all.filter(({ match }) => coversPath(match, wantedMatch.path))
  return covering.sort((a, b) => b.match.path.length - a.match.path.length)[0]
}

/** Reports whether a match has `wantedPath` or a prefix of it as its path, and has no other condition. */
function coversPath({ pathType, path, method, headers, queryParams }: ResolvedMatch, wantedPath: string): boolean {
  const matchesOnPathOnly = method === undefined && headers.length + queryParams.length === 0
  if (!matchesOnPathOnly) return false
  if (pathType !== 'PathPrefix') return path === wantedPath
  // A prefix is stored without its trailing slash, so the prefix `/` is stored as the empty string.
  return path === '' || `${wantedPath}/`.startsWith(`${path}/`)
}

/** Returns the checks of the running target with the backend of `wantedTarget`, or else of the rule's first target. */
function runningAccess(
  running: RouteAttachment,
  { rule, match }: RuleMatch,
  wantedTarget: RuleTarget,
  settings: Settings,
): PathAccess {
  const target = rule.targets.find((other) => backendOf(other) === backendOf(wantedTarget)) ?? rule.targets[0]
  return target === undefined ? openAccess : targetAccess(running, { rule, match, target }, settings)
}

function backendOf({ backend }: RuleTarget): string | undefined {
  return backend && gatewayBackendName(backend)
}

/** Returns the access checks of one target (a backend with its filters) of a rule. */
function targetAccess(
  { route, features, policy, clientValidation }: RouteAttachment,
  { rule, match, target }: RuleMatch & { readonly target: RuleTarget },
  settings: Settings,
): PathAccess {
  // `served.features` combines the ExtensionRef filters with the policy. A target with a `failure` answers an error.
  const served = resolveEffectiveTarget({ features, policy, settings }, route.ref.namespace, rule, target)
  const access = readProtections({ features: served.features, path: match.path, target, clientValidation }, settings)
  const { externalAuth: authFilter, extensions } = target.filters
  // The ExtensionRef filters of a failed target may have been meant as an access check, so the placeholder `'unusable'`
  // counts as an `external` check, one by an external authentication service. Unlike `target`, `served.target` also has
  // a `failure` if its access rules conflict.
  const isUnusable = served.target.failure !== undefined && extensions.length > 0 && authFilter === undefined
  return isUnusable ? { ...access, checks: { ...access.checks, external: 'unusable' } } : access
}

/**
 * Returns a function that reports whether the target's ExtensionRef filters or its Gateway's policy set any of the
 * given annotations. An ExternalAuth filter counts as `auth-url`.
 */
function createTargetAnnotationTest({ route, features, policy }: RouteAttachment, target: RuleTarget): HasAnnotation {
  const { extensions, externalAuth: filter } = target.filters
  const featureSets = [features[extensionRefKey(route.ref.namespace, extensions)], policy?.features]
  // An ExtensionRef filter that cannot be read may have been an access check, so it counts as `auth-url` too.
  // Only the failure of the target as written counts here, not a conflict between access rules.
  const hasAuth = filter !== undefined || (target.failure !== undefined && extensions.length > 0)
  return (...names) => {
    if (hasAuth && names.includes('auth-url')) return true
    return featureSets.some((values) => values && isSetExplicitly(values, ...names))
  }
}
