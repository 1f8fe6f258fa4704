// Prints, parses and simulates the iptables match `-m set`, which tests membership in an ipset. iptables rules do not
// include the sets' members, so the caller of the packet simulator may provide them in `packet.machine.ipSets`. If the
// result is `unknown`, the simulator follows both the path on which the rule matches and the one on which it does not.

import { contains } from '@kubewire/kube-model'
import type { IpSetMember, PacketState } from '../packet.ts'
import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition, type MatchEvaluation, negationPrefix } from './define.ts'

/** `-m set [!] --match-set NAME DIRECTIONS`. */
export interface SetMatch {
  readonly kind: 'set'
  readonly negated?: boolean
  readonly name: string
  /** `src` or `dst` for each dimension of the set, comma-separated. For a set of `ip,port`, `dst,dst` is typical. */
  readonly directions: string
}

export const setDefinition: MatchDefinition<SetMatch> = defineMatch<SetMatch>({
  kind: 'set',
  syntax: 'module',
  modules: ['set'],
  // The option takes two values: the name and the directions.
  valueCountByOption: { '--match-set': 2 },
  print: (match) =>
    `${negationPrefix(match.negated)}--match-set ${quoteArgument(match.name)} ${quoteArgument(match.directions)}`,
  parse: ([option, ...rest]) => {
    const [name, directions] = option?.values ?? []
    if (option === undefined || name === undefined || directions === undefined || rest.length > 0) return undefined
    return option.negated ? { kind: 'set', negated: true, name, directions } : { kind: 'set', name, directions }
  },
  evaluate: evaluateSet,
  describe: (match) => `${match.negated ? 'not ' : ''}in set ${match.name}`,
})

/**
 * Tests the packet against the set's members. A member has one part for each dimension, such as an address and a port,
 * and matches if all its parts do. The result is `unknown` if the members were not provided, or if it depends on a part
 * that cannot be evaluated (`undefined`).
 */
function evaluateSet(match: SetMatch, packet: PacketState): MatchEvaluation {
  const directions = match.directions.split(',')
  const members = packet.machine.ipSets?.get(match.name)
  if (members === undefined) return 'unknown'
  const resultsByMember = members.map((member) => member.map((part, i) => matchesPart(part, directions[i], packet)))
  const isInSet = resultsByMember.some((results) => results.every(Boolean))
  if (isInSet) return !match.negated
  const isOutsideSet = resultsByMember.every((results) => results.includes(false))
  return isOutsideSet ? match.negated === true : 'unknown'
}

/** Compares one CIDR or port of a member with the packet. Returns `undefined` if the packet's value is unknown. */
function matchesPart(
  part: IpSetMember[number],
  direction: string | undefined,
  packet: PacketState,
): boolean | undefined {
  // The rule lists fewer directions than the set has dimensions.
  if (direction === undefined) return false
  if ('port' in part) {
    const port = direction === 'src' ? packet.sourcePort : packet.destinationPort
    if (port === undefined) return undefined
    const matchesProtocol = part.protocol === undefined || part.protocol === packet.protocol
    return port === part.port && matchesProtocol
  }
  if (direction === 'dst' && packet.isDestinationUnknown) return undefined
  return contains(part, direction === 'src' ? packet.source : packet.destination)
}
