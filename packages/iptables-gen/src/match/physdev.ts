// Prints and parses the iptables match `-m physdev`, which tests the bridge port on which a packet enters or leaves.
// The packet simulator, which traces packets through rules, does not model bridges, so `evaluate` returns `unknown`.

import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition, negationPrefix } from './define.ts'

/** `-m physdev` with its options as written. */
export interface PhysdevMatch {
  readonly kind: 'physdev'
  readonly options: readonly { readonly name: string; readonly negated: boolean; readonly values: readonly string[] }[]
}

export const physdevDefinition: MatchDefinition<PhysdevMatch> = defineMatch<PhysdevMatch>({
  kind: 'physdev',
  syntax: 'module',
  modules: ['physdev'],
  valueCountByOption: {
    '--physdev-in': 1,
    '--physdev-out': 1,
    '--physdev-is-in': 0,
    '--physdev-is-out': 0,
    '--physdev-is-bridged': 0,
  },
  print: (match) =>
    match.options
      .map(({ name, negated, values }) => `${negationPrefix(negated)}${[name, ...values].map(quoteArgument).join(' ')}`)
      .join(' '),
  parse: (options) => ({ kind: 'physdev', options }),
  evaluate: () => 'unknown',
  describe: (match) => `bridge port (${match.options.map((option) => option.name).join(' ')})`,
})
