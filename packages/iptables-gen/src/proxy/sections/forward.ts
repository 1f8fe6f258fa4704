// Generates the rules of the iptables chain KUBE-FORWARD, which let Service traffic through even if the policy of the
// FORWARD chain is DROP. They accept packets that are marked for masquerading, and established connections.

import type { Match } from '../../match/registry.ts'
import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import { commentMatch, rulesInChain, type StaticSection } from './section.ts'

/** The name of the nfacct counter for packets dropped as INVALID. */
export const invalidCounter = 'ct_state_invalid_dropped_pkts'

/**
 * Returns the rules of KUBE-FORWARD, which do not depend on any Service. `options.nfacct` is true if the kernel's
 * nfacct packet counters are available.
 */
export const forwardSection: StaticSection = ({ options, masqueradeMark }) => {
  const counter: Match | undefined = options.nfacct ? { kind: 'nfacct', name: invalidCounter } : undefined
  // An INVALID packet would be forwarded without NAT and reset the connection (kubernetes/kubernetes#74839).
  const dropInvalid = rule([{ kind: 'conntrack-state', states: ['INVALID'] }, counter], { kind: 'drop' })
  const masqueradeMarkMatch: Match = { kind: 'mark', value: masqueradeMark, mask: masqueradeMark }
  const acceptMarked = rule([commentMatch('kubernetes forwarding rules'), masqueradeMarkMatch], { kind: 'accept' })
  const acceptEstablished = rule(
    [
      commentMatch('kubernetes forwarding conntrack rule'),
      { kind: 'conntrack-state', states: ['RELATED', 'ESTABLISHED'] },
    ],
    { kind: 'accept' },
  )
  // `dropsInvalid` is false with `nf_conntrack_tcp_be_liberal`, because out-of-window TCP packets are then not INVALID.
  const dropRules = options.dropsInvalid ? [dropInvalid] : []
  return rulesInChain('filter', chainNames.forward, ...dropRules, acceptMarked, acceptEstablished)
}
