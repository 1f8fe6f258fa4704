// Formats the entries that `kubewire diff` reports for a request that lost a protection, such as authentication or TLS.
// A protection is the effect, and a guard is the annotation, filter or Gateway setting that provides it. A
// `RequestFinding` holds a sample request, its results with the old and the new input (the two "sides"), and the loss
// (`finding`). A `Witness` is the example request shown in the report.
//
// An entry's heading (`question`) has one of two formats:
//
// - `PROTECTION on REQUEST`, such as `basic authentication on GET https://shop.example.org/admin`
// - `PATH: PROTECTION`, such as `/admin: source ranges`
//
// Programs select entries by `subject` and `question`, so both formats must stay stable.

import type { Input } from '../../input/input.ts'
import type { RequestFinding } from '../classify/compare-host.ts'
import { printRequest } from '../classify/witness.ts'
import type { AccessAnswer, Guard, MatchedRule } from '../evaluate/answer.ts'
import { annotatedProtections, gatewayExposure } from '../evaluate/exposure.ts'
import { routeFilterGuards } from '../evaluate/vendor-guards.ts'
import type { EffectChange, Witness } from '../report/effect.ts'

/**
 * Returns an entry in the format `PROTECTION on REQUEST`. It is used for a simulated request that matches a Gateway API
 * route on either side.
 */
export function describeLossByRequest(requestFinding: RequestFinding, witness: Witness): EffectChange {
  return {
    subject: 'lost protections',
    verdict: 'lost-protection',
    question: `${requestFinding.finding.protection} on ${witness.request}`,
    ...sharedLossFields(requestFinding),
    witness,
  }
}

/**
 * Returns entries in the format `PATH: PROTECTION`. If an annotation or filter that provided the protection was
 * removed, its name takes the place of `PROTECTION`.
 */
export function describeLossesByRule(
  [before, after]: readonly [Input, Input],
  requestFinding: RequestFinding,
  witness: Witness,
): readonly EffectChange[] {
  const { hostname, oldAnswer, newAnswer, finding } = requestFinding
  const { protection = '', isGuardRemoved } = finding
  const entryNamed = (name: string): EffectChange => ({
    subject: `host ${hostname}`,
    question: `${rulePathOf(oldAnswer.rule ?? newAnswer.rule)}: ${name}`,
    ...sharedLossFields(requestFinding),
    ...(isGuardRemoved && { after: 'none' }),
    witness,
  })
  const keptGuardNames = new Set(declaredGuards(after, newAnswer).map(({ name }) => name))
  const removedGuardEntries = declaredGuards(before, oldAnswer)
    .filter(({ name }) => !keptGuardNames.has(name) && mayProvideProtection(name, protection))
    .map(({ name, text = 'applies' }) => ({ ...entryNamed(name), before: text, after: 'none' }))
  // The protection gets no entry of its own if a removed annotation or filter, or `describeLossByRequest`, already
  // reports the loss.
  const isReportedElsewhere = removedGuardEntries.length > 0 || matchesSimulatedRoute(requestFinding)
  return isReportedElsewhere && !alwaysReportedProtections.includes(protection)
    ? removedGuardEntries
    : [entryNamed(protection), ...removedGuardEntries]
}

/**
 * Reports whether the request matches a Gateway API route on at least one side, and is simulated on both. A rule with
 * `isEvaluatedFromSpec` is not simulated, but evaluated from the API specification alone.
 */
export function matchesSimulatedRoute({ oldAnswer, newAnswer }: RequestFinding): boolean {
  const rules = [oldAnswer.rule, newAnswer.rule]
  return rules.some((rule) => rule?.isGatewayApiRoute) && !rules.some((rule) => rule?.isEvaluatedFromSpec)
}

/** Returns the rule's path without a trailing slash, or `/` if there is no rule. */
export function rulePathOf(rule: MatchedRule | undefined): string {
  return (rule?.path ?? '/').replace(/(.)\/$/, '$1')
}

/** Returns the distinct `ruleId` of the rules that match the request on the old and the new side. */
export function matchedRuleIds({ oldAnswer, newAnswer }: RequestFinding): readonly string[] {
  return [...new Set([oldAnswer, newAnswer].flatMap(({ rule }) => rule?.ruleId ?? []))]
}

/**
 * Returns the fields that both formats share: the old and new result, the rules involved, and how to reproduce the
 * loss.
 */
function sharedLossFields(
  requestFinding: RequestFinding,
): Pick<EffectChange, 'before' | 'after' | 'curl' | 'because' | 'url'> {
  const { protection, before, after, toReproductionCommand } = requestFinding.finding
  // Some losses show only with a special command. `toReproductionCommand` then extends `curl`, such as with a forged
  // header.
  const { url, curl } = printRequest(requestFinding.request)
  const curlWithSourceNote = protection === 'source ranges' ? `${curl}  # from ${requestFinding.client.address}` : curl
  return {
    before,
    after,
    curl: toReproductionCommand?.(curl) ?? curlWithSourceNote,
    because: matchedRuleIds(requestFinding),
    url,
  }
}

// These protections get an entry under their own name even if another entry already describes the loss.
const alwaysReportedProtections = ['source ranges', 'TLS']

// For each protection, a pattern for the names of the annotations and filters that can provide it.
const guardPatternByProtection = new Map([
  ['basic authentication', /auth-(?:type|secret)/],
  ['external authentication', /auth-url|^filter ExternalAuth$/],
  ['client certificate', /auth-tls-/],
  ['source ranges', /denylist-|denial of/],
])

/**
 * Reports whether the named annotation or filter can provide `protection`. A ConfigMap filter can provide any
 * protection.
 */
function mayProvideProtection(guardName: string, protection: string): boolean {
  return guardName.startsWith('filter ConfigMap ') || guardPatternByProtection.get(protection)?.test(guardName) === true
}

/** Returns the protections that are declared on the Ingresses, routes and Gateways that handled a request. */
function declaredGuards(input: Input, { objects = [], rule }: AccessAnswer): readonly Guard[] {
  return objects.flatMap((ref) => {
    if (ref.kind === 'Ingress')
      return annotatedProtections(input.snapshot.ingresses.get(ref.name, ref.namespace) ?? {}).guards
    if (ref.kind.endsWith('Route') && rule?.index !== undefined) return routeFilterGuards(input, ref, rule.index)
    if (ref.kind !== 'Gateway') return []
    const { authParameterKeys, nginxDenylist } = gatewayExposure(input, ref)
    return [
      ...authParameterKeys.map((key) => ({ name: `${key} of the Gateway` })),
      ...nginxDenylist.map((range) => ({ name: `the Gateway's denial of ${range}` })),
    ]
  })
}
