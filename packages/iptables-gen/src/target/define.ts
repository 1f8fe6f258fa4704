// The interface that each supported iptables target implements: how to print it, parse it, and apply it to a simulated
// packet. The implementations are in this directory, and registry.ts lists them.

import type { PrintStyle, RuleOption } from '../match/define.ts'
import type { PacketState } from '../packet.ts'

/** The effect of a target on a simulated packet. With `continue`, the next rule gets the possibly changed packet. */
export type TargetEffect =
  | { readonly kind: 'continue'; readonly packet: PacketState }
  /** `returnsToCaller` is false for a goto (`-g`), after which the packet does not return to the current chain. */
  | { readonly kind: 'jump'; readonly chain: string; readonly returnsToCaller: boolean }
  | { readonly kind: 'return' }
  /**
   * Ends the traversal of this table at this hook. `assumption` describes what the result depends on, such
   * as that a proxy listens on a TPROXY port.
   */
  | { readonly kind: 'accept'; readonly packet: PacketState; readonly assumption?: string }
  | { readonly kind: 'drop' }
  | { readonly kind: 'reject'; readonly rejectType: string }
  /** The target is not modelled, so the simulator traces two paths: the packet continues, or it is accepted. */
  | { readonly kind: 'unknown' }

/** The printer, parser and simulation of one kind of target. */
export interface TargetDefinition<T extends { readonly kind: string }> {
  readonly kind: T['kind']
  /** The names after `-j` that this definition parses. Empty for a jump to a chain. */
  readonly names: readonly string[]
  /** The number of values that each option takes, by option name. */
  readonly valueCountByOption: { readonly [name: string]: number }
  /**
   * Prints the text after `-j`: the target's name and its options, with values quoted where necessary. `style` selects
   * the IP family, and either iptables-restore or iptables-save syntax.
   */
  print(target: T, style: PrintStyle): string
  /** Builds the target from the options after `-j name`. Returns `undefined` if an option or value is not supported. */
  parse(options: readonly RuleOption[], name: string): T | undefined
  simulate(target: T, packet: PacketState): TargetEffect
  /** Describes what happens to the packet, such as "is dropped", for traces. */
  describe(target: T): string
}

/** Returns its argument. It exists only for type inference. */
export function defineTarget<T extends { readonly kind: string }>(
  definition: TargetDefinition<T>,
): TargetDefinition<T> {
  return definition
}
