// Parses and renders the annotations `limit-*`, which limit requests, connections and bandwidth per client. Each
// Ingress has its own counters, in one of two ways:
//
// - With a server block per host, it gets its own nginx zones.
// - With dynamic routing (`hasRouteData`), Lua looks up each request in a routing table, and Ingresses with equal
//   limits share a location and its zones. Each prefixes its keys with its own id, which `markPerRoute` puts in
//   the table.
//
// `at` places directives in a section of the location, and `inHttp` in the `http` block.
// Source: ingress-nginx 1.15 annotations/ratelimit, template buildRateLimit*.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, interpolated, list, literal, word } from '../../language/syntax/node.ts'
import { cidrList, integer } from '../../language/values/values.ts'
import type { Settings } from '../config-map/registry.ts'
import { defineAnnotation, featureOf, type RenderContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, inHttp, markPerRoute, type PlacedOutput } from '../model/placed-output.ts'
import { snippetsHaveDirective } from './as-data.ts'

/** The limits of an Ingress. 0 means no limit. */
export interface RateLimit {
  /** Identifies the Ingress: a hash of its `namespace/name`. */
  readonly id: string
  readonly connections: number
  readonly perSecond: number
  readonly perMinute: number
  readonly burstMultiplier: number
  /** The client ranges of `limit-allowlist`, which are exempt from the limits on connections and requests. */
  readonly unlimited: readonly string[]
  /** The bandwidth of a response, in KiB per second. */
  readonly rate: number
  /** The KiB of a response that are sent before `rate` applies. */
  readonly rateAfter: number
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const common = { group: 'limits', scope: 'location', risk: 'Low' } as const

const limitConnections = defineAnnotation({
  ...common,
  names: ['limit-connections'],
  access: 'simulated',
  protective: true,
  value: integer,
  invalid: 'refuse',
  fallback: 'no limit',
  summary: 'parallel connections of one client',
  tier: 1,
})

const limitRps = defineAnnotation({
  ...common,
  names: ['limit-rps'],
  access: 'simulated',
  protective: true,
  value: integer,
  invalid: 'refuse',
  fallback: 'no limit',
  summary: 'requests of one client per second',
  tier: 1,
})

const limitRpm = defineAnnotation({
  ...common,
  names: ['limit-rpm'],
  access: 'simulated',
  protective: true,
  value: integer,
  invalid: 'refuse',
  fallback: 'no limit',
  summary: 'requests of one client per minute',
  tier: 1,
})

const limitBurstMultiplier = defineAnnotation({
  ...common,
  names: ['limit-burst-multiplier'],
  access: 'not-simulated',
  value: integer,
  invalid: 'ignore',
  fallback: '5',
  summary: 'burst size as a multiple of limit-rps or limit-rpm',
  tier: 2,
})

const limitAllowlist = defineAnnotation({
  ...common,
  names: ['limit-allowlist', 'limit-whitelist'],
  access: 'not-simulated',
  protective: true,
  value: cidrList,
  invalid: 'refuse',
  fallback: 'none',
  summary: 'clients without limits',
  tier: 2,
})

const limitRate = defineAnnotation({
  ...common,
  names: ['limit-rate'],
  access: 'harmless',
  value: integer,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (0)',
  summary: 'response rate limit in KiB per second; needs proxy-buffering',
  tier: 2,
})

const limitRateAfter = defineAnnotation({
  ...common,
  names: ['limit-rate-after'],
  access: 'harmless',
  value: integer,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (0)',
  summary: 'first part of a response that is not slowed down, KiB',
  tier: 3,
})

/**
 * The family (group of related annotations) for rate and connection limits. `resolve` computes the `RateLimit`,
 * `render` turns it into directives, and `protections` summarizes it for the analysis tools.
 */
export const rateLimit: BuiltInFamily<RateLimit> = {
  name: 'rate-limit',
  annotations: [limitConnections, limitRps, limitRpm, limitBurstMultiplier, limitAllowlist, limitRate, limitRateAfter],
  gatewayApi: 'HTTPRoute: an ExtensionRef of ingress-ts',
  changesBackends: () => false,
  protections: ({ perSecond, perMinute, connections }) => ({
    limits: { 'limit-rps': perSecond, 'limit-rpm': perMinute, 'limit-connections': connections },
  }),
  resolve: (read, { key, settings, isBuiltIn }) => ({
    id: hashText(key).slice(0, 16),
    connections: read(limitConnections) ?? 0,
    perSecond: read(limitRps) ?? 0,
    perMinute: read(limitRpm) ?? 0,
    burstMultiplier: read(limitBurstMultiplier) ?? 5,
    unlimited: read(limitAllowlist) ?? [],
    // The ConfigMap does not apply to the built-in `/` location of the catch-all server (`isBuiltIn`).
    rate: read(limitRate) ?? (isBuiltIn ? 0 : settings['limit-rate']),
    rateAfter: read(limitRateAfter) ?? (isBuiltIn ? 0 : settings['limit-rate-after']),
  }),
  render: (value, context) => {
    const { settings, hasRouteData: isZoneShared = false } = context
    const zoneOptions: ZoneOptions = { keyVariable: settings['limit-conn-zone-variable'], isZoneShared }
    const limitsId = limitsIdOf(value, zoneOptions)
    if (!luaCountsConnections(context)) return renderNginxLimits(value, limitsId, zoneOptions)
    // Lua limits the connections, and nginx enforces the other limits.
    return [
      ...renderLuaConnectionLimit(value, limitsId, settings),
      ...renderNginxLimits({ ...value, connections: 0 }, limitsId, zoneOptions),
    ]
  },
}

interface ZoneOptions {
  /** The nginx variable by which clients are counted. */
  readonly keyVariable: string
  readonly isZoneShared: boolean
}

/**
 * Returns the `ID` in the names of zones and variables, such as `rps_ID` and `$unlimited_ID`. It is a hash of the
 * limits, so that old and new limits get different names: during a change, nginx.conf can contain both. For a shared
 * zone, the Ingress's id is not part of the hash.
 */
function limitsIdOf(value: RateLimit, { keyVariable, isZoneShared }: ZoneOptions): string {
  const hashInput = isZoneShared ? { ...value, id: '' } : value
  return hashText(JSON.stringify([hashInput, keyVariable])).slice(0, 16)
}

/**
 * Reports whether Lua enforces the `limit-connections` of a location instead of nginx. Lua is preferred, because
 * nginx never releases the counts of a crashed worker. It counts by client address, and cannot be used if:
 *
 * - the controller's setup rules it out (`mayCountConnections` is false), for example because nginx runs without Lua;
 * - `limit-conn-zone-variable` sets another key;
 * - the address comes from both the PROXY protocol and a header, because nginx determines it after Lua has run;
 * - a snippet has its own `limit_conn` or Lua handler, or may change the client address or the request headers.
 */
export function luaCountsConnections(context: RenderContext): boolean {
  const { location, settings, mayCountConnections = false } = context
  if (!mayCountConnections || featureOf(location.features, rateLimit).connections <= 0) return false
  const isAddressSetAfterLua = settings['use-proxy-protocol'] && settings['use-forwarded-headers']
  const isByAddress = settings['limit-conn-zone-variable'] === '$binary_remote_addr' && !isAddressSetAfterLua
  return isByAddress && !snippetsHaveDirective(context, /^limit_conn|real_ip|input_headers|_by_lua/)
}

/**
 * Sets the variable that lua/kubewire/connection_limit.lua reads: the limit, the status code, whether the client is
 * exempt, the Ingress's id and the client's address. It comes first in the location, because a `break` in a snippet
 * would skip it.
 */
function renderLuaConnectionLimit(value: RateLimit, limitsId: string, settings: Settings): readonly PlacedOutput[] {
  const ingressId = markPerRoute('route_limit', literal(value.id))
  const text = list(
    ' ',
    value.connections,
    settings['limit-conn-status-code'],
    `$unlimited_${limitsId}`,
    ingressId,
    '$remote_addr',
  )
  return [
    at('variables', directive('set', '$kubewire_limit', text)),
    inHttp(renderAllowlistGeo(limitsId, value.unlimited)),
  ]
}

/** Defines `$unlimited_ID`, which is 1 for the clients in `limit-allowlist`. */
function renderAllowlistGeo(limitsId: string, ranges: readonly string[]): ConfigNode {
  const entries = ranges.map((range) => directive(range, '1'))
  return block('geo', ['$remote_addr', `$unlimited_${limitsId}`], [directive('default', '0'), ...entries])
}

/**
 * Renders the limits that nginx itself enforces. `limit-rps: 10`, with a zone for this Ingress alone, gives in outline:
 *
 *     limit_req_zone $limit_ID zone=rps_ID:5m rate=10r/s;   # in `http`
 *     limit_req zone=rps_ID burst=50 nodelay;               # in the location
 */
function renderNginxLimits(value: RateLimit, limitsId: string, zoneOptions: ZoneOptions): readonly PlacedOutput[] {
  const limits = renderLimits(value, limitsId)
  const zones = renderZones(value, limitsId, zoneOptions)
  if (zones.length === 0) return [at('limits', ...limits)]
  const setIngressId = zoneOptions.isZoneShared
    ? [directive('set', '$limit_owner', markPerRoute('route_limit', literal(value.id)))]
    : []
  return [at('limits', ...setIngressId, ...limits), inHttp(...zones)]
}

/** The largest value that `limit_conn` accepts. */
const maxConnections = 65_535

/** Renders the directives that enforce the limits in a location, with the zones of `renderZones`. */
function renderLimits(value: RateLimit, limitsId: string): ConfigNode[] {
  // nginx rejects `burst=0`. Omitting the parameter has the same meaning: no request above the rate passes.
  const burst = (limit: number): string[] => {
    const size = limit * value.burstMultiplier
    return size > 0 ? [`burst=${size}`] : []
  }
  const { connections, perSecond, perMinute, rate, rateAfter } = value
  return [
    ...(connections > 0 ? [directive('limit_conn', `conn_${limitsId}`, Math.min(connections, maxConnections))] : []),
    ...(perSecond > 0 ? [directive('limit_req', `zone=rps_${limitsId}`, ...burst(perSecond), 'nodelay')] : []),
    ...(perMinute > 0 ? [directive('limit_req', `zone=rpm_${limitsId}`, ...burst(perMinute), 'nodelay')] : []),
    ...(rateAfter > 0 ? [directive('limit_rate_after', `${rateAfter}k`)] : []),
    ...(rate > 0 ? [directive('limit_rate', `${rate}k`)] : []),
  ]
}

/**
 * Renders the zones for the `http` block, and the variables from which their key is built:
 *
 * 1. `$unlimited_ID` is 1 for an exempt client.
 * 2. `$limit_ID` is the value of `keyVariable`, or empty for an exempt client. nginx does not count an empty key.
 * 3. In a shared zone, `$owned_limit_ID` puts the Ingress's id (`$limit_owner`) before a key that is not empty.
 */
function renderZones(
  { connections, perSecond, perMinute, unlimited }: RateLimit,
  limitsId: string,
  { keyVariable, isZoneShared }: ZoneOptions,
): ConfigNode[] {
  if (connections <= 0 && perSecond <= 0 && perMinute <= 0) return []
  const key = `$limit_${limitsId}`
  const zoneKey = isZoneShared ? `$owned_limit_${limitsId}` : key
  const size = isZoneShared ? '20m' : '5m'
  const prefixedKeyEntries = [directive('default', interpolated(`$limit_owner${key}`)), directive('', literal(''))]
  const zone = (name: string): string => `zone=${name}_${limitsId}:${size}`
  return [
    renderAllowlistGeo(limitsId, unlimited),
    block(
      'map',
      [`$unlimited_${limitsId}`, key],
      [directive('default', literal('')), directive('0', list('', word(keyVariable)))],
    ),
    ...(isZoneShared ? [block('map', [key, zoneKey], prefixedKeyEntries)] : []),
    ...(connections > 0 ? [directive('limit_conn_zone', zoneKey, zone('conn'))] : []),
    ...(perSecond > 0 ? [directive('limit_req_zone', zoneKey, zone('rps'), `rate=${perSecond}r/s`)] : []),
    ...(perMinute > 0 ? [directive('limit_req_zone', zoneKey, zone('rpm'), `rate=${perMinute}r/m`)] : []),
  ]
}
