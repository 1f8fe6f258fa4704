// The interface that each supported iptables match implements: how to print it, parse it, and evaluate it against a
// simulated packet. The implementations are in this directory, and registry.ts lists them.

import type { IpFamily } from '@kubewire/kube-model'
import type { PacketState } from '../packet.ts'

/**
 * Selects how rules are printed. `restore` is the form that kube-proxy passes to iptables-restore, and `save` is the
 * form that iptables-save 1.8.9 prints. Both describe the same rule.
 */
export interface PrintStyle {
  readonly form: 'restore' | 'save'
  readonly family: IpFamily
}

/** One option of a rule: `! --dport 80` is `{ name: '--dport', negated: true, values: ['80'] }`. */
export interface RuleOption {
  readonly name: string
  readonly negated: boolean
  readonly values: readonly string[]
}

/**
 * Whether a packet matches. A number is the probability of a random match (`-m statistic`), between 0 and 1. `unknown`
 * means that the simulator cannot tell.
 */
export type MatchEvaluation = boolean | number | 'unknown'

/** The printer, parser and evaluator of one kind of match. */
export interface MatchDefinition<M extends { readonly kind: string }> {
  readonly kind: M['kind']
  /** `header` for options that need no module (`-s`, `-p`), and `module` for matches loaded with `-m`. */
  readonly syntax: 'header' | 'module'
  /** The module names after `-m` that this definition parses. Empty for header matches. */
  readonly modules: readonly string[]
  /** The number of values that each option takes, by option name. */
  readonly valueCountByOption: { readonly [name: string]: number }
  /** Prints the match's options, quoted where necessary and without `-m NAME`. */
  print(match: M, style: PrintStyle): string
  /** Builds the match from its options. Returns `undefined` if an option or value is not supported. */
  parse(options: readonly RuleOption[], module: string): M | undefined
  /** Evaluates the match against a simulated packet, including any negation. */
  evaluate(match: M, packet: PacketState): MatchEvaluation
  /** Describes the condition in English, for traces. */
  describe(match: M): string
}

/** Returns its argument. It exists only for type inference. */
export function defineMatch<M extends { readonly kind: string }>(definition: MatchDefinition<M>): MatchDefinition<M> {
  return definition
}

/** Returns the `! ` that precedes a negated option, or an empty string. */
export function negationPrefix(negated: boolean | undefined): '! ' | '' {
  return negated === true ? '! ' : ''
}
