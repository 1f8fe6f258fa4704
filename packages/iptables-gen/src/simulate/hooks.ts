// The order in which a packet traverses the iptables tables at each netfilter hook, for the simulator in run.ts.
// Source: netfilter hook priorities (linux/netfilter_ipv4.h).

import type { TableName } from '../ruleset/ruleset.ts'

/** One table at one hook. The packet enters the built-in chain that is named after the hook. */
export interface HookStage {
  readonly hook: 'PREROUTING' | 'INPUT' | 'FORWARD' | 'OUTPUT' | 'POSTROUTING'
  readonly table: TableName
}

function stages(hook: HookStage['hook'], ...tables: readonly TableName[]): readonly HookStage[] {
  return tables.map((table) => ({ hook, table }))
}

/** For an incoming packet, before the routing decision. */
export const prerouting: readonly HookStage[] = stages('PREROUTING', 'raw', 'mangle', 'nat')
/**
 * For a packet that the host sent to itself, as it comes back in. It skips the nat table, which it traversed on the way
 * out.
 */
export const loopback: readonly HookStage[] = [
  ...stages('PREROUTING', 'raw', 'mangle'),
  ...stages('INPUT', 'mangle', 'filter', 'security'),
]
/** For a packet delivered to a local process. Here the nat table, which does SNAT, follows the filter table. */
export const input: readonly HookStage[] = stages('INPUT', 'mangle', 'filter', 'security', 'nat')
/** For a packet routed through the host. */
export const forward: readonly HookStage[] = stages('FORWARD', 'mangle', 'filter', 'security')
/** For a packet sent by a local process. */
export const output: readonly HookStage[] = stages('OUTPUT', 'raw', 'mangle', 'nat', 'filter', 'security')
/** For a packet that is leaving the host. */
export const postrouting: readonly HookStage[] = stages('POSTROUTING', 'mangle', 'nat')
