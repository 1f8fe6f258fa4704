// Classifies the difference between the old and the new answer to one access check, for the comparisons in diff/access.
// The main classes are:
//
// - `exposed`: an external client reaches something for the first time;
// - `lostProtections`: a protection no longer applies, or is weaker;
// - `cut`: a connection no longer works;
// - `opened`: NetworkPolicy now allows a connection inside the cluster.
//
// An answer's `outcome` is `in` (admitted), `out` (not admitted), `partly` or `unknown`. Its `barrier` is the
// protection that denies the client. Its `guards` are the protections that still apply to an admitted client, such as a
// rate limit.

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
  readonly isGone?: boolean
  /** Only headers or settings differ, or guards were added. */
  readonly isDetail?: boolean
  /**
   * A key that distinguishes the findings for one rule: the guard's ID and levels, or the names of the changed details.
   */
  readonly about?: readonly unknown[]
  /** Turns the request's `curl` command into one that demonstrates the loss of the guard. */
  readonly show?: Guard['show']
}

/** The information that `classify` needs in addition to the two answers. */
export interface ClassifyContext {
  /**
   * The kind of check. `entry`: whether an external client is admitted. `policy`: whether NetworkPolicy allows a
   * connection. `function`: whether a connection works end to end; if it starts working, that is not a loss of
   * protection.
   */
  readonly kind: 'entry' | 'policy' | 'function'
  /**
   * For `policy`: the client represents any client, or those that the old side explicitly excluded. Admitting it is a
   * lost protection.
   */
  readonly isExcluded?: boolean
  /** Report two different denials as a change, even though the client is denied on both sides. */
  readonly isExact?: boolean
  /** For a request: whether it uses HTTPS, and the old and new answers for the same client with the other scheme. */
  readonly schemes?: { readonly isSecure: boolean; readonly oldOther: AccessAnswer; readonly newOther: AccessAnswer }
  /** Reports whether an unrendered or unevaluated part of the new side might serve a request that matches no rule. */
  readonly mayBeServedUnseen?: () => boolean
  /**
   * The old entry point no longer serves the request, and the new answer comes from another Ingress class or Gateway
   * that does not replace it.
   */
  readonly isEntryPointGone?: boolean
  /** Returns the workloads of the old side, with their ports. */
  readonly oldWorkloads?: () => ReadonlyMap<string, ReadonlySet<number>>
}

/** Classifies the difference between two answers. Returns an empty list if they are equivalent. */
export function classify(old: AccessAnswer, now: AccessAnswer, context: ClassifyContext): readonly DiffFinding[] {
  const finding = (section: DiffFinding['section'], protection?: string): DiffFinding => {
    const [before, after] = [old.ranges ?? old.text, now.ranges ?? now.text]
    const showsRanges = protection === 'source ranges' && before !== after
    return showsRanges
      ? { section, protection, before, after }
      : { section, protection, before: old.text, after: now.text }
  }
  const { kind, schemes, isExcluded, isExact, mayBeServedUnseen } = context
  const cut = (): readonly DiffFinding[] => {
    if (schemes && hasMovedToTls(now, schemes)) return [finding('changes', now.barrier)]
    return [finding(now.rule === undefined && mayBeServedUnseen?.() ? 'doubtful' : 'cut', now.barrier)]
  }
  if (schemes && isOnlyDefaultCertificate(old, now, schemes)) return []
  if (context.isEntryPointGone) return mayBeAdmitted(old) || hasLostRedirect(old, now) ? cut() : []
  // The new side has a new reason for uncertainty, so the connection may be cut.
  if (mayBeAdmitted(old) && now.uncertainties?.some((reason) => !old.uncertainties?.includes(reason)))
    return [finding('doubtful')]
  if (old.outcome === now.outcome) {
    if (kind !== 'entry') return []
    // An external client with the same outcome on both sides may still get other guards, backends or responses.
    if (mayBeAdmitted(now)) return classifyAdmitted(old, now, context)
    if (hasLostRedirect(old, now)) return cut()
    const isSameKind = old.status === now.status && old.redirect === now.redirect
    const details = isSameKind && involvesRoute(old, now) ? changedDetails(old, now) : []
    // Two denials with different texts count as the same if either comes from a protection. The exceptions are an exact
    // comparison, and two redirects that involve a Gateway API route: clients follow redirects, so a changed target or
    // status matters.
    const isComparedInFull = isExact || (involvesRoute(old, now) && old.redirect && now.redirect)
    const isSameDenial = old.text === now.text || (!isComparedInFull && (old.barrier ?? now.barrier) !== undefined)
    return isSameDenial ? details : [finding('changes'), ...details]
  }

  // Access has narrowed.
  if (now.outcome === 'out' || (now.outcome === 'partly' && old.outcome !== 'out')) return cut()
  // Access has widened, or a certain `in` has become `unknown`, which is only a change.
  if (kind === 'function' || old.outcome === 'in') return [finding('changes')]
  if (kind === 'policy')
    return isExcluded && now.outcome !== 'unknown'
      ? [finding('opened'), finding('lostProtections')]
      : [finding('opened')]
  if (old.barrier !== undefined) return [finding('lostProtections', old.barrier)]
  // No protection denied the client before. The request is newly exposed, unless the client was admitted over the other
  // scheme.
  if (schemes === undefined || !mayBeAdmitted(schemes.oldOther)) return [finding('exposed')]
  // The client was admitted only over HTTPS, and now plain HTTP works too.
  if (!schemes.isSecure) return [finding('lostProtections', 'TLS')]
  // The client was admitted only over plain HTTP. Adding HTTPS for the same backends exposes nothing.
  const hasOnlyGainedTls = old.rule === undefined && !reachesMore(schemes.oldOther, now, context)
  return [finding(hasOnlyGainedTls ? 'changes' : 'exposed')]
}

/**
 * Reports whether a plain HTTP client is still served over HTTPS: after a redirect, or possibly after a redirect by a
 * Gateway that is not in the input.
 */
function hasMovedToTls(now: AccessAnswer, { isSecure, newOther }: NonNullable<ClassifyContext['schemes']>): boolean {
  if (isSecure) return false
  if (now.redirect === 'https') return mayBeAdmitted(newOther)
  return now.rule === undefined && newOther.rule?.isOnAssumedGateway === true
}

/**
 * Reports whether a redirect that clients rely on was removed. A redirect to HTTPS does not count if no rule matched
 * the request, or if a protection now denies the client.
 */
function hasLostRedirect(old: AccessAnswer, now: AccessAnswer): boolean {
  if (old.redirect === undefined || now.redirect !== undefined) return false
  return old.redirect === 'elsewhere' || (old.rule !== undefined && now.barrier === undefined)
}

/**
 * Reports whether the only difference is HTTPS with the default certificate. An Ingress without a `tls` section also
 * answers HTTPS, whereas an HTTP listener does not, and clients are assumed not to rely on this.
 */
function isOnlyDefaultCertificate(
  old: AccessAnswer,
  now: AccessAnswer,
  schemes: NonNullable<ClassifyContext['schemes']>,
): boolean {
  // An HTTPS rule without a certificate was removed (this branch) or added (below). Consider the side that has the
  // rule: the difference is ignored if that side admits the client over plain HTTP, or does not admit it over HTTPS.
  if (now.rule === undefined)
    return old.rule?.lacksCertificate === true && (mayBeAdmitted(schemes.oldOther) || !mayBeAdmitted(old))
  return (
    old.rule === undefined &&
    now.rule.lacksCertificate === true &&
    (mayBeAdmitted(schemes.newOther) || !mayBeAdmitted(now))
  )
}

/** Classifies two answers that both admit the client, by comparing their guards, backends and details. */
function classifyAdmitted(old: AccessAnswer, now: AccessAnswer, context: ClassifyContext): readonly DiffFinding[] {
  const texts = { before: old.text, after: now.text }
  const losses = weakenedGuards(old, now).map((one): DiffFinding => ({ section: 'lostProtections', ...one }))
  if (old.nodePort !== undefined && now.nodePort !== undefined && old.nodePort !== now.nodePort)
    losses.push({ section: 'cut', before: `node port ${old.nodePort}`, after: `node port ${now.nodePort}` })
  const sections: DiffFinding['section'][] = []
  // The request now falls through to a broader rule and misses a backend that it used to reach.
  if (isBroader(now.rule, old.rule) && reachesMore(now, old, {})) sections.push('cut')
  if (reachesMore(old, now, context)) sections.push('exposed')
  if (sections.length === 0 && old.text !== now.text) sections.push('changes')
  const shown = old.text === now.text ? { before: printWithPods(old), after: printWithPods(now) } : texts
  // `diff` also compares two Ingresses field by field, so their details are listed here only if nothing else changed.
  // If a Gateway API route is involved, nothing else would report a lost setting.
  const details = sections.length === 0 || involvesRoute(old, now) ? changedDetails(old, now) : []
  return [...losses, ...sections.map((section) => ({ section, ...shown })), ...details]
}

function involvesRoute(old: AccessAnswer, now: AccessAnswer): boolean {
  return old.rule?.isRoute === true || now.rule?.isRoute === true
}

/** Returns the guards of `old` that `now` lacks or has at a more permissive level. */
function weakenedGuards(old: AccessAnswer, now: AccessAnswer): readonly Omit<DiffFinding, 'section'>[] {
  const isWeakened = (guard: Guard): boolean => {
    const counterpart = matchingGuard(guard, now)
    if (guard.onlyWithRoutes && !involvesRoute(old, now)) return false
    if (guard.partOf !== undefined && !now.guards?.some(({ name }) => name === guard.partOf)) return false
    // The loss of a guard that was never configured explicitly is not reported. A higher level is more permissive.
    return counterpart === undefined
      ? !guard.isImplicit
      : (counterpart.level ?? 0) > (guard.acceptedLevel ?? guard.level ?? 0)
  }
  return (old.guards ?? []).filter(isWeakened).map((guard) => ({
    protection: guard.name,
    before: guard.text ?? 'applies',
    after: matchingGuard(guard, now)?.text ?? 'does not apply',
    isGone: matchingGuard(guard, now) === undefined,
    about: [guard.id, guard.level, matchingGuard(guard, now)?.level],
    show: guard.show,
  }))
}

/**
 * Reports whether `rule` is less specific than `than`. If both have the same path length and number of conditions, a
 * rule of another object counts as broader, because it was shadowed before, as a rule for a wildcard host is.
 */
function isBroader(rule: AccessAnswer['rule'], than: AccessAnswer['rule']): boolean {
  if (rule?.source === undefined || than === undefined) return false
  const difference = than.path.length - rule.path.length || (than.conditions ?? 0) - (rule.conditions ?? 0)
  return difference === 0 ? rule.how !== than.how : difference > 0
}

function printWithPods({ text, backends = [] }: AccessAnswer): string {
  const ends = new Set(backends.flatMap((one) => one.ends).map(({ workload, port }) => `port ${port} of ${workload}`))
  return `${text}, on ${[...ends].join(' or ') || 'no Pod'}`
}

/** Reports whether `second` reaches a workload, a port or a backend path that `first` does not. */
function reachesMore(
  first: AccessAnswer,
  second: AccessAnswer,
  { oldWorkloads }: Pick<ClassifyContext, 'oldWorkloads'>,
): boolean {
  const present = ({ backends = [] }: AccessAnswer): readonly ReachedBackend[] =>
    backends.filter(({ isAbsent }) => !isAbsent)
  return present(second).some((backend) => isOtherBackend(backend, present(first), oldWorkloads))
}

/**
 * Reports whether `backend` is new compared with `backends`: it is a different Service port, receives a different path,
 * or leads to a further workload or port.
 */
function isOtherBackend(
  backend: ReachedBackend,
  backends: readonly ReachedBackend[],
  oldWorkloads: ClassifyContext['oldWorkloads'],
): boolean {
  const oldEnds = backends.flatMap(({ ends }) => ends)
  const newEnds = backend.ends.filter(
    ({ workload, port }) => !oldEnds.some((one) => one.workload === workload && one.port === port),
  )
  // A renamed Service is the same backend if it leads to the same Pods.
  const sameBackends = backends.filter(
    (one) => isSamePort(one, backend) || (backend.ends.length > 0 && newEnds.length === 0),
  )
  const isOtherPath = ({ path }: ReachedBackend): boolean => path !== undefined && (backend.path ?? path) !== path
  // This is also true if `sameBackends` is empty.
  if (sameBackends.every(isOtherPath)) return true
  // A workload that was renamed or moved to a new port exposes nothing new. So a further workload counts only if the
  // old side had it, and a further port of the same workload only if the workload already had that port.
  return newEnds.some(({ workload, port }) => {
    const ports = oldWorkloads?.().get(workload)
    const wasBehind = oldEnds.some((one) => one.workload === workload)
    return ports !== undefined && (!wasBehind || ports.has(port))
  })
}

function isSamePort(a: ReachedBackend, b: ReachedBackend): boolean {
  return a.port === undefined || b.port === undefined ? a.service === b.service : printBackend(a) === printBackend(b)
}

/**
 * Returns one finding that lists the changed headers and settings and the new or stricter guards, or none if there are
 * none.
 */
function changedDetails(old: AccessAnswer, now: AccessAnswer): readonly DiffFinding[] {
  const gainedGuards = weakenedGuards(now, old)
  const [oldDetails, newDetails] = [old.details ?? {}, now.details ?? {}]
  const names = Object.keys({ ...oldDetails, ...newDetails }).filter((name) => {
    const [before = '', after = ''] = [oldDetails[name], newDetails[name]]
    // Secrets differ only if both sides name some and have none in common: a listener may list the certificates of
    // several hosts, and an Ingress may rely on another's certificate.
    if (name === 'TLS Secret')
      return before !== '' && after !== '' && !after.split(',').some((one) => before.split(',').includes(one))
    // The settings of external authentication are compared only if both sides use it.
    const bothUseExternalAuth = [old, now].every(({ guards = [] }) =>
      guards.some((one) => one.name === 'external authentication'),
    )
    return before !== after && (bothUseExternalAuth || !name.startsWith('external-auth.'))
  })
  if (names.length + gainedGuards.length === 0) return []
  const print = (details: typeof oldDetails, side: 'before' | 'after'): string =>
    [
      ...names.map((name) => `${name}: ${details[name] || 'not set'}`),
      ...gainedGuards.map((one) => `${one.protection}: ${one[side]}`),
    ].join('; ')
  // `gainedGuards` was computed with the sides swapped, so its `before` and `after` are swapped too.
  return [
    {
      section: 'changes',
      isDetail: true,
      about: [names, gainedGuards.map(({ protection }) => protection)],
      before: print(oldDetails, 'after'),
      after: print(newDetails, 'before'),
    },
  ]
}
