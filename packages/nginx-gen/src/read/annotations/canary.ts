// Parses the annotations `canary` and `canary-*`. A canary Ingress receives part of the traffic of the ordinary Ingress
// with the same host and path. read/translate/canary.ts attaches it to that Ingress.
// Source: ingress-nginx 1.15 annotations/canary.

import type { KubeObject } from '@kubewire/kube-model'
import { isValidPcre } from '../../language/values/compiles.ts'
import { basicChars, basicCharsWithSpace, flag, integer, regexText } from '../../language/values/values.ts'
import { defaultControllerOptions } from '../flags/controller-options.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { CanaryPolicy } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const canaryAnnotation = defineAnnotation({
  names: ['canary'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'false',
  summary: 'makes this Ingress a canary',
  tier: 1,
})

const canaryWeight = defineAnnotation({
  names: ['canary-weight'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Low',
  value: integer,
  invalid: 'ignore',
  fallback: '0',
  summary: 'share of requests that go to the canary',
  tier: 1,
})

const canaryWeightTotal = defineAnnotation({
  names: ['canary-weight-total'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Low',
  value: integer,
  invalid: 'ignore',
  fallback: '100',
  summary: 'the total that canary-weight is a share of',
  tier: 2,
})

const canaryByHeader = defineAnnotation({
  names: ['canary-by-header'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Medium',
  value: basicChars,
  invalid: 'ignore',
  fallback: 'no header decides',
  summary: 'request header that selects the canary: always, never, or canary-by-header-value',
  tier: 1,
  gatewayApi: 'HTTPRoute: a separate rule with matches.headers',
})

const canaryByHeaderValue = defineAnnotation({
  names: ['canary-by-header-value'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Medium',
  value: basicCharsWithSpace,
  invalid: 'ignore',
  fallback: 'always and never decide',
  summary: 'value of canary-by-header that selects the canary',
  tier: 1,
  gatewayApi: 'HTTPRoute: a separate rule with matches.headers',
})

const canaryByHeaderPattern = defineAnnotation({
  names: ['canary-by-header-pattern'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Medium',
  value: regexText,
  invalid: 'ignore',
  fallback: 'always and never decide',
  summary: 'regex on the value of canary-by-header that selects the canary',
  tier: 2,
  gatewayApi: 'HTTPRoute: a separate rule with matches.headers',
})

const canaryByCookie = defineAnnotation({
  names: ['canary-by-cookie'],
  access: 'simulated',
  group: 'canary',
  scope: 'ingress',
  risk: 'Medium',
  value: basicChars,
  invalid: 'ignore',
  fallback: 'no cookie decides',
  summary: 'cookie that selects the canary: always or never',
  tier: 2,
  gatewayApi: 'HTTPRoute: matches.headers on Cookie with RegularExpression, where the implementation supports it',
})

/**
 * The annotation family (a group of annotations that are read together) for canaries. Its value says which requests go
 * to the canary, and is `undefined` for an ordinary Ingress.
 */
export const canary: BuiltInFamily<CanaryPolicy | undefined> = {
  name: 'canary',
  annotations: [
    canaryAnnotation,
    canaryWeight,
    canaryWeightTotal,
    canaryByHeader,
    canaryByHeaderValue,
    canaryByHeaderPattern,
    canaryByCookie,
  ],
  gatewayApi: 'HTTPRoute: backendRefs with weight',
  changesBackends: (policy) => policy !== undefined,
  // These annotations add no access control or limit.
  protections: () => ({}),
  resolve: (read, context) => {
    const weight = read(canaryWeight) ?? 0
    const header = read(canaryByHeader)
    const headerValue = read(canaryByHeaderValue)
    const headerPattern = read(canaryByHeaderPattern)
    const cookie = read(canaryByCookie)
    if (!read(canaryAnnotation)) {
      const isConfigured = weight > 0 || [header, headerValue, headerPattern, cookie].some((text) => text !== undefined)
      if (isConfigured)
        context.warn(
          canaryAnnotation,
          'canary-* annotations need canary: "true"',
          'the Ingress is served as an ordinary one',
        )
      return undefined
    }
    if (headerPattern !== undefined && !isValidPcre(headerPattern)) {
      context.warn(canaryByHeaderPattern, 'the regex does not compile', 'the header never selects the canary')
    }
    return {
      weight,
      // COMPAT: a total below 100 counts as 100 in ingress-nginx (balancer.lua, get_total_weight).
      weightTotal: Math.max(read(canaryWeightTotal) ?? 100, 100),
      header,
      headerValue,
      headerPattern,
      cookie,
    }
  },
}

/** Reports whether an Ingress is a canary. The object need not be valid. */
export function isCanary(
  ingress: KubeObject | undefined,
  prefix: string = defaultControllerOptions.annotationsPrefix,
): boolean {
  const text = ingress?.metadata?.annotations?.[`${prefix}/canary`]
  return typeof text === 'string' && flag.parse(text.trim()) === true
}
