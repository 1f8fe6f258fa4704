// Parses the annotations that choose a backend's load balancing: `load-balance`, `upstream-hash-by*` and
// `service-upstream`. read/translate/backends.ts applies the result.
// Source: ingress-nginx 1.15 annotations/{loadbalancing,upstreamhashby,serviceupstream}, lua/balancer.lua.

import { flag, integer, textWithVariablesAndSpaces, validatedText } from '../../language/values/values.ts'
import { hasLua } from '../flags/form.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { Balancing } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { requireKnownVariables } from './variables.ts'

/** The load balancing settings of one Ingress. If several Ingresses use a backend, only one's settings apply. */
export interface BalancingSettings {
  readonly balancing: Balancing
  readonly usesClusterIp: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const loadBalance = defineAnnotation({
  names: ['load-balance'],
  access: 'harmless',
  group: 'balancing',
  scope: 'location',
  risk: 'Low',
  // ingress-nginx also accepts chash, chashsubset and sticky_*, which have no effect without their own annotations.
  value: validatedText(
    /^(?:round_robin|ewma|chash|chashsubset|sticky_balanced|sticky_persistent)$/,
    'one of round_robin, ewma',
  ),
  invalid: 'refuse',
  fallback: 'the ConfigMap value (round_robin)',
  summary: 'round_robin or ewma',
  tier: 1,
})

const upstreamHashBy = defineAnnotation({
  names: ['upstream-hash-by'],
  access: 'harmless',
  group: 'balancing',
  scope: 'location',
  risk: 'High',
  value: textWithVariablesAndSpaces,
  invalid: 'refuse',
  fallback: 'no hash',
  summary: 'picks endpoints by a consistent hash of this text with variables',
  tier: 2,
})

const hashSubset = defineAnnotation({
  names: ['upstream-hash-by-subset'],
  access: 'harmless',
  group: 'balancing',
  scope: 'location',
  risk: 'Low',
  value: flag,
  invalid: 'refuse',
  fallback: 'false',
  summary: 'upstream-hash-by picks a subset of endpoints, and one of them is chosen at random',
  tier: 3,
})

const defaultSubsetSize = 3

const hashSubsetSize = defineAnnotation({
  names: ['upstream-hash-by-subset-size'],
  access: 'harmless',
  group: 'balancing',
  scope: 'location',
  risk: 'Low',
  value: integer,
  invalid: 'refuse',
  fallback: '3',
  summary: 'number of endpoints in each upstream-hash-by subset',
  tier: 3,
})

const serviceUpstream = defineAnnotation({
  names: ['service-upstream'],
  access: 'harmless',
  group: 'balancing',
  scope: 'ingress',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'the ConfigMap value (false) if absent; false if invalid',
  summary: 'sends requests to the cluster IP instead of the endpoints',
  tier: 1,
  gatewayApi: 'HTTPRoute: an ExtensionRef of ingress-ts',
})

/**
 * Combines the annotations above into one Ingress's settings. `upstream-hash-by` takes precedence over `load-balance`.
 * They add no `protections` (access controls or limits).
 */
export const balancing: BuiltInFamily<BalancingSettings> = {
  name: 'balancing',
  annotations: [loadBalance, upstreamHashBy, hashSubset, hashSubsetSize, serviceUpstream],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const { settings } = context
    // The Lua balancer treats an unknown variable in the key as empty. A configuration without Lua uses nginx's `hash`
    // directive, which rejects such a variable, so in that case `requireKnownVariables` rejects the Ingress first.
    const key = hasLua(context.options)
      ? read(upstreamHashBy)
      : requireKnownVariables(upstreamHashBy, read(upstreamHashBy), context)
    const givenSize = read(hashSubsetSize) ?? defaultSubsetSize
    const size = givenSize > 0 ? givenSize : defaultSubsetSize
    const subsetSize = read(hashSubset) ? size : undefined
    const algorithm = read(loadBalance) ?? settings['load-balance']
    const kind = algorithm === 'ewma' ? 'ewma' : 'round-robin'
    // COMPAT: a blank or invalid value means false, regardless of the ConfigMap (serviceupstream, Parse).
    const isAnnotated = context.has(serviceUpstream) || context.isBlank(serviceUpstream)
    return {
      balancing: key === undefined ? { kind } : { kind: 'hash', key, subsetSize },
      usesClusterIp: read(serviceUpstream) ?? (isAnnotated ? false : settings['service-upstream']),
    }
  },
}
