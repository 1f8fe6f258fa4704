// Prints, parses and simulates the iptables match `-m set`, which tests membership in an ipset. A ruleset does not
// include the sets' contents, so the simulator follows both branches unless `Machine.ipSets` provides them.

import { contains } from '@kubewire/kube-model'
import type { PacketState } from '../packet.ts'
import { quoteWord } from '../words.ts'
import { defineMatch, type MatchDefinition, type MatchEvaluation, not } from './define.ts'

/** `-m set [!] --match-set NAME DIRECTIONS`. */
export interface SetMatch {
  readonly kind: 'set'
  readonly negated?: boolean
  readonly name: string
  readonly directions: string
}

export const set: MatchDefinition<SetMatch> = defineMatch<SetMatch>({
  kind: 'set',
  place: 'module',
  modules: ['set'],
  options: { '--match-set': 2 },
  print: (match) => `${not(match.negated)}--match-set ${quoteWord(match.name)} ${quoteWord(match.directions)}`,
  parse: ([option, ...rest]) => {
    const [name, directions] = option?.values ?? []
    if (option === undefined || name === undefined || directions === undefined || rest.length > 0) return undefined
    return option.negated ? { kind: 'set', negated: true, name, directions } : { kind: 'set', name, directions }
  },
  holds: setHolds,
  describe: (match) => `${match.negated ? 'not ' : ''}in set ${match.name}`,
})

/**
 * The packet matches a member if it matches every dimension of that member. `undefined` marks a dimension that cannot
 * be evaluated.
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
