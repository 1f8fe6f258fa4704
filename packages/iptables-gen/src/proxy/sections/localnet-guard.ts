// Generates the KUBE-FIREWALL rule that blocks other hosts from reaching 127.0.0.0/8. It is needed because localhost
// NodePorts set `route_localnet`, which makes the kernel route that range.
// Source: kube-proxy 1.36, KUBE-FIREWALL; CVE-2020-8558.

import { type Cidr, parseCidr } from '@kubewire/kube-model'
import { rule } from '../../ruleset/rule.ts'
import { chainNames } from '../chain-names.ts'
import { commentMatch, rulesInChain, type StaticSection } from './section.ts'

/** The IPv4 loopback range. */
export const ipv4LoopbackCidr: Cidr = parseCidr('127.0.0.0/8') as Cidr

/**
 * Returns the rule if `localhostNodePorts` is on, and otherwise no rules. The rule drops new connections to loopback
 * addresses from non-loopback sources, except those that DNAT sent there.
 */
export const localnetGuardSection: StaticSection = ({ options }) =>
  options.localhostNodePorts
    ? rulesInChain(
        'filter',
        chainNames.firewall,
        rule(
          [
            { kind: 'source', negated: true, cidr: ipv4LoopbackCidr },
            { kind: 'destination', cidr: ipv4LoopbackCidr },
            commentMatch('block incoming localnet connections'),
            { kind: 'conntrack-state', negated: true, states: ['RELATED', 'ESTABLISHED', 'DNAT'] },
          ],
          { kind: 'drop' },
        ),
      )
    : []
