// Generates the static rules of KUBE-FORWARD, which accept marked packets and established connections, and with
// `dropsInvalid` drop INVALID packets. registry.ts lists them with the other rule generators.

import type { Match } from '../../match/registry.ts'
import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import { commentOf, inChain, type StaticSection } from './section.ts'

/** The name of the nfacct counter for packets dropped as INVALID. */
export const invalidCounter = 'ct_state_invalid_dropped_pkts'

// `mark` is the packet mark that flags Service traffic for masquerading.
export const forwardSection: StaticSection = ({ options, mark }) => {
  const counter: Match | undefined = options.nfacct ? { kind: 'nfacct', name: invalidCounter } : undefined
  // An INVALID packet would be forwarded without NAT and reset the connection (kubernetes/kubernetes#74839).
  const dropInvalid = rule([{ kind: 'conntrack-state', states: ['INVALID'] }, counter], { kind: 'drop' })
  const acceptMarked = rule([commentOf('kubernetes forwarding rules'), { kind: 'mark', value: mark, mask: mark }], {
    kind: 'accept',
  })
  const acceptEstablished = rule(
    [
      commentOf('kubernetes forwarding conntrack rule'),
      { kind: 'conntrack-state', states: ['RELATED', 'ESTABLISHED'] },
    ],
    { kind: 'accept' },
  )
  const dropRules = options.dropsInvalid ? [dropInvalid] : []
  return inChain('filter', chainNames.forward, ...dropRules, acceptMarked, acceptEstablished)
}
