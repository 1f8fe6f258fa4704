// Prints, parses and simulates the iptables matches on connection state: `-m conntrack --ctstate` and its predecessor
// `-m state`.

import { isInState } from '../packet.ts'
import { defineMatch, type MatchDefinition, not } from './define.ts'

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

const plainStates = ['NEW', 'ESTABLISHED', 'RELATED', 'INVALID', 'UNTRACKED']

export const conntrackState: MatchDefinition<ConntrackStateMatch> = defineStates('conntrack-state', 'conntrack', [
  '--ctstate',
  ...plainStates,
  'SNAT',
  'DNAT',
])

export const state: MatchDefinition<StateMatch> = defineStates('state', 'state', ['--state', ...plainStates])

/**
 * Builds the definition of one module. The tuple is the module's option name, followed by the states that it accepts.
 */
function defineStates<K extends string>(
  kind: K,
  module: string,
  [name, ...known]: readonly [string, ...string[]],
): MatchDefinition<Omit<ConntrackStateMatch, 'kind'> & { readonly kind: K }> {
  return defineMatch({
    kind,
    place: 'module',
    modules: [module],
    options: { [name]: 1 },
    print: (match) => `${not(match.negated)}${name} ${match.states.join(',')}`,
    parse: ([option, ...rest]) => {
      const states = option?.values[0]?.split(',') ?? []
      if (option === undefined || rest.length > 0 || !states.every((one) => known.includes(one))) return undefined
      return option.negated ? { kind, negated: true, states } : { kind, states }
    },
    holds: (match, packet) => {
      const holds = match.states.some((one) => isInState(packet, one))
      return holds !== (match.negated === true)
    },
    describe: (match) => `connection is ${match.negated ? 'not ' : ''}${match.states.join(' or ')}`,
  })
}
