// Lists kube-proxy's iptables chains that have fixed names, and the jumps to them from built-in chains. A cleanup, such
// as `--cleanup`, normally finds the rules to delete with iptables-save. If iptables-save cannot print a table, for
// example because it contains native nft rules, the cleanup deletes the jumps and chains listed here instead.
//
// A cleanup's `scope` is `all`, or `obsolete` to remove only what kube-proxy's IPVS and userspace modes left behind.

import type { IpFamily } from '@kubewire/kube-model'
import { chainNames } from '../proxy/chain-names.ts'
import { jumpHooks } from '../proxy/sections/jump-hooks.ts'
import { printRestoreRule } from '../text/print-rule.ts'
import { splitWords } from '../words.ts'
import { type CleanupScope, isRemovedByCleanup, obsoleteChains } from './cleanup.ts'

/** A jump from the built-in chain `fromChain`. `args` are the rule's arguments for `iptables -D`. */
export interface CleanupJump {
  readonly fromChain: string
  readonly args: readonly string[]
}

// The filter table jumps that only IPVS mode installs.
const ipvsJumps = [
  { from: 'INPUT', to: 'KUBE-NODE-PORT', comment: 'kubernetes health check rules' },
  { from: 'INPUT', to: chainNames.proxyFirewall, comment: 'kube-proxy firewall rules' },
  { from: 'FORWARD', to: chainNames.proxyFirewall, comment: 'kube-proxy firewall rules' },
  { from: 'INPUT', to: 'KUBE-IPVS-FILTER', comment: 'kubernetes ipvs access filter' },
  { from: 'OUTPUT', to: 'KUBE-IPVS-OUT-FILTER', comment: 'kubernetes ipvs access filter' },
]

/**
 * Returns the jumps that a cleanup deletes from a table. Only jumps to chains that it removes are included, which
 * excludes the filter table's KUBE-FIREWALL, a chain of the kubelet.
 */
export function listCleanupJumps(table: string, family: IpFamily, scope: CleanupScope): readonly CleanupJump[] {
  // `jumpHooks` are the jumps from built-in chains that iptables mode installs.
  const iptablesModeJumps = jumpHooks
    .filter((hook) => hook.table === table)
    .map(({ from: fromChain, to, rule }) => ({ fromChain, to, args: splitWords(printRestoreRule(rule, family)) }))
  const ipvsModeJumps = (table === 'filter' ? ipvsJumps : []).map(({ from, to, comment }) => ({
    fromChain: from,
    to,
    args: ['-m', 'comment', '--comment', comment, '-j', to],
  }))
  return [...iptablesModeJumps, ...ipvsModeJumps].filter(({ to }) => isRemovedByCleanup(table, to, scope))
}

/**
 * Returns the chains with fixed names that a cleanup deletes from a table, except KUBE-MARK-MASQ, which CNI plugins
 * share.
 */
export function listCleanupChains(table: string, scope: CleanupScope): readonly string[] {
  const names = new Set([...Object.values(chainNames), ...(obsoleteChains.get(table) ?? [])])
  return [...names].filter((name) => name !== chainNames.markMasq && isRemovedByCleanup(table, name, scope))
}
