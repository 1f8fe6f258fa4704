// Lists kube-proxy's jumps and chains that have fixed names. The daemon's cleanup deletes them one by one from tables
// that iptables-save cannot print.

import type { IpFamily } from '@kubewire/kube-model'
import { chainNames } from '../proxy/chain-names.ts'
import { jumpHooks } from '../proxy/sections/jump-hooks.ts'
import { printRestoreRule } from '../text/print-rule.ts'
import { splitWords } from '../words.ts'
import { type CleanupScope, isRemovedChain, obsoleteChains } from './cleanup.ts'

/** A jump from the built-in chain `from`. `words` are the rule's arguments for `iptables -D`. */
export interface KnownJump {
  readonly from: string
  readonly words: readonly string[]
}

// The filter table jumps that only IPVS mode installs, as source chain, comment and target.
const ipvsJumps = [
  ['INPUT', 'kubernetes health check rules', 'KUBE-NODE-PORT'],
  ['INPUT', 'kube-proxy firewall rules', chainNames.proxyFirewall],
  ['FORWARD', 'kube-proxy firewall rules', chainNames.proxyFirewall],
  ['INPUT', 'kubernetes ipvs access filter', 'KUBE-IPVS-FILTER'],
  ['OUTPUT', 'kubernetes ipvs access filter', 'KUBE-IPVS-OUT-FILTER'],
] as const

/** Returns the jumps that a cleanup deletes from a table. Jumps to the kubelet's KUBE-FIREWALL are kept. */
export function knownJumps(table: string, family: IpFamily, scope: CleanupScope): readonly KnownJump[] {
  const ofIptables = jumpHooks
    .filter((hook) => hook.table === table)
    .map(({ from, to, rule }) => ({ from, to, words: splitWords(printRestoreRule(rule, family)) }))
  const ofIpvs = (table === 'filter' ? ipvsJumps : []).map(([from, comment, to]) => ({
    from,
    to,
    words: ['-m', 'comment', '--comment', comment, '-j', to],
  }))
  return [...ofIptables, ...ofIpvs].filter(({ to }) => isRemovedChain(table, to, scope))
}

/**
 * Returns the chains with fixed names that a cleanup deletes from a table, except KUBE-MARK-MASQ, which CNI plugins
 * share.
 */
export function knownChains(table: string, scope: CleanupScope): readonly string[] {
  const names = new Set([...Object.values(chainNames), ...(obsoleteChains.get(table) ?? [])])
  return [...names].filter((name) => name !== chainNames.markMasq && isRemovedChain(table, name, scope))
}
