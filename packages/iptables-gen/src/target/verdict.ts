// Prints, parses and simulates the iptables targets without options: ACCEPT, DROP and RETURN.

import { defineTarget, type TargetDefinition } from './define.ts'

/** `-j ACCEPT`, which ends the traversal of the current table. */
export interface AcceptTarget {
  readonly kind: 'accept'
}

/** `-j DROP`. */
export interface DropTarget {
  readonly kind: 'drop'
}

/** `-j RETURN`, which returns to the calling chain. In a built-in chain, the policy applies. */
export interface ReturnTarget {
  readonly kind: 'return'
}

export const acceptTarget: TargetDefinition<AcceptTarget> = defineTarget<AcceptTarget>({
  kind: 'accept',
  names: ['ACCEPT'],
  valueCountByOption: {},
  print: () => 'ACCEPT',
  parse: () => ({ kind: 'accept' }),
  simulate: (_, packet) => ({ kind: 'accept', packet }),
  describe: () => 'is accepted',
})

export const dropTarget: TargetDefinition<DropTarget> = defineTarget<DropTarget>({
  kind: 'drop',
  names: ['DROP'],
  valueCountByOption: {},
  print: () => 'DROP',
  parse: () => ({ kind: 'drop' }),
  simulate: () => ({ kind: 'drop' }),
  describe: () => 'is dropped',
})

export const returnTarget: TargetDefinition<ReturnTarget> = defineTarget<ReturnTarget>({
  kind: 'return',
  names: ['RETURN'],
  valueCountByOption: {},
  print: () => 'RETURN',
  parse: () => ({ kind: 'return' }),
  simulate: () => ({ kind: 'return' }),
  describe: () => 'returns',
})
