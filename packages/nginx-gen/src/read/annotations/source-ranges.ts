// Parses and renders the annotations `allowlist-source-range` and `denylist-source-range`, which restrict client
// addresses, and `satisfy`, which says whether passing one access check is enough.
// Source: ingress-nginx 1.15 annotations/{ipallowlist,ipdenylist,satisfy}.

import { directive, literal } from '../../language/syntax/node.ts'
import { cidrList, oneOf } from '../../language/values/values.ts'
import { defineAnnotation, type RenderContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, type PlacedOutput } from '../model/placed-output.ts'
import type { RouteData } from '../model/route-data.ts'
import { canUseRouteData } from './as-data.ts'

/** The allowed and denied client ranges of a location. An empty list imposes no restriction. */
export interface SourceRanges {
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  readonly satisfy: 'any' | 'all' | undefined
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `deny` the Ingress's paths with 503.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const allowlistSourceRange = defineAnnotation({
  names: ['allowlist-source-range', 'whitelist-source-range'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Medium',
  value: cidrList,
  invalid: 'deny',
  fallback: 'the ConfigMap value (all clients)',
  summary: 'client CIDRs that are allowed; others get 403',
  tier: 1,
})

const denylistSourceRange = defineAnnotation({
  names: ['denylist-source-range'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Medium',
  value: cidrList,
  invalid: 'deny',
  fallback: 'the ConfigMap value (none)',
  summary: 'client CIDRs that get 403',
  tier: 2,
})

const satisfyAnnotation = defineAnnotation({
  names: ['satisfy'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Low',
  value: oneOf(['any', 'all']),
  invalid: 'ignore',
  fallback: 'all',
  summary: 'whether one of address, password and external check suffices, or all must pass',
  tier: 2,
})

/** The annotation family for client address restrictions. The ConfigMap supplies the default lists. */
export const sourceRanges: BuiltInFamily<SourceRanges> = {
  name: 'source-ranges',
  annotations: [allowlistSourceRange, denylistSourceRange, satisfyAnnotation],
  gatewayApi: "HTTPRoute: an ExtensionRef of ingress-ts, or the Gateway's parametersRef",
  changesBackends: () => false,
  protections: ({ allowed, denied, satisfy }, { settings }) => ({
    allowed,
    denied: [...settings['block-cidrs'], ...denied],
    satisfiesAny: satisfy === 'any',
  }),
  resolve: (read, context) => {
    const { settings, isBuiltIn } = context
    // COMPAT: as in ingress-nginx, an annotation that is present but empty denies access; an absent one does not (see
    // `Parse` in its packages ipallowlist and ipdenylist).
    for (const annotation of [allowlistSourceRange, denylistSourceRange]) {
      if (context.isBlank(annotation) || read(annotation)?.length === 0)
        context.deny(annotation, 'expected addresses, got an empty list')
    }
    // `isBuiltIn` marks the `/` location of the catch-all server that no Ingress defines. The ConfigMap's lists do not
    // apply to it.
    return {
      allowed: sortedUnique(read(allowlistSourceRange) ?? (isBuiltIn ? [] : settings['whitelist-source-range'])),
      denied: sortedUnique(read(denylistSourceRange) ?? (isBuiltIn ? [] : settings['denylist-source-range'])),
      satisfy: read(satisfyAnnotation),
    }
  },
  routeData: rangesAsRouteData,
  render: (value, context) => {
    const { settings } = context
    // The directives, each assigned by `at` to a named section of the location block.
    const placed: PlacedOutput[] = []
    if (value.satisfy !== undefined) placed.push(at('response', directive('satisfy', value.satisfy)))
    if (value.allowed.length === 0 && value.denied.length === 0) return placed
    if (rangesAsRouteData(value, context) !== undefined) return placed
    // The ConfigMap's `block-cidrs` are `deny` directives in `http`. A location with its own access rules does not
    // inherit them, so they are repeated here. ingress-nginx does not repeat them.
    const deniedRanges = [...settings['block-cidrs'], ...value.denied]
    placed.push(
      at(
        'access',
        ...deniedRanges.map((range) => directive('deny', literal(range))),
        ...value.allowed.map((range) => directive('allow', literal(range))),
        ...(value.allowed.length === 0 ? [] : [directive('deny', 'all')]),
      ),
    )
    return placed
  },
}

/**
 * Returns the ranges for Lua to enforce, so that changing them needs no reload. Returns `undefined` if there are none,
 * or if they must be nginx directives:
 *
 * - with `satisfy any`, because Lua can deny a request but cannot let it skip the other access checks;
 * - if the client address comes from both the PROXY protocol and a header, because nginx determines it after Lua runs;
 * - without a Lua routing table, or if a snippet has a directive that could interfere.
 */
function rangesAsRouteData({ allowed, denied, satisfy }: SourceRanges, context: RenderContext): RouteData | undefined {
  const { settings } = context
  const isAddressSetAfterLua = settings['use-proxy-protocol'] && settings['use-forwarded-headers']
  if (allowed.length + denied.length === 0 || satisfy === 'any' || isAddressSetAfterLua) return undefined
  // `block-cidrs` is not included: the location has no access rules of its own, so it inherits those of `http`.
  return canUseRouteData(context, /^(?:allow|deny|satisfy)$|real_ip|input_headers|_by_lua/)
    ? { ranges: { denied, allowed } }
    : undefined
}

function sortedUnique(ranges: readonly string[]): readonly string[] {
  return [...new Set(ranges)].sort()
}
