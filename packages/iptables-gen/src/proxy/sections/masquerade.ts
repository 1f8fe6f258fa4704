// Generates the static rules for masquerading: KUBE-MARK-MASQ marks a packet, and KUBE-POSTROUTING masquerades marked
// packets.

import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import { commentMatch, rulesInChain, type StaticSection } from './section.ts'

export const masqueradeSection: StaticSection = ({ masqueradeMark }) => [
  ...rulesInChain(
    'nat',
    chainNames.postrouting,
    rule([{ kind: 'mark', negated: true, value: masqueradeMark, mask: masqueradeMark }], { kind: 'return' }),
    // Clear the mark first, so that a packet that passes through the chain again is not masqueraded twice. With a mask
    // of 0, the MARK target toggles the bit, which is known to be set here.
    rule([], { kind: 'mark', value: masqueradeMark, mask: 0 }),
    rule([commentMatch('kubernetes service traffic requiring SNAT')], { kind: 'masquerade', randomFully: true }),
  ),
  ...rulesInChain('nat', chainNames.markMasq, rule([], { kind: 'mark', value: masqueradeMark, mask: masqueradeMark })),
]
