// The fallback for iptables matches that have no definition of their own. The parser keeps their arguments, so that
// they can be printed unchanged and shown in the traces of the packet simulator.

import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition } from './define.ts'
import { evaluateForeignMatch } from './foreign.ts'

/**
 * The arguments of an unsupported match, without `-m NAME`. `module` is empty for an option that needs no module, such
 * as `-f`.
 */
export interface OpaqueMatch {
  readonly kind: 'opaque'
  readonly module: string
  readonly words: readonly string[]
}

/** The definition for every match that no other definition can parse. */
export const opaqueDefinition: MatchDefinition<OpaqueMatch> = defineMatch<OpaqueMatch>({
  kind: 'opaque',
  syntax: 'module',
  modules: [],
  valueCountByOption: {},
  print: (match) => match.words.map(quoteArgument).join(' '),
  // The rule parser (text/parse-rule.ts) builds an `OpaqueMatch` itself, so there is nothing to parse here.
  parse: () => undefined,
  // The simulator models some common matches that other programs install. For the rest, the result is `unknown`.
  evaluate: (match, packet) => evaluateForeignMatch(match.module, match.words, packet),
  describe: (match) => `unknown match ${match.module === '' ? '' : `${match.module} `}${match.words.join(' ')}`.trim(),
})
