// Compares the guards and details of two answers, for classify.ts. An "answer" is the result for one client with the
// old or the new manifests. Its `guards` are the protections that still apply to an admitted client, such as a rate
// limit. Its `details` are the headers and settings that do not affect access.

import { type AccessAnswer, type Guard, matchingGuard } from '../evaluate/answer.ts'
import { movedSettingNames, replacedSettingNames } from '../evaluate/moved-settings.ts'
import type { DiffFinding } from './diff-finding.ts'

export function involvesGatewayRoute(oldAnswer: AccessAnswer, newAnswer: AccessAnswer): boolean {
  return oldAnswer.rule?.isGatewayApiRoute === true || newAnswer.rule?.isGatewayApiRoute === true
}

/** Returns the guards of `oldAnswer` that `newAnswer` lacks or has in a more permissive form. */
export function weakenedGuards(
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
): readonly Omit<DiffFinding, 'section'>[] {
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

/**
 * Reports whether a guard is gone or more permissive. The removal of a guard that was never configured explicitly does
 * not count.
 */
function isWeakened(oldGuard: Guard, newGuard: Guard | undefined): boolean {
  if (newGuard === undefined) return !oldGuard.isImplicit
  return (newGuard.permissiveness ?? 0) > (oldGuard.toleratedPermissiveness ?? oldGuard.permissiveness ?? 0)
}

/**
 * Returns one finding that lists the changed headers and settings and the new or stricter guards. Returns an empty list
 * if there is nothing to list.
 */
export function changedDetailFindings(oldAnswer: AccessAnswer, newAnswer: AccessAnswer): readonly DiffFinding[] {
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

export function hasDetailChanged(name: string, oldAnswer: AccessAnswer, newAnswer: AccessAnswer): boolean {
  const [before = '', after = ''] = [oldAnswer.details?.[name], newAnswer.details?.[name]]
  // The TLS Secrets count as changed only if both sides name at least one and the two lists have none in common. The
  // reason is that a listener may list the certificates of several hosts, and an Ingress may rely on another's
  // certificate.
  if (name === 'TLS Secret')
    return before !== '' && after !== '' && !after.split(',').some((one) => before.split(',').includes(one))
  if (before === after) return false
  const isMove = Boolean(oldAnswer.rule?.isGatewayApiRoute) !== Boolean(newAnswer.rule?.isGatewayApiRoute)
  if (movedSettingNames.includes(name)) return isMove && before !== '' && after !== ''
  if (replacedSettingNames.includes(name)) return !isMove
  // The settings of external authentication are compared only if both sides use it.
  return !name.startsWith('external-auth.') || (usesExternalAuth(oldAnswer) && usesExternalAuth(newAnswer))
}

function usesExternalAuth({ guards = [] }: AccessAnswer): boolean {
  return guards.some(({ name }) => name === 'external authentication')
}
