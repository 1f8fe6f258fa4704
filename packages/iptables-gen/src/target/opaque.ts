// The fallback for iptables targets that have no definition of their own. The parser keeps their arguments, so that
// they can be printed unchanged and shown in traces. foreign.ts simulates the common ones.

import { quoteArgument } from '../words.ts'
import { defineTarget, type TargetDefinition } from './define.ts'
import { foreignTargets } from './foreign.ts'

/** An unsupported target, with its arguments. */
export interface OpaqueTarget {
  readonly kind: 'opaque'
  readonly name: string
  readonly words: readonly string[]
}

/** The definition for every target that no other definition can parse. */
export const opaqueTarget: TargetDefinition<OpaqueTarget> = defineTarget<OpaqueTarget>({
  kind: 'opaque',
  names: [],
  options: {},
  print: (target) => [target.name, ...target.words].map(quoteArgument).join(' '),
  parse: () => undefined,
  simulate: (target, packet) => foreignTargets.get(target.name)?.(target.words, packet) ?? { kind: 'unknown' },
  describe: (target) =>
    `meets the ${foreignTargets.has(target.name) ? '' : 'unknown '}target ${[target.name, ...target.words].join(' ')}`,
})
