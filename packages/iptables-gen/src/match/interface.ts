// Prints, parses and simulates the iptables matches `-i` and `-o`, which test the input and output interface. A
// trailing `+` in the name is a wildcard.

import { defineMatch, type MatchDefinition, type MatchEvaluation, negationPrefix, type RuleOption } from './define.ts'

/** `[!] -i NAME`. */
export interface InInterfaceMatch {
  readonly kind: 'in-interface'
  readonly negated?: boolean
  readonly name: string
}

/** `[!] -o NAME`. */
export interface OutInterfaceMatch {
  readonly kind: 'out-interface'
  readonly negated?: boolean
  readonly name: string
}

/**
 * The `-i` match. Its syntax is `header` because it needs no `-m` module. At hooks that
 * have no input interface, the kernel compares it with an empty name (netfilter's `ip_packet_match`).
 */
export const inInterfaceDefinition: MatchDefinition<InInterfaceMatch> = defineMatch<InInterfaceMatch>({
  kind: 'in-interface',
  syntax: 'header',
  modules: [],
  valueCountByOption: { '-i': 1 },
  print: (match) => `${negationPrefix(match.negated)}-i ${match.name}`,
  parse: ([option]) => parseInterfaceOption('in-interface', option),
  evaluate: (match, packet) => {
    const hasInput = packet.hook === 'PREROUTING' || packet.hook === 'INPUT' || packet.hook === 'FORWARD'
    return evaluateInterface(match, hasInput ? packet.inInterface : '')
  },
  describe: (match) => `${match.negated ? 'not ' : ''}from interface ${match.name}`,
})

/** The `-o` match. At hooks that have no output interface, the kernel compares it with an empty name. */
export const outInterfaceDefinition: MatchDefinition<OutInterfaceMatch> = defineMatch<OutInterfaceMatch>({
  kind: 'out-interface',
  syntax: 'header',
  modules: [],
  valueCountByOption: { '-o': 1 },
  print: (match) => `${negationPrefix(match.negated)}-o ${match.name}`,
  parse: ([option]) => parseInterfaceOption('out-interface', option),
  evaluate: (match, packet) => {
    const hasOutput = packet.hook === 'OUTPUT' || packet.hook === 'POSTROUTING' || packet.hook === 'FORWARD'
    return evaluateInterface(match, hasOutput ? packet.outInterface : '')
  },
  describe: (match) => `${match.negated ? 'not ' : ''}to interface ${match.name}`,
})

/** Reports whether the interface `name` matches. Returns `unknown` if the simulated packet does not specify it. */
function evaluateInterface(match: InInterfaceMatch | OutInterfaceMatch, name: string | undefined): MatchEvaluation {
  if (name === undefined) return 'unknown'
  const isPrefix = match.name.endsWith('+')
  const matches = isPrefix ? name.startsWith(match.name.slice(0, -1)) : name === match.name
  return match.negated ? !matches : matches
}

function parseInterfaceOption<K extends 'in-interface' | 'out-interface'>(
  kind: K,
  option: RuleOption | undefined,
): { readonly kind: K; readonly negated?: boolean; readonly name: string } | undefined {
  const name = option?.values[0] ?? ''
  if (name === '') return undefined
  return option?.negated ? { kind, negated: true, name } : { kind, name }
}
