// Prints, parses and simulates the iptables match `-m set`, which tests membership in an ipset. A ruleset does not
// include the sets' contents, so the simulator follows both branches unless `Machine.ipSets` provides them.

import { contains } from '@kubewire/kube-model'
import type { PacketState } from '../packet.ts'
import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition, type MatchEvaluation, not } from './define.ts'

/** `-m set [!] --match-set NAME DIRECTIONS`. */
export interface SetMatch {
  readonly kind: 'set'
  readonly negated?: boolean
  readonly name: string
  /** `src` or `dst` for each dimension of the set, comma-separated. For a set of `ip,port`, `dst,dst` is typical. */
  readonly directions: string
}

export const set: MatchDefinition<SetMatch> = defineMatch<SetMatch>({
  kind: 'set',
  place: 'module',
  modules: ['set'],
  options: { '--match-set': 2 },
  print: (match) => `${not(match.negated)}--match-set ${quoteArgument(match.name)} ${quoteArgument(match.directions)}`,
  parse: ([option, ...rest]) => {
    const [name, directions] = option?.values ?? []
    if (option === undefined || name === undefined || directions === undefined || rest.length > 0) return undefined
    return option.negated ? { kind: 'set', negated: true, name, directions } : { kind: 'set', name, directions }
  },
  holds: setHolds,
  describe: (match) => `${match.negated ? 'not ' : ''}in set ${match.name}`,
})

/**
 * Tests the packet against the set's members. A member has one part for each dimension, such as an address and a port,
 * and matches if all its parts do. The result is `unknown` if the members were not provided, or if it depends on a part
 * that cannot be evaluated (`undefined`).
 */
function setHolds(match: SetMatch, packet: PacketState): MatchEvaluation {
  const directions = match.directions.split(',')
  const members = packet.machine.ipSets?.get(match.name)?.map((member) =>
    member.map((part, i) => {
      if (directions[i] === undefined) return false
      const [ip, port] =
        directions[i] === 'src' ? [packet.source, packet.sourcePort] : [packet.destination, packet.destinationPort]
      if (!('port' in part))
        return directions[i] === 'dst' && packet.isDestinationUnknown ? undefined : contains(part, ip)
      return port === undefined
        ? undefined
        : port === part.port && (part.protocol ?? packet.protocol) === packet.protocol
    }),
  )
  if (members?.some((parts) => parts.every(Boolean))) return match.negated !== true
  return members?.every((parts) => parts.includes(false)) ? match.negated === true : 'unknown'
}
