// The data model of an iptables chain, shared by the generator, parser, printer and simulator.

import type { Rule } from './rule.ts'

/** The verdict of a built-in chain for a packet that reaches its end. */
export type Policy = 'ACCEPT' | 'DROP'

/** An iptables chain: a named, ordered list of rules. */
export interface Chain {
  readonly name: string
  readonly rules: readonly Rule[]
  /** Present only on built-in chains, such as INPUT. */
  readonly policy?: Policy
}
