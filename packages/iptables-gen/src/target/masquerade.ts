// Prints, parses and simulates the iptables target MASQUERADE.

import { defineTarget, type TargetDefinition } from './define.ts'

/** `-j MASQUERADE [--random-fully]`, which changes the source to an address of the outgoing interface. */
export interface MasqueradeTarget {
  readonly kind: 'masquerade'
  readonly randomFully?: boolean
}

export const masqueradeTarget: TargetDefinition<MasqueradeTarget> = defineTarget<MasqueradeTarget>({
  kind: 'masquerade',
  names: ['MASQUERADE'],
  valueCountByOption: { '--random-fully': 0 },
  print: (target) => (target.randomFully ? 'MASQUERADE --random-fully' : 'MASQUERADE'),
  parse: (options) => (options.length > 0 ? { kind: 'masquerade', randomFully: true } : { kind: 'masquerade' }),
  simulate: (_, packet) => ({ kind: 'accept', packet: { ...packet, isSnat: true } }),
  describe: () => 'is masqueraded',
})
