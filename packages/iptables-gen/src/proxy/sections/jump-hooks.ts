// The jumps from the built-in chains to kube-proxy's chains, used to build the ruleset and to clean it up. They are
// listed in insertion order. Each is inserted at the head of its chain, so the last one ends up first. Source:
// kube-proxy 1.36 pkg/proxy/iptables/proxier.go, iptablesJumpChains.

import type { Match } from '../../match/registry.ts'
import { type Rule, rule } from '../../ruleset/rule.ts'
import type { TableName } from '../../ruleset/ruleset.ts'
import { chainNames } from '../chain-names.ts'
import { commentMatch } from './section.ts'

/** A rule in the built-in chain `from` that jumps to kube-proxy's chain `to`. */
export interface JumpHook {
  readonly table: TableName
  readonly from: string
  readonly to: string
  readonly rule: Rule
}

const newConnectionMatch: Match = { kind: 'conntrack-state', states: ['NEW'] }

function hook(table: TableName, from: string, to: string, ...matches: readonly Match[]): JumpHook {
  return { table, from, to, rule: rule(matches, { kind: 'jump', chain: to }) }
}

const externalPortalsComment = commentMatch('kubernetes externally-visible service portals')
const portalsComment = commentMatch('kubernetes service portals')
const firewallComment = commentMatch('kubernetes load balancer firewall')

/** All of kube-proxy's jumps from built-in chains. They are the same in both IP families. */
export const jumpHooks: readonly JumpHook[] = [
  hook('filter', 'INPUT', chainNames.externalServices, newConnectionMatch, externalPortalsComment),
  hook('filter', 'FORWARD', chainNames.externalServices, newConnectionMatch, externalPortalsComment),
  hook('filter', 'INPUT', chainNames.nodePorts, commentMatch('kubernetes health check service ports')),
  hook('filter', 'FORWARD', chainNames.services, newConnectionMatch, portalsComment),
  hook('filter', 'OUTPUT', chainNames.services, newConnectionMatch, portalsComment),
  hook('filter', 'FORWARD', chainNames.forward, commentMatch('kubernetes forwarding rules')),
  hook('filter', 'INPUT', chainNames.proxyFirewall, newConnectionMatch, firewallComment),
  hook('filter', 'OUTPUT', chainNames.proxyFirewall, newConnectionMatch, firewallComment),
  hook('filter', 'FORWARD', chainNames.proxyFirewall, newConnectionMatch, firewallComment),
  hook('nat', 'OUTPUT', chainNames.services, portalsComment),
  hook('nat', 'PREROUTING', chainNames.services, portalsComment),
  hook('nat', 'POSTROUTING', chainNames.postrouting, commentMatch('kubernetes postrouting rules')),
  // KUBE-FIREWALL is shared with the kubelet. kube-proxy always jumps to it, but writes rules into it only if the
  // option `localhostNodePorts` is on.
  hook('filter', 'INPUT', chainNames.firewall),
  hook('filter', 'OUTPUT', chainNames.firewall),
]
