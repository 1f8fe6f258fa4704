// The fallback for iptables targets that have no definition of their own. The parser keeps their arguments, so that
// they can be printed unchanged and shown in traces. Common ones that other programs use, such as SNAT and TPROXY, are
// still simulated, by the functions in `foreignTargetSimulations`. The effect of any other is unknown.

import { quoteArgument } from '../words.ts'
import { defineTarget, type TargetDefinition } from './define.ts'
import { foreignTargetSimulations } from './foreign.ts'

/** A target kept as text. `-j SNAT --to-source 10.0.0.1` has the `name` SNAT, and the rest are its `words`. */
export interface OpaqueTarget {
  readonly kind: 'opaque'
  readonly name: string
  readonly words: readonly string[]
}

/**
 * Prints and simulates an `OpaqueTarget`. It has no names or options, and its `parse` accepts nothing, because the
 * rule parser builds an `OpaqueTarget` itself when no other definition applies.
 */
export const opaqueTarget: TargetDefinition<OpaqueTarget> = defineTarget<OpaqueTarget>({
  kind: 'opaque',
  names: [],
  valueCountByOption: {},
  print: (target) => [target.name, ...target.words].map(quoteArgument).join(' '),
  parse: () => undefined,
  simulate: (target, packet) =>
    foreignTargetSimulations.get(target.name)?.(target.words, packet) ?? { kind: 'unknown' },
  describe: (target) =>
    `meets the ${foreignTargetSimulations.has(target.name) ? '' : 'unknown '}target ${[target.name, ...target.words].join(' ')}`,
})
