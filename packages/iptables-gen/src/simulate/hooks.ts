// The order in which a packet traverses the iptables tables at each netfilter hook, for the simulator in run.ts.
// Source: netfilter hook priorities (linux/netfilter_ipv4.h).

import type { TableName } from '../ruleset/ruleset.ts'

/** One table at one hook. The packet enters the built-in chain that is named after the hook. */
export interface HookStage {
  readonly hook: 'PREROUTING' | 'INPUT' | 'FORWARD' | 'OUTPUT' | 'POSTROUTING'
  readonly table: TableName
}

function stagesAtHook(hook: HookStage['hook'], ...tables: readonly TableName[]): readonly HookStage[] {
  return tables.map((table) => ({ hook, table }))
}

/** For an incoming packet, before the routing decision. */
export const preroutingStages: readonly HookStage[] = stagesAtHook('PREROUTING', 'raw', 'mangle', 'nat')
/**
 * For a packet that the host sent to itself, as it comes back in. It skips the nat table, which it traversed on the way
 * out.
 */
export const loopbackStages: readonly HookStage[] = [
  ...stagesAtHook('PREROUTING', 'raw', 'mangle'),
  ...stagesAtHook('INPUT', 'mangle', 'filter', 'security'),
]
/** For a packet delivered to a local process. Here the nat table, which does SNAT, follows the filter table. */
export const inputStages: readonly HookStage[] = stagesAtHook('INPUT', 'mangle', 'filter', 'security', 'nat')
/** For a packet routed through the host. */
export const forwardStages: readonly HookStage[] = stagesAtHook('FORWARD', 'mangle', 'filter', 'security')
/** For a packet sent by a local process. */
export const outputStages: readonly HookStage[] = stagesAtHook('OUTPUT', 'raw', 'mangle', 'nat', 'filter', 'security')
/** For a packet that is leaving the host. */
export const postroutingStages: readonly HookStage[] = stagesAtHook('POSTROUTING', 'mangle', 'nat')
