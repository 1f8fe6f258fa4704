// Renders the rules of one HTTPRoute or GRPCRoute for the routing table, which Lua reads from shared memory to route a
// request. Lua then jumps to a *settings class*: a named location that all routes with the same directives share.
// Called by gateway-table.ts and by the controller's pipeline.
//
// A *target* is one backendRef of a rule. Its *features* are the parsed annotations that apply to it, from ExtensionRef
// filters and the Gateway's `parametersRef`. Its *transport* is what else needs directives in nginx.conf, such as
// backend TLS. Its *action* is its filters, as data that Lua applies.
//
// The result is a chain of references: match → list of targets → action. Each target also names its settings class. The
// lists and actions are *shared entries*: JSON that the table stores once, under a hash of its text. "Route" means the
// HTTPRoute or GRPCRoute, except in the types `Route` and `RouteEntry`, which describe one path with one backend.

import type { ObjectRef } from '@kubewire/kube-model'
import type { BackendTls, ResolvedMatch, ResolvedRule, ServiceBackend, ValueMatch } from '@kubewire/kube-model/gateway'
import { quoteRegex } from '../../language/encoding/quote-regex.ts'
import { affinity } from '../../read/annotations/affinity.ts'
import { rewrite } from '../../read/annotations/rewrite.ts'
import type { RestrictedRoute } from '../../read/claims/without-claims.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { anchorRegex, caBundleFile, type GatewayModel, type GatewayPolicy } from '../../read/model/gateway.ts'
import type { FeatureValues, Route } from '../../read/model/location.ts'
import { routeBackendName } from '../../read/translate/gateway-backends.ts'
import type { RequestHeader } from '../nginx-conf/request-headers.ts'
import { identityHeaders } from './client-identity.ts'
import { buildActionEntry, undefinedIfEmpty } from './gateway-action.ts'
import {
  type ActionEntry,
  contentKey,
  foreignHostKey,
  type MatchEntry,
  partForPath,
  type StoredMatch,
  type StoredTargets,
  type ValueEntry,
} from './gateway-entry.ts'
import { printReservedHeaders } from './gateway-headers.ts'
import { commonTransports, mirrorSlots, type TargetSplitter, type TargetTransport } from './gateway-settings-class.ts'
import { snippetConflictsWithAuth } from './gateway-snippets.ts'
import { type CompetingMatch, grpcContentType, hasAccessRules } from './grpc-ties.ts'
import { isPredeclaredAuthHeader } from './header-variables.ts'
import type { RouteEntry } from './route.ts'
import type { SettingsClass } from './settings-class.ts'
import { type EffectiveTarget, resolveEffectiveTarget, withoutAuthUrl } from './target-features.ts'

/** A rendered route. It depends on the Gateway's port but not on the hostname, so all hostnames share it. */
export interface RenderedRoute {
  readonly matches: readonly RenderedMatch[]
  /** The table entries that the matches refer to, such as actions and targets, by key. */
  readonly sharedEntries: ReadonlyMap<string, string>
  readonly classes: ReadonlySet<SettingsClass>
}

/** One match of a rendered route. */
export interface RenderedMatch extends StoredMatch, CompetingMatch {
  /** For a GRPCRoute, a copy of the match that accepts only gRPC calls. See grpc-ties.ts. */
  readonly grpcOnlyCopy?: RenderedMatch | undefined
}

/** The Gateway, port and ConfigMap settings that a route is rendered with. */
export interface RouteRenderContext {
  readonly gateway: Pick<GatewayModel, 'features' | 'denied'>
  /** The file with the client certificate and key that the Gateway presents to backends. */
  readonly clientPairFile: string | undefined
  /** Whether the port validates client certificates. */
  readonly validatesClients: boolean
  /** The settings that the Gateway's `parametersRef` applies to all its routes. */
  readonly policy: GatewayPolicy | undefined
  readonly settings: Settings
  readonly headers: readonly RequestHeader[]
  /** Splits a target into its settings class and its entry in the routing table. */
  readonly splitTarget: TargetSplitter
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
    // `resolveEffectiveTarget` adds each target's features.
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

/** Collects the shared table entries and the settings classes of one route. */
class RouteOutput {
  readonly sharedEntries = new Map<string, string>()
  readonly classes = new Set<SettingsClass>()
  readonly #managedHeaders: readonly RequestHeader[]
  readonly #keyByText = new Map<string, string>()
  readonly #reservedHeaderKeys = new Map<string, string>()

  constructor(managedHeaders: readonly RequestHeader[]) {
    this.#managedHeaders = managedHeaders
  }

  /** Adds a value to the shared entries and returns its key. */
  store(text: string): string {
    const key = this.#keyByText.get(text) ?? contentKey(text)
    this.#keyByText.set(text, key)
    this.sharedEntries.set(key, text)
    return key
  }

  /**
   * Stores the names of the reserved headers of a target, and returns the key of that list. A header is reserved if
   * nginx sets it: clients must not send it with underscores instead of hyphens. The key is cached, because a list may
   * have thousands of headers, and a route has up to 2,048 pairs of a match and a target.
   */
  storeReservedHeaders(settingsClass: SettingsClass, { action, key: actionKey }: StoredAction): string {
    const cacheKey = `${settingsClass.name} ${actionKey}`
    const key =
      this.#reservedHeaderKeys.get(cacheKey) ??
      this.store(printReservedHeaders(settingsClass, this.#managedHeaders, action))
    this.#reservedHeaderKeys.set(cacheKey, key)
    return key
  }
}

/** A target's action (its filters as data), with its JSON `text` and its `key` among the shared entries. */
interface StoredAction {
  readonly action: ActionEntry | undefined
  readonly key: string | undefined
  readonly text: string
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

/** One match, with the rule and route that contain it. */
interface MatchSource {
  readonly route: RestrictedRoute
  readonly rule: ResolvedRule
  readonly match: ResolvedMatch
}

function renderTarget(
  source: MatchSource,
  effectiveTarget: EffectiveTarget,
  storedAction: StoredAction,
  context: RouteRenderContext,
  output: RouteOutput,
): StoredTargets['targets'][number] {
  const { ref, hasClientValidation } = source.route
  const { action, key: actionKey } = storedAction
  const { backend, weight } = effectiveTarget.target
  // Returns the target's table entry, and adds the settings class and shared values that it needs to `output`.
  const addEntry = (overrides: Partial<TargetTransport> = {}): RouteEntry & { readonly reserved: string } => {
    const { route: entry, settingsClass, data } = splitMatchTarget(source, effectiveTarget, action, context, overrides)
    output.classes.add(settingsClass)
    // `data` has the settings that Lua applies, such as source ranges.
    if (data !== undefined) output.sharedEntries.set(data.key, data.text)
    return {
      ...entry,
      set: withoutLocationPath(entry.set),
      reserved: output.storeReservedHeaders(settingsClass, storedAction),
    }
  }
  return {
    ...addEntry(),
    weight,
    backend: backend && routeBackendName(backend, effectiveTarget.features),
    action: actionKey,
    // `identity` says which `ssl-client-*` request headers Lua sets or removes.
    ...(hasClientValidation && { identity: identityHeaders(context.validatesClients, effectiveTarget.features) }),
    ...(featureOf(effectiveTarget.features, affinity).isOn && { isSticky: true }),
    // For an h2c (cleartext HTTP/2) backend, WebSocket requests need a second settings class that uses HTTP/1.1,
    // because nginx can upgrade only HTTP/1.1 connections.
    ...(backend?.isHttp2 && ref.kind === 'HTTPRoute' && { websocket: addEntry({ isHttp2: false }) }),
    // gRPC calls are not mirrored, because a mirror would wait for the end of the stream.
    ...(backend?.isHttp2 && action?.mirrors && { grpc: addEntry({ mirrorSlots: 0 }) }),
  }
}

/**
 * Removes `location_path` from a list of alternating variable names and values. It is stored with the match instead, so
 * that all matches of a rule can share one list of targets.
 */
function withoutLocationPath(namesAndValues: readonly string[]): readonly string[] {
  const position = namesAndValues.findIndex((text, index) => index % 2 === 0 && text === 'location_path')
  return namesAndValues.toSpliced(position, 2)
}

/** Splits a target into its settings class and its table entry. `overrides` replaces parts of its transport. */
function splitMatchTarget(
  { route: { ref }, rule, match }: MatchSource,
  { target: { backend, filters }, features }: EffectiveTarget,
  action: ActionEntry | undefined,
  { clientPairFile, policy, splitTarget }: RouteRenderContext,
  overrides: Partial<TargetTransport>,
): ReturnType<TargetSplitter> {
  const tlsOf = (tls: BackendTls | undefined): TargetTransport['tls'] => {
    if (tls === undefined) return undefined
    if (tls.isUnverified) return 'unverified'
    const caFile = tls.caBundles.length === 0 ? undefined : caBundleFile(tls.caBundles).name
    return { hostname: tls.hostname, caFile, pairFile: clientPairFile }
  }
  // The action has no `auth` if the target answers without running the ExternalAuth filter, as after a redirect filter.
  const auth = action?.auth && filters.externalAuth
  return splitTarget(asIngressPath(ref, match, backend, features), features, {
    isHttp2: backend?.isHttp2 ?? false,
    hasAction: action !== undefined,
    mirrorSlots: mirrorSlots(action?.mirrors?.length ?? 0),
    retryCodes: action?.retries === undefined ? undefined : (rule.retry?.codes ?? []),
    tls: tlsOf(backend?.tls),
    auth: auth && {
      headers: auth.requestHeaders.filter((name) => !isPredeclaredAuthHeader(name)),
      tls: tlsOf(auth.backend.tls),
    },
    compression: policy?.compression,
    ...overrides,
  })
}

/**
 * Describes a match as the path of an Ingress, which is the form that the annotation code expects. With
 * `rewrite-target`, the path becomes a regex.
 */
function asIngressPath(
  source: ObjectRef,
  { pathType, path }: Pick<ResolvedMatch, 'pathType' | 'path'>,
  backend: ServiceBackend | undefined,
  features: FeatureValues,
): Route {
  const rewriteTarget = featureOf(features, rewrite).target
  const isRegex = pathType === 'RegularExpression'
  // As on an Ingress, a `rewrite-target` that equals the path has no effect.
  const isRewritten = rewriteTarget !== undefined && rewriteTarget !== (path || '/')
  const literalPath = isRewritten ? `^${quoteRegex(path)}` : path
  return {
    match: isRegex || isRewritten ? 'regex' : 'prefix',
    path: isRegex ? anchorRegex(path) : literalPath,
    rulePath: path || '/',
    pathType: pathType === 'Exact' ? 'Exact' : 'Prefix',
    backend: backend === undefined ? '' : routeBackendName(backend, features),
    ingress: source,
    serviceName: backend?.service.metadata?.name ?? '',
    servicePort: String(backend?.port.port ?? ''),
  }
}

function renderMatch(
  match: ResolvedMatch,
  route: ObjectRef,
  routeHasAccessRules: boolean,
  targetsKey: string,
): RenderedMatch {
  const conditions = conditionsOf(match)
  const { exact, prefix, pattern, headers = [] } = conditions
  // The value of `$location_path`. It is omitted for a non-empty prefix match, where it equals the prefix.
  const path = prefix ? undefined : match.path || '/'
  const entry = { ...conditions, path, targets: targetsKey }
  // A hostname with many routes is split into parts by path. Regexes stay in the main entry, part 0.
  const part = pattern === undefined ? partForPath(match.path) : 0
  const render = (fields: object, grpcOnlyCopy?: RenderedMatch): RenderedMatch => {
    const text = JSON.stringify(fields)
    // For speed, every field is listed rather than spread, so that V8 gives all matches the same hidden class.
    return { match, route, hasAccessRules: routeHasAccessRules, text, exact, prefix, pattern, part, grpcOnlyCopy }
  }
  if (route.kind !== 'GRPCRoute') return render(entry)
  // A gRPC match gets a copy that accepts only gRPC calls, which can be ranked before a tied HTTPRoute match.
  const grpcOnlyCopy = render({ ...entry, method: 'POST', headers: [...headers, grpcContentType] })
  return render(entry, grpcOnlyCopy)
}

function conditionsOf({
  pathType,
  path,
  pathSuffix,
  method,
  headers,
  queryParams,
}: ResolvedMatch): Omit<MatchEntry, 'source' | 'targets'> {
  const entryOf = ({ type, name, value }: ValueMatch): ValueEntry =>
    type === 'RegularExpression' ? { name, pattern: anchorRegex(value) } : { name, value }
  return {
    ...pathCondition(pathType, path),
    suffix: pathSuffix,
    method,
    headers: undefinedIfEmpty(headers.map(entryOf)),
    query: undefinedIfEmpty(queryParams.map(entryOf)),
  }
}

function pathCondition(
  pathType: ResolvedMatch['pathType'],
  path: string,
): Pick<MatchEntry, 'exact' | 'prefix' | 'pattern'> {
  if (pathType === 'Exact') return { exact: path }
  if (pathType === 'PathPrefix') return { prefix: path }
  return { pattern: anchorRegex(path) }
}
