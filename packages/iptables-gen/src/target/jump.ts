// Prints, parses and simulates an iptables jump or goto to another chain.

import { quoteArgument } from '../words.ts'
import { defineTarget, type TargetDefinition } from './define.ts'

/** `-j CHAIN`, or `-g CHAIN`, which does not return to the current chain. */
export interface JumpTarget {
  readonly kind: 'jump'
  readonly chain: string
  readonly isGoto?: boolean
}

/** Unlike a target such as `DNAT`, a jump has no fixed name after `-j`, so `names` is empty. */
export const jumpTarget: TargetDefinition<JumpTarget> = defineTarget<JumpTarget>({
  kind: 'jump',
  names: [],
  valueCountByOption: {},
  print: (target) => quoteArgument(target.chain),
  parse: (options, name) => (options.length === 0 ? { kind: 'jump', chain: name } : undefined),
  simulate: (target) => ({ kind: 'jump', chain: target.chain, returnsToCaller: target.isGoto !== true }),
  describe: (target) => `${target.isGoto ? 'goes' : 'jumps'} to ${target.chain}`,
})
