// Renders the settings classes of Gateway API routes, for gateway-rules.ts. A settings class is unrelated to the
// GatewayClass resource. A target is one backendRef of a rule.
//
// Lua jumps to the class of the chosen target. A new class needs a reload, so whatever Lua can read from the table is
// kept out of the class.
//
// A class is rendered like an Ingress location, from `features`: the target's settings in the form of parsed Ingress
// annotations, which come from its ExtensionRef filters and its Gateway's policy. The directives for its "transport"
// (filters, mirrors, retries and backend TLS) are then added by gateway-transport.ts.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { word } from '../../../language/syntax/node.ts'
import { backendProtocolFamily } from '../../../read/annotations/backend-protocol.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import type { FeatureValues, Location, Route } from '../../../read/model/location.ts'
import { renderLocationSettings } from '../../nginx-conf/location.ts'
import { emptyCatchAllServer, type RenderedSettings, type RenderModel } from '../../nginx-conf/render-model.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { type SettingsSplitter, type SplitLocation, splitLocation } from '../classes/split.ts'
import { type TargetTransport, withHeaderBuffer, withTransport } from './gateway-transport.ts'
import { isUpstreamWithPrefix } from './gateway-upstream.ts'
import { managedHeaderVariable } from './header-variables.ts'

/**
 * Rounds a number of mirrors up to a multiple of four, so that rules with the usual numbers of mirrors share a class.
 */
export function mirrorSlots(count: number): number {
  return Math.ceil(count / 4) * 4
}

/** The transports whose classes are always in nginx.conf, so that adding a typical route or filter needs no reload. */
export const commonTransports: readonly TargetTransport[] = [false, true].flatMap(listCommonTransports)

function listCommonTransports(isHttp2: boolean): readonly TargetTransport[] {
  const withoutAction: TargetTransport = { isHttp2, hasAction: false, mirrorSlots: 0 }
  const withAction: TargetTransport = { ...withoutAction, hasAction: true }
  const withFilters: TargetTransport[] = [withAction, { ...withAction, mirrorSlots: mirrorSlots(1) }]
  if (!isHttp2) withFilters.push({ ...withAction, auth: { headers: [], tls: undefined } })
  // For a rule with a timeout or `retry`, Lua counts the attempts.
  const withRetries = withFilters.map((transport) => ({ ...transport, retryCodes: [] }))
  return [withoutAction, ...withFilters, ...withRetries]
}

/** Splits a route's target into its settings class and its entry in the routing table. */
export type TargetSplitter = (route: Route, features: FeatureValues, transport: TargetTransport) => SplitLocation

/**
 * Creates a `TargetSplitter` that caches what it renders. `splitSettingsCached` separates rendered directives into the
 * settings class and the values that go into the routing table.
 */
export function createTargetSplitter(base: RenderModel, splitSettingsCached: SettingsSplitter): TargetSplitter {
  // The ConfigMap's `hsts` applies only to Ingresses.
  const model = { ...base.model, settings: { ...base.model.settings, hsts: false } }
  // Targets with and without an action render differently, so each kind has its own cache of locations.
  const renderWithoutAction: RenderModel = { ...base, model, locationSettingsCache: new WeakMap() }
  // A target with an action takes the standard request headers from variables, so that a filter can change them.
  const requestHeaders = base.requestHeaders.map(({ name }) => ({
    name,
    value: word(`$${managedHeaderVariable(name)}`),
  }))
  const renderWithAction: RenderModel = { ...renderWithoutAction, requestHeaders, locationSettingsCache: new WeakMap() }
  const cachedWithHeaderBuffer = memoizeByIdentity((features: FeatureValues) => withHeaderBuffer(features, base))
  const cachedWithTransport = createTransportAdder(base)

  return (route, features, transport) => {
    const locationFeatures = cachedWithHeaderBuffer(features)
    // `field` names a field of an Ingress, so it is empty for a route.
    const location: Location = {
      route,
      field: '',
      isDefaultBackend: false,
      denied: undefined,
      features: transport.isHttp2 ? withGrpcProtocol(locationFeatures) : locationFeatures,
    }
    // The target is rendered as an Ingress location would be, and then gets the directives of its transport.
    const fromAnnotations = renderLocationSettings(
      location,
      emptyCatchAllServer,
      transport.hasAction ? renderWithAction : renderWithoutAction,
    )
    const settings = cachedWithTransport(fromAnnotations, transport, features)
    return splitLocation(location, settings, emptyCatchAllServer, renderWithoutAction, splitSettingsCached)
  }
}

const maxCachedTransports = 256

/** Returns a cached `withTransport`. Each object `fromAnnotations` has its own cache, keyed by the transport's JSON. */
function createTransportAdder(
  render: RenderModel,
): (fromAnnotations: RenderedSettings, transport: TargetTransport, features: FeatureValues) => RenderedSettings {
  const cacheOf = memoizeByIdentity((_: RenderedSettings) => new Map<string, RenderedSettings>())
  return (fromAnnotations, transport, features) => {
    const key = JSON.stringify(transport)
    const cache = cacheOf(fromAnnotations)
    const settings = cache.get(key) ?? withTransport(fromAnnotations, transport, features, render)
    // Bounds the cache, which can outlive many versions of the routes.
    if (cache.size >= maxCachedTransports) cache.clear()
    cache.set(key, settings)
    return settings
  }
}

/**
 * Reports whether a settings class belongs to Gateway API routes. Only those classes have an upstream whose name starts
 * with `gateway_`.
 */
export function isGatewaySettingsClass({ http }: SettingsClass): boolean {
  return http.some((node) => isUpstreamWithPrefix(node, 'gateway_'))
}

/** Sets the backend protocol to `GRPC`, because nginx's gRPC module is the one that speaks HTTP/2 to a backend. */
const withGrpcProtocol = memoizeByIdentity(
  (features: FeatureValues): FeatureValues => ({
    ...features,
    [backendProtocolFamily.name]: { ...featureOf(features, backendProtocolFamily), protocol: 'GRPC' },
  }),
)
