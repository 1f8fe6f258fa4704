// Renders the rules of one HTTPRoute or GRPCRoute for the routing table, which Lua reads from shared memory to route a
// request. Lua then jumps to a settings class.
//
// Each match of a rule refers to the rule's list of *targets* (its backendRefs). Each target names its settings class,
// and refers to its *action* (its filters, as data that Lua applies). The lists and actions are *shared entries*: JSON
// that the table stores once, under a hash of its text.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRule } from '@kubewire/kube-model/gateway'
import type { RestrictedRoute } from '../../../read/claims/without-claims.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import type { FeatureValues } from '../../../read/model/location.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { commonTransports, type TargetSplitter } from '../gateway-conf/gateway-settings-class.ts'
import { snippetConflictsWithAuth } from '../gateway-conf/gateway-snippets.ts'
import { buildActionEntry } from './gateway-action.ts'
import type { StoredTargets } from './gateway-entry-json.ts'
import { contentKey, foreignHostKey } from './gateway-keys.ts'
import { type RenderedMatch, renderMatch } from './gateway-match-entry.ts'
import { RouteOutput, type RouteRenderContext, type StoredAction } from './gateway-route-context.ts'
import { asIngressPath, renderTarget } from './gateway-target.ts'
import { hasAccessRules } from './grpc-ties.ts'
import { type EffectiveTarget, resolveEffectiveTarget, withoutAuthUrl } from './target-features.ts'

/** A rendered route. It depends on the Gateway's port but not on the hostname, so all hostnames share it. */
export interface RenderedRoute {
  readonly matches: readonly RenderedMatch[]
  /** The table entries that the matches refer to, such as actions and targets, by key. */
  readonly sharedEntries: ReadonlyMap<string, string>
  readonly classes: ReadonlySet<SettingsClass>
}

/** Returns the settings classes that are always in nginx.conf, so that adding a typical route needs no reload. */
export function renderCommonSettingsClasses(
  gateway: RouteRenderContext['gateway'],
  splitTarget: TargetSplitter,
  settings: Settings,
): readonly SettingsClass[] {
  // The key `''` has the settings of a rule without ExtensionRef filters.
  const defaultFeatures = gateway.features[''] as FeatureValues
  const placeholderPath = asIngressPath(
    { kind: 'HTTPRoute', name: '' },
    { pathType: 'PathPrefix', path: '' },
    undefined,
    defaultFeatures,
  )
  return commonTransports
    .filter(({ auth }) => auth === undefined || !snippetConflictsWithAuth(settings))
    .map((transport) => {
      const features = transport.auth ? withoutAuthUrl(defaultFeatures) : defaultFeatures
      return splitTarget(placeholderPath, features, transport).settingsClass
    })
}

/** Renders every match of a route, and collects the shared entries and settings classes that the matches need. */
export function renderRoute(route: RestrictedRoute, context: RouteRenderContext): RenderedRoute {
  // `foreignHosts` are hostnames of other namespaces, which a route without hostnames must not serve.
  const { ref, rules, foreignHosts = [] } = route
  const output = new RouteOutput(context.headers)
  // Each gets a marker in the table. Only the presence of its key matters, so the value is empty.
  for (const name of foreignHosts) output.sharedEntries.set(foreignHostKey(ref.namespace ?? '', name), '{}')
  const targetContext = { ...context, features: context.gateway.features }
  const routeHasAccessRules = hasAccessRules(route, context.gateway.features)
  const matches = rules.flatMap((rule) => {
    // Adds each target's settings (`features`), from its ExtensionRef filters and the Gateway's `parametersRef`.
    const effectiveTargets = rule.targets.map((target) =>
      resolveEffectiveTarget(targetContext, ref.namespace, rule, target),
    )
    const actions = buildTargetActions(ref, rule, effectiveTargets, context)
    for (const { key, text } of actions) if (key !== undefined) output.sharedEntries.set(key, text)
    return rule.matches.map((match) => {
      const source = { route, rule, match }
      const targets = effectiveTargets.map((target, index) =>
        renderTarget(source, target, actions[index] as StoredAction, context, output),
      )
      const stored: StoredTargets = { source: [ref.kind, ref.namespace ?? '', ref.name, rule.index], targets }
      return renderMatch(match, ref, routeHasAccessRules, output.store(JSON.stringify(stored)))
    })
  })
  return { matches, sharedEntries: output.sharedEntries, classes: output.classes }
}

/** Returns the action of each target. Targets with the same filters, failure and HTTP version share one action. */
function buildTargetActions(
  ref: ObjectRef,
  rule: ResolvedRule,
  effectiveTargets: readonly EffectiveTarget[],
  context: RouteRenderContext,
): readonly StoredAction[] {
  const actions: StoredAction[] = []
  for (const current of effectiveTargets) {
    const earlierAction = actions.find((_, index) =>
      canShareAction(effectiveTargets[index] as EffectiveTarget, current),
    )
    actions.push(earlierAction ?? buildStoredAction(ref, rule, current, context))
  }
  return actions
}

function canShareAction({ target: a }: EffectiveTarget, { target: b }: EffectiveTarget): boolean {
  return a.filters === b.filters && a.failure === b.failure && a.backend?.isHttp2 === b.backend?.isHttp2
}

function buildStoredAction(
  ref: ObjectRef,
  rule: ResolvedRule,
  target: EffectiveTarget,
  context: RouteRenderContext,
): StoredAction {
  // If an access restriction in the ConfigMap cannot be applied (`denied`), every route fails closed.
  const action =
    context.gateway.denied === undefined
      ? buildActionEntry(rule, target, ref.kind === 'GRPCRoute', context)
      : { status: 503 }
  const text = JSON.stringify(action ?? null)
  return { action, text, key: action && contentKey(text) }
}
