// Detects whether the node uses iptables-legacy or iptables-nft. The kernel evaluates the rules
// of both, so the proxy must use the same variant as the node's other programs. The kubelet marks that variant with a
// chain in the mangle table (KEP-3178).

import type { IpFamily } from '@kubewire/kube-model'
import { createIptables, type IptablesVariant } from './iptables.ts'
import { isMissingLegacyTable, readTable } from './read-table.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

const hintChains = ['KUBE-IPTABLES-HINT', 'KUBE-KUBELET-CANARY']

/**
 * Returns the variant that has the kubelet's hint chain, or `undefined` if neither does. If both do, nft wins, as in
 * kube-proxy's image. May reject on a temporary failure, such as a held xtables lock.
 */
export async function detectKubeletVariant(families: readonly IpFamily[]): Promise<IptablesVariant | undefined> {
  for (const variant of ['nft', 'legacy'] as const) {
    const hints = await Promise.all(families.map((family) => hasHint(family, variant)))
    if (hints.includes(true)) return variant
  }
  return undefined
}

async function hasHint(family: IpFamily, variant: IptablesVariant): Promise<boolean> {
  const iptables = createIptables(family, variant)
  // Check this first, because querying a missing iptables-legacy table would create it.
  if (await isMissingLegacyTable(family, variant, 'mangle')) return false
  try {
    // Query single chains, because iptables-nft-save loads the rules of all tables and fails on native nft rules.
    for (const chain of hintChains) if (await iptables.hasChain('mangle', chain)) return true
    return false
  } catch (error) {
    // The xtables lock may be held, so fall back to iptables-save, which does not need it.
    const mangle = await readTable(iptables, 'mangle')
    // If that fails too, rethrow a temporary error. Any other error counts as "no hint".
    if (mangle.kind === 'unreadable') throwIfInconclusive(error)
    return mangle.kind === 'read' && hintChains.some((chain) => mangle.listing.includes(`\n:${chain} `))
  }
}
