// limit-*: requests, connections and bytes per client. Each Ingress has its own counters: a zone, or under dynamic routing
// a prefix of the keys in the zone of all that have the same limits.
// Source: ingress-nginx 1.15 annotations/ratelimit, template buildRateLimit*.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, interpolated, list, literal, word } from '../../language/syntax/node.ts'
import { cidrList, integer } from '../../language/values/values.ts'
import type { Settings } from '../config-map/registry.ts'
import {
  at,
  defineAnnotation,
  featureOf,
  inHttp,
  type Placed,
  perRoute,
  type RenderContext,
} from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { isInSnippets } from './as-data.ts'

/** Limits of an Ingress; 0 is no limit, rates of bytes in KiB. */
export interface RateLimit {
  readonly id: string
  readonly connections: number
  readonly perSecond: number
  readonly perMinute: number
  readonly burstMultiplier: number
  readonly unlimited: readonly string[]
  readonly rate: number
  readonly rateAfter: number
}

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

/** See the file header. */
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
    rate: read(limitRate) ?? (isBuiltIn ? 0 : settings['limit-rate']),
    rateAfter: read(limitRateAfter) ?? (isBuiltIn ? 0 : settings['limit-rate-after']),
  }),
  render: (value, context) => {
    const { settings, hasRouteData = false } = context
    const key = settings['limit-conn-zone-variable']
    // While a limit changes, nginx holds the old and the new settings class, so their zones need different names.
    const id = hashText(JSON.stringify([hasRouteData ? { ...value, id: '' } : value, key])).slice(0, 16)
    const isCounted = countsConnections(context)
    const placed = isCounted ? renderCount(value, id, settings) : []
    const ofNginx = { ...value, id, connections: isCounted ? 0 : value.connections }
    const zones = renderZones(ofNginx, key, hasRouteData)
    if (zones.length === 0) return [...placed, at('limits', ...renderLimits(ofNginx))]
    const owner = hasRouteData ? [directive('set', '$limit_owner', perRoute('route_limit', literal(value.id)))] : []
    return [...placed, at('limits', ...owner, ...renderLimits(ofNginx)), inHttp(...zones)]
  },
}

/**
 * Whether Lua counts the `limit-connections` of a location. It goes by the client's address, before nginx has worked out one that
 * needs both the PROXY protocol and a header.
 */
export function countsConnections(context: RenderContext): boolean {
  const { location, settings, mayCountConnections = false } = context
  if (!mayCountConnections || featureOf(location.features, rateLimit).connections <= 0) return false
  const isAddressLate = settings['use-proxy-protocol'] && settings['use-forwarded-headers']
  const isByAddress = settings['limit-conn-zone-variable'] === '$binary_remote_addr' && !isAddressLate
  return isByAddress && !isInSnippets(context, /^limit_conn|real_ip|input_headers|_by_lua/)
}

/** What lua/kubewire/connection_limit.lua reads. It comes first, since a snippet's `break` would skip it. */
function renderCount(value: RateLimit, classId: string, settings: Settings): readonly Placed[] {
  const owner = perRoute('route_limit', literal(value.id))
  const text = list(
    ' ',
    value.connections,
    settings['limit-conn-status-code'],
    `$unlimited_${classId}`,
    owner,
    '$remote_addr',
  )
  return [at('variables', directive('set', '$kubewire_limit', text)), inHttp(renderUnlimited(classId, value.unlimited))]
}

function renderUnlimited(id: string, ranges: readonly string[]): ConfigNode {
  const entries = ranges.map((range) => directive(range, '1'))
  return block('geo', ['$remote_addr', `$unlimited_${id}`], [directive('default', '0'), ...entries])
}

/** The largest number that limit_conn takes. */
const mostConnections = 65_535

function renderLimits(value: RateLimit): ConfigNode[] {
  // nginx takes no burst of 0: without one, nothing beyond the rate passes.
  const burst = (limit: number): string[] => {
    const size = limit * value.burstMultiplier
    return size > 0 ? [`burst=${size}`] : []
  }
  const { id, connections, perSecond, perMinute, rate, rateAfter } = value
  return [
    ...(connections > 0 ? [directive('limit_conn', `conn_${id}`, Math.min(connections, mostConnections))] : []),
    ...(perSecond > 0 ? [directive('limit_req', `zone=rps_${id}`, ...burst(perSecond), 'nodelay')] : []),
    ...(perMinute > 0 ? [directive('limit_req', `zone=rpm_${id}`, ...burst(perMinute), 'nodelay')] : []),
    ...(rateAfter > 0 ? [directive('limit_rate_after', `${rateAfter}k`)] : []),
    ...(rate > 0 ? [directive('limit_rate', `${rate}k`)] : []),
  ]
}

function renderZones(value: RateLimit, keyVariable: string, isShared: boolean): ConfigNode[] {
  const { id, connections, perSecond, perMinute, unlimited } = value
  if (connections <= 0 && perSecond <= 0 && perMinute <= 0) return []
  const key = `$limit_${id}`
  const [zoneKey, size] = isShared ? [`$owned_limit_${id}`, '20m'] : [key, '5m']
  // nginx does not count an empty key.
  const owned = [directive('default', interpolated(`$limit_owner${key}`)), directive('', literal(''))]
  const zone = (name: string, ...rate: readonly string[]): ConfigNode =>
    directive(name === 'conn' ? 'limit_conn_zone' : 'limit_req_zone', zoneKey, `zone=${name}_${id}:${size}`, ...rate)
  return [
    renderUnlimited(id, unlimited),
    block(
      'map',
      [`$unlimited_${id}`, key],
      [directive('default', literal('')), directive('0', list('', word(keyVariable)))],
    ),
    ...(isShared ? [block('map', [key, zoneKey], owned)] : []),
    ...(connections > 0 ? [zone('conn')] : []),
    ...(perSecond > 0 ? [zone('rps', `rate=${perSecond}r/s`)] : []),
    ...(perMinute > 0 ? [zone('rpm', `rate=${perMinute}r/m`)] : []),
  ]
}
