// Prints, parses and simulates the iptables matches on connection state: `-m conntrack --ctstate` and its predecessor
// `-m state`.

import { matchesConntrackState } from '../packet.ts'
import { defineMatch, type MatchDefinition, negationPrefix } from './define.ts'

/** `-m conntrack [!] --ctstate A,B`. The states are NEW, ESTABLISHED, RELATED, INVALID, UNTRACKED, SNAT and DNAT. */
export interface ConntrackStateMatch {
  readonly kind: 'conntrack-state'
  readonly negated?: boolean
  readonly states: readonly string[]
}

/** `-m state [!] --state A,B`. It has the states of `-m conntrack`, except SNAT and DNAT. */
export interface StateMatch extends Omit<ConntrackStateMatch, 'kind'> {
  readonly kind: 'state'
}

const commonStates = ['NEW', 'ESTABLISHED', 'RELATED', 'INVALID', 'UNTRACKED']

export const conntrackStateDefinition: MatchDefinition<ConntrackStateMatch> = defineStateMatch(
  'conntrack-state',
  'conntrack',
  '--ctstate',
  [...commonStates, 'SNAT', 'DNAT'],
)

export const stateDefinition: MatchDefinition<StateMatch> = defineStateMatch('state', 'state', '--state', commonStates)

/** Defines how to print, parse and evaluate a match that is true if the connection is in any of the listed states. */
function defineStateMatch<K extends string>(
  kind: K,
  module: string,
  optionName: string,
  validStates: readonly string[],
): MatchDefinition<Omit<ConntrackStateMatch, 'kind'> & { readonly kind: K }> {
  return defineMatch({
    kind,
    syntax: 'module',
    modules: [module],
    // The option takes one value, a comma-separated list of states.
    valueCountByOption: { [optionName]: 1 },
    print: (match) => `${negationPrefix(match.negated)}${optionName} ${match.states.join(',')}`,
    // Only a single option with known states is supported. Anything else gives `undefined`.
    parse: ([option, ...rest]) => {
      const states = option?.values[0]?.split(',') ?? []
      if (option === undefined || rest.length > 0) return undefined
      if (!states.every((stateName) => validStates.includes(stateName))) return undefined
      return option.negated ? { kind, negated: true, states } : { kind, states }
    },
    evaluate: (match, packet) => {
      const isInAnyState = match.states.some((stateName) => matchesConntrackState(packet, stateName))
      return match.negated ? !isInAnyState : isInAnyState
    },
    describe: (match) => `connection is ${match.negated ? 'not ' : ''}${match.states.join(' or ')}`,
  })
}
