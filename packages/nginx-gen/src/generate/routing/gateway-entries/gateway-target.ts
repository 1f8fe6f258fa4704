// Renders one *target* (backendRef) of a Gateway API rule, for gateway-rules.ts. The result is JSON for the routing
// table, which Lua reads from shared memory. It names the target's settings class.
//
// A target's `features` are the parsed annotations that apply to it, from ExtensionRef filters and the Gateway's
// `parametersRef`. Its `action` is its filters, as data that Lua applies. The types `Route` and `RouteEntry` are shared
// with Ingresses, and describe one path with one backend.

import type { ObjectRef } from '@kubewire/kube-model'
import type { BackendTls, ResolvedMatch, ResolvedRule, ServiceBackend } from '@kubewire/kube-model/gateway'
import { quoteRegex } from '../../../language/encoding/quote-regex.ts'
import { affinity } from '../../../read/annotations/affinity.ts'
import { rewrite } from '../../../read/annotations/rewrite.ts'
import type { RestrictedRoute } from '../../../read/claims/without-claims.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import { anchorRegex, caBundleFile } from '../../../read/model/gateway-values.ts'
import type { FeatureValues, Route } from '../../../read/model/location.ts'
import { routeBackendName } from '../../../read/translate/gateway-backends.ts'
import { mirrorSlots, type TargetSplitter } from '../gateway-conf/gateway-settings-class.ts'
import type { TargetTransport } from '../gateway-conf/gateway-transport.ts'
import { isPredeclaredAuthHeader } from '../gateway-conf/header-variables.ts'
import type { RouteEntry } from '../table/route.ts'
import { identityHeaders } from './client-identity.ts'
import type { ActionEntry } from './gateway-entry.ts'
import type { StoredTargets } from './gateway-entry-json.ts'
import type { RouteOutput, RouteRenderContext, StoredAction } from './gateway-route-context.ts'
import type { EffectiveTarget } from './target-features.ts'

/** One match, with the rule and route that contain it. */
interface MatchSource {
  readonly route: RestrictedRoute
  readonly rule: ResolvedRule
  readonly match: ResolvedMatch
}

/** Returns a target's JSON for the routing table, and records its settings classes and shared entries in `output`. */
export function renderTarget(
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

/**
 * Splits a target into its settings class and its table entry. `overrides` replaces parts of its transport: the
 * properties that need directives in nginx.conf, such as HTTP/2 and backend TLS.
 */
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
export function asIngressPath(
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
