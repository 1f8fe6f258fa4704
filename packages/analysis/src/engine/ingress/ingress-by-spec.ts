// Routes a request to an Ingress whose controller is not simulated, using only what the Ingress specification
// guarantees. An Ingress's default backend counts as a rule with the `pathType` `default`. `rankHostMatch` is 0 for an
// exact host, higher for a weaker match, and undefined for none.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { isAccessControlKey, vendorAnnotations } from '../../input/vendor-annotations.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import type { ExplainContext } from '../explain-context.ts'
import { continueUnlessFailed, type Hop, passingHop, unknownHop, weakenHop } from '../hop.ts'
import type { RouteResult } from '../plan.ts'
import { ingressBackendId, withRuleBackends } from '../web/chosen-backend.ts'
import type { WebRequest } from '../web/web-request.ts'
import {
  type IngressPathRule,
  listIngressPathRules,
  noMatchingPathHop,
  planIngressBackend,
  rankHostMatch,
} from './ingress-rules.ts'

/**
 * Follows the request to the backend of the matching rule. Implementation-specific paths, and annotations that may
 * affect routing or access, yield `unknown` hops.
 *
 * @param closestIngress - the Ingress whose host matches the request best. It is reported if no path matches.
 */
export function routeByIngressSpec(
  context: ExplainContext,
  ingresses: readonly Ingress[],
  closestIngress: Ingress,
  from: FlowEnd,
  request: WebRequest,
): RouteResult {
  const [path = '/'] = request.path.split('?')
  const rules = listIngressPathRules(ingresses).filter(({ host }) => rankHostMatch(host, request.host) !== undefined)
  const [rule] = matchingRules(rules, request.host, path)
  const ingress = rule?.ingress ?? closestIngress
  const object = refOf(ingress)
  const annotations = vendorAnnotations(ingress)
  if (annotations.length > 0)
    context.notes.add(`not evaluated: the annotations ${annotations.join(', ')} of ${printRef(object)}`)
  if (rule === undefined) {
    const hop = noMatchingPathHop(closestIngress, rules, request)
    // Some controllers match more than the specification does. Traefik, for example, compares a Prefix path as a string
    // and not by segment.
    const mayMatch =
      rules.some((one) => one.pathType !== 'Exact' && path.startsWith(one.path)) ||
      annotations.some((key) => /regex|matcher|app-root|redirect-|conditions/.test(key))
    if (!mayMatch) return { plan: [hop] }
    const fix = 'the specification says 404, but this controller may differ; try the request'
    return { plan: [weakenHop(hop, { reason: unsimulated('unmatched path'), fix })] }
  }
  // An annotation may change the result if its name suggests access control (`isAccessControlKey`), custom actions or
  // conditions, or a configuration snippet.
  const decidingAnnotation = annotations.find(
    (key) => isAccessControlKey(key) || /actions\.|conditions\.|snippet/.test(key),
  )
  const unknownHops: Hop[] = []
  if (mayBePattern(rule, path))
    unknownHops.push(
      unknownHop('route', {
        what: `the controller decides whether ${rule.path} matches ${path}`,
        object,
        field: `${rule.field}.pathType`,
        reason: unsimulated('path pattern'),
        fix: 'use pathType Prefix or Exact',
      }),
    )
  if (decidingAnnotation)
    unknownHops.push(
      unknownHop('route', {
        what: `the annotation ${decidingAnnotation} is not evaluated`,
        object,
        field: `metadata.annotations["${decidingAnnotation}"]`,
        reason: unsimulated(decidingAnnotation),
        fix: "see the controller's documentation, or try the request",
      }),
    )
  const matchedRuleHop = passingHop(
    'route',
    `${printRef(object)} path ${rule.path || '(default)'} leads to Service ${rule.backend?.service?.name ?? '(none)'}`,
    [object],
  )
  const plan = continueUnlessFailed([matchedRuleHop, ...unknownHops], () => planIngressBackend(from, rule))
  return withRuleBackends(context, { plan }, () => [ingressBackendId(object, rule.path || '/')])
}

/**
 * Returns the rules that match a request or might, in order of precedence: paths before default backends, then the
 * closer host, then the longer literal prefix, then `Exact` before the other path types.
 *
 * Source: the `pathType` and `host` documentation of networking.k8s.io/v1 Ingress.
 */
export function matchingRules(
  rules: readonly IngressPathRule[],
  host: string,
  path: string,
): readonly IngressPathRule[] {
  // The part of the path before its first regular expression character.
  const literalPrefix = (rule: IngressPathRule): string => rule.path.replace(/^\^/, '').split(/[*([{.+?|$\\]/)[0] ?? ''
  // Appending `/` makes a Prefix path match whole segments: `/tea` matches `/tea` and `/tea/cup`, but not `/teapot`.
  const matches = (rule: IngressPathRule): boolean => {
    if (mayBePattern(rule, path)) return `${path}/`.startsWith(literalPrefix(rule))
    return rule.pathType === 'Exact' ? rule.path === path : `${path}/`.startsWith(`${rule.path.replace(/\/$/, '')}/`)
  }
  return rules
    .filter((rule) => rankHostMatch(rule.host, host) !== undefined && matches(rule))
    .sort(
      (a, b) =>
        Number(a.pathType === 'default') - Number(b.pathType === 'default') ||
        (rankHostMatch(a.host, host) ?? 0) - (rankHostMatch(b.host, host) ?? 0) ||
        literalPrefix(b).length - literalPrefix(a).length ||
        Number(b.pathType === 'Exact') - Number(a.pathType === 'Exact'),
    )
}

/**
 * Reports whether the result may depend on the controller treating the rule's path as a pattern. A path with `*` or `(`
 * counts even for `Prefix` and `Exact`, because a vendor annotation can turn on patterns for those too.
 */
function mayBePattern(rule: IngressPathRule, path: string): boolean {
  if (rule.path === path || rule.pathType === 'default') return false
  return rule.pathType === 'ImplementationSpecific' || /[*(]/.test(rule.path)
}
