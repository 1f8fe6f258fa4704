// Keeps the assumptions consistent while a packet is simulated through iptables rules. When the simulator cannot
// evaluate a match, such as `-i eth0` for an unknown interface, it splits into two paths: one assumes that the match
// succeeds, and the other that it fails. Each path records that, so that it never assumes the opposite at a later rule.

import type { Match } from '../match/registry.ts'
import type { PacketState } from '../packet.ts'

/** The assumption that a match, taken without its `!`, is true or false for the packet. */
export interface MatchAssumption {
  /**
   * Identifies what is being tested. Assumptions with different subjects are independent of each other.
   * - For `-i`, it is `in-interface`.
   * - For `-o`, it is `out-interface false` before DNAT, and `out-interface true` after it.
   * - For any other match, it is the match as JSON, such as `{"kind":"opaque","module":"owner",…}`.
   */
  readonly subject: string
  /** For interface matches, the interface name, which may end in the wildcard `+`. Empty for other matches. */
  readonly interfaceName: string
  readonly isTrue: boolean
}

/** Everything that one path has assumed so far. */
export interface PathAssumptions {
  /** The assumptions that are all true on this path. */
  readonly trueAssumptions: readonly MatchAssumption[]
  /** One entry for each rule that was assumed not to match. At least one assumption in each entry is false. */
  readonly missedRules: readonly (readonly MatchAssumption[])[]
}

/** The initial state of every path. */
export const noAssumptions: PathAssumptions = { trueAssumptions: [], missedRules: [] }

/**
 * Returns the assumption that a match succeeds.
 *
 * An assumption normally carries over to later rules. For two kinds of match, it applies only to the rule `ruleId`:
 * - A module that the simulator does not support (`opaque`), because it may keep separate state for each rule. The
 *   exception is `-m owner`, which gives the same result in every rule.
 * - `-m physdev`, which tests bridge ports. The simulator does not model bridges.
 */
export function assumptionOf(match: Match, packet: PacketState, ruleId: string): MatchAssumption {
  const isNegated = 'negated' in match && match.negated === true
  const isTrue = !isNegated
  if (match.kind === 'in-interface') return { subject: match.kind, interfaceName: match.name, isTrue }
  // DNAT changes the route, and can change the result of a set or address type match. Including `isDnat` in the subject
  // keeps assumptions from before and after DNAT apart.
  const { isDnat } = packet
  if (match.kind === 'out-interface') return { subject: `${match.kind} ${isDnat}`, interfaceName: match.name, isTrue }
  // Any other match is identified by all its fields except the `!`, so only an identical match has the same subject.
  const isStateful = match.kind === 'opaque' && match.module !== 'owner'
  const scope = isStateful || match.kind === 'physdev' ? ruleId : ''
  return { subject: JSON.stringify({ ...match, negated: undefined, isDnat, scope }), interfaceName: '', isTrue }
}

/** Adds the assumption that all of `added` are true. Returns `undefined` if that contradicts the path. */
export function assumeAll(
  { trueAssumptions, missedRules }: PathAssumptions,
  added: readonly MatchAssumption[],
): PathAssumptions | undefined {
  if (added.some((assumption) => isImplied(trueAssumptions, opposite(assumption)))) return undefined
  const all = [...trueAssumptions, ...added]
  const makesMissedRuleMatch = missedRules.some((miss) => miss.every((assumption) => isImplied(all, assumption)))
  return makesMissedRuleMatch ? undefined : { trueAssumptions: all, missedRules }
}

/** Adds the assumption that at least one of `added` is false. Returns `undefined` if that contradicts the path. */
export function assumeNotAll(assumed: PathAssumptions, added: readonly MatchAssumption[]): PathAssumptions | undefined {
  // Drop those that are already known to be true. If only one remains, it must be the false one.
  const undecided = added.filter((assumption) => !isImplied(assumed.trueAssumptions, assumption))
  if (undecided.length === 0) return undefined
  return undecided.length === 1
    ? assumeAll(assumed, undecided.map(opposite))
    : { ...assumed, missedRules: [...assumed.missedRules, undecided] }
}

function opposite(assumption: MatchAssumption): MatchAssumption {
  return { ...assumption, isTrue: !assumption.isTrue }
}

/** Reports whether one of `trueAssumptions` implies `assumption`. */
function isImplied(trueAssumptions: readonly MatchAssumption[], assumption: MatchAssumption): boolean {
  return trueAssumptions.some((known) => {
    if (known.subject !== assumption.subject) return false
    // `-i eth0` implies `-i eth+`.
    if (assumption.isTrue) return known.isTrue && coversInterface(assumption.interfaceName, known.interfaceName)
    // `! -i eth+` implies `! -i eth0`.
    if (!known.isTrue) return coversInterface(known.interfaceName, assumption.interfaceName)
    // `-i eth0` implies `! -i cni+`, because no interface matches both.
    return (
      !coversInterface(known.interfaceName, assumption.interfaceName) &&
      !coversInterface(assumption.interfaceName, known.interfaceName)
    )
  })
}

/**
 * Reports whether `pattern` matches every interface that `name` does. For a match that is not about an interface, both
 * are empty, so the result is true.
 */
function coversInterface(pattern: string, name: string): boolean {
  return pattern.endsWith('+') ? name.startsWith(pattern.slice(0, -1)) : pattern === name
}
