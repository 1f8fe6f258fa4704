// `kubewire diff` tries the same request or connection against an old and a new set of manifests. This file compares
// the two answers and assigns each difference to a section of the report, such as `cut` (no longer works).
//
// An answer is the result for one client on one side (the old or the new input). Its `outcome` is `admitted`,
// `not-admitted`, `partly` (only some connections succeed) or `unknown` (the input does not determine it). Apart from a
// few special cases, the two outcomes decide:
//
//   old \ new      admitted   unknown   partly     not-admitted
//   admitted       same       changes   narrowed   narrowed
//   unknown        widened    same      narrowed   narrowed
//   partly         widened    widened   same       narrowed
//   not-admitted   widened    widened   widened    same
//
// Narrowed access is usually `cut`. Widened access is usually `exposed`, `opened` or `lostProtections`. With the same
// outcome, an external client may still get other backends, responses or guards (protections such as a rate limit).
//
// An answer's `rule` is the Ingress path, Gateway API route rule or port that matched, if any. `deniedBy` names the
// protection that stopped the client.

import { type AccessAnswer, mayBeAdmitted } from '../evaluate/answer.ts'
import { isBroaderRule, printWithPods, reachesExtraBackend } from './compare-backends.ts'
import { changedDetailFindings, involvesGatewayRoute, weakenedGuards } from './compare-guards.ts'
import type { ClassifyContext, DiffFinding } from './diff-finding.ts'

/** Classifies the difference between two answers. Returns an empty list if they are equivalent. */
export function classifyDifference(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  context: ClassifyContext,
): readonly DiffFinding[] {
  const { checkKind, schemes } = context
  const lostAccessFindings = (): readonly DiffFinding[] => [
    findingOf(oldAnswer, newAnswer, lostAccessSection(newAnswer, context), newAnswer.deniedBy),
  ]
  if (schemes && isOnlyDefaultCertificate(oldAnswer, newAnswer, schemes)) return []
  if (context.isEntryPointGone)
    return mayBeAdmitted(oldAnswer) || hasLostRedirect(oldAnswer, newAnswer) ? lostAccessFindings() : []
  // `uncertainties` are the reasons for an `unknown` outcome. A new one may mean that the connection is cut.
  const hasNewUncertainty = newAnswer.uncertainties?.some((reason) => !oldAnswer.uncertainties?.includes(reason))
  const isCertainCut = newAnswer.outcome === 'partly' && oldAnswer.outcome !== 'partly'
  if (mayBeAdmitted(oldAnswer) && hasNewUncertainty && !isCertainCut)
    return [findingOf(oldAnswer, newAnswer, 'doubtful')]
  if (oldAnswer.outcome === newAnswer.outcome) {
    // One end's policies have come to allow the connection, and those of the other end are still undecided.
    const hasLostUncertainty = (newAnswer.uncertainties?.length ?? 0) < (oldAnswer.uncertainties?.length ?? 0)
    if (checkKind === 'policy' && hasLostUncertainty) return [findingOf(oldAnswer, newAnswer, 'opened')]
    if (checkKind !== 'entry') return []
    // An external client with the same outcome on both sides may still get other guards, backends or responses.
    if (mayBeAdmitted(newAnswer)) return classifyBothAdmitted(oldAnswer, newAnswer, context)
    return hasLostRedirect(oldAnswer, newAnswer)
      ? lostAccessFindings()
      : classifyBothDenied(oldAnswer, newAnswer, context)
  }
  const hasNarrowed =
    newAnswer.outcome === 'not-admitted' || (newAnswer.outcome === 'partly' && oldAnswer.outcome !== 'not-admitted')
  if (hasNarrowed) return lostAccessFindings()
  // `admitted` has become `unknown`.
  if (oldAnswer.outcome === 'admitted') return [findingOf(oldAnswer, newAnswer, 'changes')]
  return classifyWidened(oldAnswer, newAnswer, context)
}

/** Returns the section for a client that no longer gets what it got before. */
function lostAccessSection(
  newAnswer: AccessAnswer,
  { schemes, mayBeServedElsewhere }: ClassifyContext,
): DiffFinding['section'] {
  if (schemes && hasMovedToTls(newAnswer, schemes)) return 'changes'
  return newAnswer.rule === undefined && mayBeServedElsewhere?.() ? 'doubtful' : 'cut'
}

/** Classifies two answers of which the new one gives the client more access. */
function classifyWidened(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  context: ClassifyContext,
): readonly DiffFinding[] {
  const finding = (section: DiffFinding['section'], protection?: string): DiffFinding =>
    findingOf(oldAnswer, newAnswer, section, protection)
  const { checkKind, schemes, wasMeantToBeDenied } = context
  if (checkKind === 'function') return [finding('changes')]
  if (checkKind === 'policy')
    return wasMeantToBeDenied && newAnswer.outcome !== 'unknown'
      ? [finding('opened'), finding('lostProtections')]
      : [finding('opened')]
  if (oldAnswer.deniedBy !== undefined) return [finding('lostProtections', oldAnswer.deniedBy)]
  // No protection denied the client before. The request is newly exposed, unless the client was admitted over the other
  // scheme.
  if (schemes === undefined || !mayBeAdmitted(schemes.oldOtherSchemeAnswer)) return [finding('exposed')]
  // The client was admitted only over HTTPS, and now plain HTTP works too.
  if (!schemes.isHttps) return [finding('lostProtections', 'TLS')]
  // The client was admitted only over plain HTTP. Adding HTTPS for the same backends exposes nothing.
  const hasOnlyGainedTls =
    oldAnswer.rule === undefined && !reachesExtraBackend(newAnswer, schemes.oldOtherSchemeAnswer, context.workloadPorts)
  return [finding(hasOnlyGainedTls ? 'changes' : 'exposed')]
}

function findingOf(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  section: DiffFinding['section'],
  protection?: string,
): DiffFinding {
  // For a change of source ranges, show the ranges instead of the responses.
  const before = oldAnswer.sourceRangesText ?? oldAnswer.text
  const after = newAnswer.sourceRangesText ?? newAnswer.text
  if (protection === 'source ranges' && before !== after) return { section, protection, before, after }
  return { section, protection, before: oldAnswer.text, after: newAnswer.text }
}

/** Classifies two answers of which neither admits the client. */
function classifyBothDenied(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  { reportsChangedDenials }: ClassifyContext,
): readonly DiffFinding[] {
  const isSameResponse = oldAnswer.status === newAnswer.status && oldAnswer.redirect === newAnswer.redirect
  const details =
    isSameResponse && involvesGatewayRoute(oldAnswer, newAnswer) ? changedDetailFindings(oldAnswer, newAnswer) : []
  if (oldAnswer.text === newAnswer.text) return details
  const isDeniedByProtection = oldAnswer.deniedBy !== undefined || newAnswer.deniedBy !== undefined
  // Clients follow redirects, so a changed target or status matters.
  const areRouteRedirects = involvesGatewayRoute(oldAnswer, newAnswer) && oldAnswer.redirect && newAnswer.redirect
  const isReported = reportsChangedDenials || areRouteRedirects || !isDeniedByProtection
  return isReported ? [findingOf(oldAnswer, newAnswer, 'changes'), ...details] : details
}

/**
 * Reports whether a plain HTTP client is still served over HTTPS: after a redirect, or possibly after a redirect by a
 * Gateway that is not in the input.
 */
function hasMovedToTls(
  newAnswer: AccessAnswer,
  { isHttps, newOtherSchemeAnswer }: NonNullable<ClassifyContext['schemes']>,
): boolean {
  if (isHttps) return false
  if (newAnswer.redirect === 'https') return mayBeAdmitted(newOtherSchemeAnswer)
  return newAnswer.rule === undefined && newOtherSchemeAnswer.rule?.isOnAssumedGateway === true
}

/**
 * Reports whether a redirect that clients rely on was removed. A redirect to another URL (`elsewhere`) always counts. A
 * redirect to HTTPS counts only if an old rule matched the request and no protection now denies the client.
 */
function hasLostRedirect(oldAnswer: AccessAnswer, newAnswer: AccessAnswer): boolean {
  if (oldAnswer.redirect === undefined || newAnswer.redirect !== undefined) return false
  return oldAnswer.redirect === 'elsewhere' || (oldAnswer.rule !== undefined && newAnswer.deniedBy === undefined)
}

/**
 * Reports whether the only difference is HTTPS with the default certificate. An Ingress without a `tls` section also
 * answers HTTPS, whereas an HTTP listener does not, and clients are assumed not to rely on this.
 */
function isOnlyDefaultCertificate(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  schemes: NonNullable<ClassifyContext['schemes']>,
): boolean {
  // HTTPS can be ignored unless it is the only scheme over which the client is admitted.
  const isIgnorable = (overHttps: AccessAnswer, overHttp: AccessAnswer): boolean =>
    overHttps.rule?.lacksCertificate === true && (mayBeAdmitted(overHttp) || !mayBeAdmitted(overHttps))
  // The rule must exist on only one side.
  if (newAnswer.rule === undefined) return isIgnorable(oldAnswer, schemes.oldOtherSchemeAnswer)
  return oldAnswer.rule === undefined && isIgnorable(newAnswer, schemes.newOtherSchemeAnswer)
}

/** Classifies two answers that both admit the client, by comparing their guards, backends and details. */
function classifyBothAdmitted(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  context: ClassifyContext,
): readonly DiffFinding[] {
  const losses = weakenedGuards(oldAnswer, newAnswer).map(
    (one): DiffFinding => ({ section: 'lostProtections', ...one }),
  )
  if (oldAnswer.nodePort !== undefined && newAnswer.nodePort !== undefined && oldAnswer.nodePort !== newAnswer.nodePort)
    losses.push({ section: 'cut', before: `node port ${oldAnswer.nodePort}`, after: `node port ${newAnswer.nodePort}` })
  const sections: DiffFinding['section'][] = []
  // The request now falls through to a broader rule and misses a backend that it used to reach.
  if (isBroaderRule(newAnswer.rule, oldAnswer.rule) && reachesExtraBackend(oldAnswer, newAnswer)) sections.push('cut')
  if (reachesExtraBackend(newAnswer, oldAnswer, context.workloadPorts)) sections.push('exposed')
  if (sections.length === 0 && oldAnswer.text !== newAnswer.text) sections.push('changes')
  const texts =
    oldAnswer.text === newAnswer.text
      ? { before: printWithPods(oldAnswer), after: printWithPods(newAnswer) }
      : { before: oldAnswer.text, after: newAnswer.text }
  // `diff` also compares two Ingresses field by field, so their changed headers and settings are listed here only if
  // nothing else changed. If a Gateway API route is involved they are always listed, because nothing else would report
  // a lost setting.
  const details =
    sections.length === 0 || involvesGatewayRoute(oldAnswer, newAnswer)
      ? changedDetailFindings(oldAnswer, newAnswer)
      : []
  return [...losses, ...sections.map((section) => ({ section, ...texts })), ...details]
}
