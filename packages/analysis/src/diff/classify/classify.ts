// `kubewire diff` tries the same request or connection against an old and a new set of manifests. This file compares
// the two answers and assigns each difference to a section of the report. The main sections are:
//
// - `exposed`: an external client reaches something for the first time;
// - `lostProtections`: a protection no longer applies, or is weaker;
// - `lostAccessFindings`: a connection no longer works;
// - `opened`: NetworkPolicy now allows a connection inside the cluster.
//
// An answer is the result for one client on one side (the old or the new input). Its `outcome` is `admitted`,
// `not-admitted`, `partly` (only some connections succeed) or `unknown` (the input does not determine it). Its `rule`
// is the Ingress path, Gateway API route rule or port that matched, if any. `deniedBy` names the protection that
// stopped the client, and `guards` are the protections that still apply to an admitted client, such as a rate limit.
// `details` are the headers and settings that do not affect access.

import { type AccessAnswer, type Guard, matchingGuard, mayBeAdmitted, type ReachedBackend } from '../evaluate/answer.ts'
import { printBackend } from '../evaluate/backends.ts'

/** One consequence of a difference between two answers. */
export interface DiffFinding {
  /**
   * The section of the diff. `doubtful` is not a section: it marks a connection that may be cut, but the input does not
   * show whether it is.
   */
  readonly section: 'exposed' | 'lostProtections' | 'cut' | 'opened' | 'doubtful' | 'changes'
  /** The protection that was lost or added. */
  readonly protection?: string | undefined
  readonly before: string
  readonly after: string
  /** The guard was removed rather than weakened. */
  readonly isGuardRemoved?: boolean
  /** Only headers or settings differ, or guards were added. */
  readonly isDetailChange?: boolean
  /**
   * A key that distinguishes the findings for one rule: the guard's ID and levels, or the names of the changed details.
   */
  readonly dedupKey?: readonly unknown[]
  /** Turns the request's `curl` command into one that demonstrates the loss of the guard. */
  readonly toReproductionCommand?: Guard['toReproductionCommand']
}

/** The information that `classifyDifference` needs in addition to the two answers. */
export interface ClassifyContext {
  /**
   * The kind of check. `entry`: whether an external client is admitted. `policy`: whether NetworkPolicy allows a
   * connection. `function`: whether a connection works end to end; if it starts working, that is not a loss of
   * protection.
   */
  readonly checkKind: 'entry' | 'policy' | 'function'
  /**
   * For `policy`: the tested client stands for an arbitrary client, or for the clients that the old side's policies
   * explicitly excluded. If the new side admits it, a protection is lost.
   */
  readonly wasMeantToBeDenied?: boolean
  /** Report two different denials as a change, even though the client is denied on both sides. */
  readonly reportsChangedDenials?: boolean
  /** For a request: whether it uses HTTPS, and the old and new answers for the same client with the other scheme. */
  readonly schemes?: {
    readonly isHttps: boolean
    readonly oldOtherSchemeAnswer: AccessAnswer
    readonly newOtherSchemeAnswer: AccessAnswer
  }
  /** Reports whether an unrendered or unevaluated part of the new side might serve a request that matches no rule. */
  readonly mayBeServedElsewhere?: () => boolean
  /**
   * The old entry point no longer serves the request, and the new answer comes from another Ingress class or Gateway
   * that does not replace it.
   */
  readonly isEntryPointGone?: boolean
  /** Returns the workloads of the old side, with their ports. */
  readonly oldWorkloadPorts?: () => ReadonlyMap<string, ReadonlySet<number>>
}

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
  if (mayBeAdmitted(oldAnswer) && hasNewUncertainty) return [findingOf(oldAnswer, newAnswer, 'doubtful')]
  if (oldAnswer.outcome === newAnswer.outcome) {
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
    oldAnswer.rule === undefined &&
    !reachesExtraBackend(newAnswer, schemes.oldOtherSchemeAnswer, context.oldWorkloadPorts)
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
  if (reachesExtraBackend(newAnswer, oldAnswer, context.oldWorkloadPorts)) sections.push('exposed')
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

function involvesGatewayRoute(oldAnswer: AccessAnswer, newAnswer: AccessAnswer): boolean {
  return oldAnswer.rule?.isGatewayApiRoute === true || newAnswer.rule?.isGatewayApiRoute === true
}

/** Returns the guards of `oldAnswer` that `newAnswer` lacks or has at a more permissive level. */
function weakenedGuards(oldAnswer: AccessAnswer, newAnswer: AccessAnswer): readonly Omit<DiffFinding, 'section'>[] {
  const weakened: Omit<DiffFinding, 'section'>[] = []
  for (const guard of oldAnswer.guards ?? []) {
    // Between two Ingresses, a change of such a guard is deliberate tuning. A migration can drop it unnoticed.
    if (guard.isReportedOnlyForRoutes && !involvesGatewayRoute(oldAnswer, newAnswer)) continue
    // If the guard that this one is part of is gone too, only that loss is reported.
    if (guard.parentGuardName !== undefined && !newAnswer.guards?.some(({ name }) => name === guard.parentGuardName))
      continue
    const newGuard = matchingGuard(guard, newAnswer)
    if (!isWeakened(guard, newGuard)) continue
    weakened.push({
      protection: guard.name,
      before: guard.text ?? 'applies',
      after: newGuard?.text ?? 'does not apply',
      isGuardRemoved: newGuard === undefined,
      dedupKey: [guard.id, guard.permissiveness, newGuard?.permissiveness],
      toReproductionCommand: guard.toReproductionCommand,
    })
  }
  return weakened
}

/** A higher level is more permissive. The removal of a guard that was never configured explicitly does not count. */
function isWeakened(oldGuard: Guard, newGuard: Guard | undefined): boolean {
  if (newGuard === undefined) return !oldGuard.isImplicit
  return (newGuard.permissiveness ?? 0) > (oldGuard.toleratedPermissiveness ?? oldGuard.permissiveness ?? 0)
}

/**
 * Reports whether `rule` is less specific than `baseline`. If both have the same path length and number of conditions, a
 * rule of another object counts as broader, because it was shadowed before, as a rule for a wildcard host is.
 */
function isBroaderRule(rule: AccessAnswer['rule'], baseline: AccessAnswer['rule']): boolean {
  if (rule?.ruleId === undefined || baseline === undefined) return false
  if (rule.path.length !== baseline.path.length) return rule.path.length < baseline.path.length
  const extraConditions = (baseline.conditionCount ?? 0) - (rule.conditionCount ?? 0)
  return extraConditions === 0 ? rule.servedBy !== baseline.servedBy : extraConditions > 0
}

function printWithPods({ text, backends = [] }: AccessAnswer): string {
  const endpoints = new Set(
    backends.flatMap((one) => one.endpoints).map(({ workload, port }) => `port ${port} of ${workload}`),
  )
  return `${text}, on ${[...endpoints].join(' or ') || 'no Pod'}`
}

/**
 * Reports whether `answer` reaches a Service port or a backend path that `baseline` does not. With `oldWorkloadPorts`, a
 * further workload or target port behind the same Service counts too.
 */
function reachesExtraBackend(
  answer: AccessAnswer,
  baseline: AccessAnswer,
  oldWorkloadPorts?: ClassifyContext['oldWorkloadPorts'],
): boolean {
  // `isPortMissing` marks a reference to a port that the Service does not have.
  const existingBackends = ({ backends = [] }: AccessAnswer): readonly ReachedBackend[] =>
    backends.filter(({ isPortMissing }) => !isPortMissing)
  return existingBackends(answer).some((backend) =>
    isExtraBackend(backend, existingBackends(baseline), oldWorkloadPorts),
  )
}

/**
 * Reports whether `backend` is new compared with `backends`: it is a different Service port, receives a different path,
 * or leads to a further workload or port.
 */
function isExtraBackend(
  backend: ReachedBackend,
  baselineBackends: readonly ReachedBackend[],
  oldWorkloadPorts: ClassifyContext['oldWorkloadPorts'],
): boolean {
  const baselineTargets = baselineBackends.flatMap(({ endpoints }) => endpoints)
  const extraTargets = backend.endpoints.filter(
    ({ workload, port }) => !baselineTargets.some((one) => one.workload === workload && one.port === port),
  )
  // A renamed Service is the same backend if it leads to the same Pods.
  const leadsToSamePods = backend.endpoints.length > 0 && extraTargets.length === 0
  const sameBackends = baselineBackends.filter((one) => isSamePort(one, backend) || leadsToSamePods)
  const mayGetSamePath = ({ path }: ReachedBackend): boolean =>
    path === undefined || backend.path === undefined || path === backend.path
  if (!sameBackends.some(mayGetSamePath)) return true
  // A workload that was renamed or moved to a new port exposes nothing new. So a newly reached workload counts only if
  // it existed on the old side. A newly reached port of the same workload counts only if the workload already had that
  // port.
  return extraTargets.some(({ workload, port }) => {
    const ports = oldWorkloadPorts?.().get(workload)
    const wasTarget = baselineTargets.some((one) => one.workload === workload)
    return ports !== undefined && (!wasTarget || ports.has(port))
  })
}

function isSamePort(a: ReachedBackend, b: ReachedBackend): boolean {
  return a.port === undefined || b.port === undefined ? a.service === b.service : printBackend(a) === printBackend(b)
}

function hasDetailChanged(name: string, oldAnswer: AccessAnswer, newAnswer: AccessAnswer): boolean {
  const [before = '', after = ''] = [oldAnswer.details?.[name], newAnswer.details?.[name]]
  // The TLS Secrets count as changed only if both sides name at least one and the two lists have none in common. The
  // reason is that a listener may list the certificates of several hosts, and an Ingress may rely on another's
  // certificate.
  if (name === 'TLS Secret')
    return before !== '' && after !== '' && !after.split(',').some((one) => before.split(',').includes(one))
  if (before === after) return false
  // The settings of external authentication are compared only if both sides use it.
  return !name.startsWith('external-auth.') || (usesExternalAuth(oldAnswer) && usesExternalAuth(newAnswer))
}

function usesExternalAuth({ guards = [] }: AccessAnswer): boolean {
  return guards.some(({ name }) => name === 'external authentication')
}

/**
 * Returns one finding that lists the changed headers and settings and the new or stricter guards. Returns an empty list
 * if there is nothing to list.
 */
function changedDetailFindings(oldAnswer: AccessAnswer, newAnswer: AccessAnswer): readonly DiffFinding[] {
  const gainedGuards = weakenedGuards(newAnswer, oldAnswer)
  const [oldDetails, newDetails] = [oldAnswer.details ?? {}, newAnswer.details ?? {}]
  const names = Object.keys({ ...oldDetails, ...newDetails }).filter((name) =>
    hasDetailChanged(name, oldAnswer, newAnswer),
  )
  if (names.length + gainedGuards.length === 0) return []
  const print = (details: typeof oldDetails, guardLines: readonly string[]): string =>
    [...names.map((name) => `${name}: ${details[name] || 'not set'}`), ...guardLines].join('; ')
  // `gainedGuards` was computed with the sides swapped, so its `before` and `after` are swapped too.
  const oldGuardLines = gainedGuards.map(({ protection, after }) => `${protection}: ${after}`)
  const newGuardLines = gainedGuards.map(({ protection, before }) => `${protection}: ${before}`)
  return [
    {
      section: 'changes',
      isDetailChange: true,
      dedupKey: [names, gainedGuards.map(({ protection }) => protection)],
      before: print(oldDetails, oldGuardLines),
      after: print(newDetails, newGuardLines),
    },
  ]
}
