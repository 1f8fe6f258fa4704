// Prints and parses the iptables match `-m physdev`, which tests bridge ports. The simulator does not model bridges, so
// the result is always `unknown`.

import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition, not } from './define.ts'

/** `-m physdev` with its options as written. */
export interface PhysdevMatch {
  readonly kind: 'physdev'
  readonly options: readonly { readonly name: string; readonly negated: boolean; readonly values: readonly string[] }[]
}

export const physdev: MatchDefinition<PhysdevMatch> = defineMatch<PhysdevMatch>({
  kind: 'physdev',
  syntax: 'module',
  modules: ['physdev'],
  options: {
    '--physdev-in': 1,
    '--physdev-out': 1,
    '--physdev-is-in': 0,
    '--physdev-is-out': 0,
    '--physdev-is-bridged': 0,
  },
  print: (match) =>
    match.options
      .map(({ name, negated, values }) => `${not(negated)}${[name, ...values].map(quoteArgument).join(' ')}`)
      .join(' '),
  parse: (options) => ({ kind: 'physdev', options }),
  evaluate: () => 'unknown',
  describe: (match) => `bridge port (${match.options.map((option) => option.name).join(' ')})`,
})
