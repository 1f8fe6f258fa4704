// Generates the static rules for masquerading: KUBE-MARK-MASQ marks a packet, and KUBE-POSTROUTING masquerades marked
// packets. registry.ts lists them with the other rule generators.

import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import { commentOf, inChain, type StaticSection } from './section.ts'

export const masqueradeSection: StaticSection = ({ mark }) => [
  ...inChain(
    'nat',
    chainNames.postrouting,
    rule([{ kind: 'mark', negated: true, value: mark, mask: mark }], { kind: 'return' }),
    // Clear the mark first, so that a packet that passes through the chain again is not masqueraded twice. With a mask
    // of 0, the MARK target toggles the bit, which is known to be set here.
    rule([], { kind: 'mark', value: mark, mask: 0 }),
    rule([commentOf('kubernetes service traffic requiring SNAT')], { kind: 'masquerade', randomFully: true }),
  ),
  ...inChain('nat', chainNames.markMasq, rule([], { kind: 'mark', value: mark, mask: mark })),
]
