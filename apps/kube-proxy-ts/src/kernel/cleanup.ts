// Removes what a proxy left in iptables (jumps, chains, canaries) and nftables. What the kubelet shares stays.
// Source: kube-proxy 1.36 pkg/proxy/iptables/proxier.go, CleanupLeftovers.

import {
  chainNames,
  jumpHooks,
  obsoleteModeMarkers,
  planCleanup,
  printRestoreRule,
  splitWords,
} from '@kubewire/iptables-gen'
import type { IpFamily } from '@kubewire/kube-model'
import { createIptables, type Iptables, type IptablesVariant } from './iptables.ts'
import { savedTable } from './iptables-variant.ts'
import { createNft } from './nft.ts'
import type { UsableFamily } from './platform.ts'
import { throwIfUnanswered } from './unanswered.ts'

/** Gets the listing of rules that are about to be removed. */
type OnListed = (listing: string) => void

/** Removes jumps and chains of one family; gives what went wrong, empty when nothing did. */
export async function cleanUpIptables(
  iptables: Pick<Iptables, 'family' | 'save' | 'restore' | 'deleteRule'>,
  onListed?: OnListed,
): Promise<readonly string[]> {
  const problems: string[] = []
  const attempt = async (body: () => Promise<void>): Promise<void> => {
    try {
      await body()
    } catch (error) {
      problems.push(error instanceof Error ? error.message : String(error))
    }
  }
  // By their text as well, in case iptables-save cannot print the table.
  for (const { table, from, to, rule } of jumpHooks) {
    if (to === chainNames.firewall) continue
    await attempt(() => iptables.deleteRule(table, from, splitWords(printRestoreRule(rule, iptables.family))))
  }
  await attempt(async () => {
    const saved = await iptables.save()
    onListed?.(saved)
    const text = planCleanup(saved, 'all')
    if (text !== '') await iptables.restore([text])
  })
  return problems
}

/** Removes the chains of IPVS and userspace mode and keeps those of iptables mode; resolves to the errors. */
async function cleanUpObsoleteChains(iptables: Iptables): Promise<readonly string[]> {
  try {
    for (const marker of obsoleteModeMarkers)
      if (await iptables.hasChain('nat', marker))
        await iptables.restore([planCleanup(await iptables.save(), 'obsolete')])
    return []
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)]
  }
}

/** Removes the table of nftables mode; resolves to the errors. A machine without nft has none. */
export async function cleanUpNftables(family: IpFamily, onListed?: OnListed): Promise<readonly string[]> {
  const nft = createNft()
  if (!(await nft.hasTable(family))) return []
  try {
    // The table must go even if this nft cannot list it.
    onListed?.((await nft.listTable(family).catch(() => undefined)) ?? '')
    await nft.deleteTable(family)
    return []
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)]
  }
}

/** Removes the proxy's rules from those of the variants that have any. */
async function cleanUpVariants(
  family: IpFamily,
  variants: readonly IptablesVariant[],
  onListed?: OnListed,
): Promise<readonly string[]> {
  const problems: string[] = []
  for (const variant of variants)
    if (/^:KUBE-SERVICES /m.test(await savedTable(family, variant, 'nat')))
      problems.push(...(await cleanUpIptables(createIptables(family, variant), onListed)))
  return problems
}

/**
 * Removes the rules of one family that the running proxy did not write: those of the other mode, of the other iptables
 * variant, and of IPVS and userspace mode. Until its first successful sync, they may be all that serves the node.
 */
export async function cleanUpOtherModes(used: UsableFamily, onListed: OnListed): Promise<readonly string[]> {
  const { family } = used
  if (used.kind === 'iptables')
    return [
      ...(await cleanUpNftables(family, onListed)),
      ...(await cleanUpVariants(family, [used.variant === 'nft' ? 'legacy' : 'nft'], onListed)),
      ...(await cleanUpObsoleteChains(used.iptables)),
    ]
  const iptables = createIptables(family)
  // Without the program, or without a rule of ours, there is nothing to remove.
  const saved = (await iptables.save().catch(throwIfUnanswered)) ?? ''
  return [
    ...(saved.includes('KUBE-') ? await cleanUpIptables(iptables, onListed) : []),
    ...(await cleanUpVariants(family, ['nft', 'legacy'], onListed)),
  ]
}

/** Removes the rules of every mode and variant; resolves to the errors. */
export async function cleanUpEverything(): Promise<readonly string[]> {
  const problems: string[] = []
  for (const family of [4, 6] as const)
    problems.push(
      ...(await cleanUpIptables(createIptables(family))),
      ...(await cleanUpVariants(family, ['nft', 'legacy'])),
      ...(await cleanUpNftables(family)),
    )
  return problems
}
