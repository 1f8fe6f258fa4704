// Turns the differences between HTTP requests on an old and a new set of manifests into entries of the report of
// `kubewire diff`. An entry is headed by its `subject` (the host) and `question` (the path or request).
//
// A `RequestFinding` has one request, its result on each side (`oldAnswer`, `newAnswer`), and one difference between
// them (`finding`), whose `section` is the part of the report that lists it. An answer's `rule` is the Ingress path or
// route rule that matched. A "protection" restricts access, as authentication or a source range does.

import type { Input } from '../../input/input.ts'
import type { RequestFinding } from '../classify/compare-host.ts'
import { printRequest } from '../classify/witness.ts'
import { isGatewayApiMigration } from '../evaluate/sides.ts'
import type { EffectChange } from '../report/effect.ts'
import { uniqueByJsonKey } from '../samples/clients.ts'
import type { AccessEntry } from './entry.ts'
import {
  describeLossByRequest,
  describeLossesByRule,
  matchedRuleIds,
  matchesSimulatedRoute,
  rulePathOf,
} from './lost-protections.ts'
import { buildRequestWitness } from './request-witness.ts'

/**
 * Returns the entries for `diff`: one for each rule that is newly exposed or is cut (no longer reachable), and one for
 * each protection that a rule loses.
 */
export function requestAccessEntries(
  inputs: readonly [Input, Input],
  allFindings: readonly RequestFinding[],
): readonly AccessEntry[] {
  const isMigration = isGatewayApiMigration(inputs)
  const entries = allFindings.flatMap((requestFinding): readonly AccessEntry[] => {
    const { section } = requestFinding.finding
    if (section === 'changes' || isPreflight(requestFinding)) return []
    if (section !== 'lostProtections') return [{ section, change: reachabilityChange(inputs, requestFinding) }]
    return lostProtectionChanges(inputs, requestFinding, isMigration).map((change) => ({ section, change }))
  })
  return uniqueByJsonKey(entries, ({ section, change }) => [section, change.subject, change.question, change.because])
}

/**
 * Reports whether the request is a CORS preflight. Preflights get no access entries, because the requests that follow
 * them determine access.
 */
export function isPreflight({ request }: RequestFinding): boolean {
  return request.headers?.['access-control-request-method'] !== undefined
}

/** Describes a rule that is newly exposed, is cut or may be cut. */
function reachabilityChange(inputs: readonly [Input, Input], requestFinding: RequestFinding): EffectChange {
  const { hostname, request, oldAnswer, newAnswer, finding } = requestFinding
  const { section, protection } = finding
  const path = rulePathOf(section === 'exposed' ? newAnswer.rule : oldAnswer.rule)
  // If another Ingress or route now serves the request, show that instead of the responses.
  const hasServedByChanged = protection === undefined && oldAnswer.rule?.servedBy !== newAnswer.rule?.servedBy
  const before = hasServedByChanged ? oldAnswer.rule?.servedBy : finding.before
  const after = hasServedByChanged ? newAnswer.rule?.servedBy : finding.after
  return {
    subject: `host ${hostname}`,
    question: protection === undefined ? path : `${path}: ${protection}`,
    ...(before !== undefined && { before }),
    ...(after !== undefined && { after }),
    url: printRequest(request).url,
    witness: buildRequestWitness(inputs, requestFinding),
  }
}

/**
 * Describes a lost protection. `describeLossesByRule` names the rule's path and the removed annotation or protection.
 * `describeLossByRequest` names the protection and one sample request, and is used only for simulated Gateway API
 * routes.
 */
function lostProtectionChanges(
  inputs: readonly [Input, Input],
  requestFinding: RequestFinding,
  isMigration: boolean,
): readonly EffectChange[] {
  const witness = buildRequestWitness(inputs, requestFinding)
  if (!matchesSimulatedRoute(requestFinding)) return describeLossesByRule(inputs, requestFinding, witness)
  // A migration to Gateway API removes every annotation, so listing the removed ones would not show what is lost.
  return [
    describeLossByRequest(requestFinding, witness),
    ...(isMigration ? [] : describeLossesByRule(inputs, requestFinding, witness)),
  ]
}

/**
 * Returns the differences between simulated requests, for `ingress diff` and for the `changes` section of `diff`:
 *
 * - `lost`: lost protections on hosts with Gateway API routes;
 * - `ofRoutes`: the other changes on those hosts;
 * - `ofIngresses`: changes on hosts with only Ingresses.
 */
export function groupRequestChanges(
  inputs: readonly [Input, Input],
  allFindings: readonly RequestFinding[],
): { readonly [part in 'lost' | 'ofRoutes' | 'ofIngresses']: readonly EffectChange[] } {
  // A rule whose controller is not simulated is evaluated from the API specification alone.
  const simulated = allFindings.filter(
    ({ oldAnswer, newAnswer }) => !oldAnswer.rule?.isEvaluatedFromSpec && !newAnswer.rule?.isEvaluatedFromSpec,
  )
  const hostsWithRoutes = new Set(
    simulated
      .filter(({ oldAnswer, newAnswer }) => oldAnswer.rule?.isGatewayApiRoute || newAnswer.rule?.isGatewayApiRoute)
      .map(({ hostname }) => hostname),
  )
  const lostProtections: EffectChange[] = []
  const routeHostChanges: EffectChange[] = []
  const ingressHostChanges: EffectChange[] = []
  for (const requestFinding of simulated) {
    const { hostname, oldAnswer, newAnswer, finding } = requestFinding
    if (hostsWithRoutes.has(hostname)) {
      if (finding.section !== 'lostProtections') routeHostChanges.push(routeChange(requestFinding))
      else lostProtections.push(describeLossByRequest(requestFinding, buildRequestWitness(inputs, requestFinding)))
    } else if (oldAnswer.text !== newAnswer.text) {
      // Only a different response is reported here, because the settings of two Ingresses are compared field by field
      // elsewhere.
      const question = printRequest(requestFinding.request).request
      ingressHostChanges.push({ subject: `host ${hostname}`, question, before: oldAnswer.text, after: newAnswer.text })
    }
  }
  const withoutDuplicates = (changes: readonly EffectChange[]): readonly EffectChange[] =>
    uniqueByJsonKey(changes, ({ subject, question, before, after }) => [subject, question, before, after])
  return {
    lost: withoutDuplicates(lostProtections),
    ofRoutes: withoutDuplicates(routeHostChanges),
    ofIngresses: withoutDuplicates(ingressHostChanges),
  }
}

function routeChange(requestFinding: RequestFinding): EffectChange {
  const { hostname, request, oldAnswer, newAnswer, finding } = requestFinding
  const { request: question, curl } = printRequest(request)
  const isImplementationSpecific = oldAnswer.rule?.isImplementationSpecific || newAnswer.rule?.isImplementationSpecific
  return {
    subject: `host ${hostname}`,
    verdict: isImplementationSpecific ? 'implementation-specific' : 'different',
    question: isImplementationSpecific ? `${question} (depends on the implementation)` : question,
    before: finding.before,
    after: finding.after,
    curl,
    because: matchedRuleIds(requestFinding),
  }
}
