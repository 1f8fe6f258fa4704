// Keeps the assumptions of a simulated path consistent. When the simulator cannot evaluate a match, such as `-i eth0`
// for an unknown interface, it follows both branches. Each branch records its assumption (a `MatchAssumption`), so that it never
// assumes the opposite at a later rule. Used by walk-chain.ts.

import type { Match } from '../match/registry.ts'
import type { PacketState } from '../packet.ts'

/** The assumption that a match, taken without its `!`, is true or false for the packet. */
export interface MatchAssumption {
  /** Identifies what is being tested. Assumptions with different subjects are independent of each other. */
  readonly subject: string
  /** For interface matches, the interface name, which may end in `+`. Empty for other matches. */
  readonly name: string
  readonly holds: boolean
}

/** Everything that one path has assumed so far. */
export interface Assumed {
  /** The assumptions that are all true on this path. */
  readonly claims: readonly MatchAssumption[]
  /** One entry for each rule that was assumed not to match. At least one assumption in each entry is false. */
  readonly misses: readonly (readonly MatchAssumption[])[]
}

/** The initial state of every path. */
export const nothingAssumed: Assumed = { claims: [], misses: [] }

/**
 * Returns the assumption that a match succeeds. Most unsupported modules keep per-rule state, so assumptions about
 * them, and about `-m physdev`, apply only to the rule that `ruleId` identifies. `-m owner` gives the same result in
 * every rule.
 */
export function assumptionOf(match: Match, packet: PacketState, ruleId: string): MatchAssumption {
  const holds = !('negated' in match && match.negated === true)
  if (match.kind === 'in-interface') return { subject: match.kind, name: match.name, holds }
  // DNAT changes the route, and can change the result of a set or address type match. Including `isDnat` in the subject
  // keeps assumptions from before and after DNAT apart.
  const { isDnat } = packet
  if (match.kind === 'out-interface') return { subject: `${match.kind} ${isDnat}`, name: match.name, holds }
  const at = match.kind === 'physdev' || (match.kind === 'opaque' && match.module !== 'owner') ? ruleId : ''
  return { subject: JSON.stringify({ ...match, negated: undefined, isDnat, at }), name: '', holds }
}

/** Adds the assumption that all of `added` are true. Returns `undefined` if that contradicts the path. */
export function assumeAll({ claims, misses }: Assumed, added: readonly MatchAssumption[]): Assumed | undefined {
  if (added.some((assumption) => isImplied(claims, opposite(assumption)))) return undefined
  const all = [...claims, ...added]
  return misses.some((miss) => miss.every((assumption) => isImplied(all, assumption)))
    ? undefined
    : { claims: all, misses }
}

/** Adds the assumption that at least one of `claims` is false. Returns `undefined` if that contradicts the path. */
export function assumeNotAll(assumed: Assumed, claims: readonly MatchAssumption[]): Assumed | undefined {
  // Drop those that are already known to be true. If only one remains, it must be the false one.
  const undecided = claims.filter((assumption) => !isImplied(assumed.claims, assumption))
  if (undecided.length === 0) return undefined
  return undecided.length === 1
    ? assumeAll(assumed, undecided.map(opposite))
    : { ...assumed, misses: [...assumed.misses, undecided] }
}

function opposite(assumption: MatchAssumption): MatchAssumption {
  return { ...assumption, holds: !assumption.holds }
}

/**
 * Reports whether one of `claims` implies `assumption`. For example, `-i eth0` implies `-i eth+` and rules out `-i cni0`.
 */
function isImplied(claims: readonly MatchAssumption[], assumption: MatchAssumption): boolean {
  return claims.some((known) => {
    if (known.subject !== assumption.subject) return false
    if (assumption.holds) return known.holds && covers(assumption.name, known.name)
    if (!known.holds) return covers(known.name, assumption.name)
    return !covers(known.name, assumption.name) && !covers(assumption.name, known.name)
  })
}

function covers(pattern: string, name: string): boolean {
  return pattern.endsWith('+') ? name.startsWith(pattern.slice(0, -1)) : pattern === name
}
