// Removes the iptables rules and chains, and the nftables table, that a proxy has left on the node. Chains that are
// shared with the kubelet are kept. Used by `--cleanup`, and after the first sync to remove the rules of other proxy
// modes. IPVS and userspace mode are not supported by this proxy, so their chains are called "obsolete".
//
// iptables has two variants, legacy and nft, each with its own rules. What is removed depends on the active mode:
//
//   active mode         nftables table  iptables, active variant  iptables, other variant
//   iptables            removed         obsolete chains only      removed
//   nftables            kept            (none is active)          both removed
//   none (`--cleanup`)  removed         (none is active)          both removed
//
// The cleanup functions resolve to a `CleanupFailure` for each removal that failed, so an empty list means success.
// `toCleanupFailures` converts an error to such a result.
// Source: kube-proxy 1.36 pkg/proxy/iptables/proxier.go, CleanupLeftovers.

import { obsoleteModeMarkers } from '@kubewire/iptables-gen'
import type { CleanupScope } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { type CleanupFailure, cleanUpTable, type RuleListingListener, toCleanupFailures } from './cleanup-table.ts'
import { AbandonedReadError, type CommitMonitor, keepIfAbandoned, noCommitMonitor } from './commit-monitor.ts'
import { createIptables, type Iptables, type IptablesVariant, isVariantInstalled } from './iptables.ts'
import { createNft } from './nft.ts'
import type { UsableFamily } from './platform.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

/**
 * Removes the proxy's jumps and chains from the tables of one IP family and iptables variant (legacy or nft). Returns
 * what could not be removed.
 *
 * @param scope - `all`, or `obsolete` for only the chains of IPVS and userspace mode
 * @param onRulesListed - receives the listing of the rules that are about to be removed
 */
export async function cleanUpIptables(
  iptables: Iptables,
  variant: IptablesVariant,
  scope: CleanupScope,
  onRulesListed?: RuleListingListener,
): Promise<readonly CleanupFailure[]> {
  const cleanUp = (table: string) => cleanUpTable({ iptables, variant, table, scope }, onRulesListed)
  const [filter, mangle] = await Promise.all([cleanUp('filter'), cleanUp('mangle')])
  // Clean up nat last. Its chains show that IPVS or userspace mode has run, so while they remain, the next start
  // repeats an interrupted cleanup.
  return [...filter, ...mangle, ...(await cleanUp('nat'))]
}

/** Reports whether the output of iptables-save for the nat table has chains of IPVS or userspace mode. */
export function listsObsoleteChains(natListing: string): boolean {
  return obsoleteModeMarkers.some((marker) => natListing.includes(`\n:${marker} `))
}

/**
 * Removes the chains of IPVS and userspace mode and keeps those of iptables mode. Does nothing unless the nat table has
 * a marker, which is a chain whose name shows that one of those two modes has run.
 */
async function cleanUpObsoleteChains(iptables: Iptables, variant: IptablesVariant): Promise<readonly CleanupFailure[]> {
  for (const marker of obsoleteModeMarkers)
    if (await iptables.hasChain('nat', marker)) return cleanUpIptables(iptables, variant, 'obsolete')
  return []
}

/** Removes the table of nftables mode. Does nothing if nft is not installed. */
export async function cleanUpNftables(
  family: IpFamily,
  onRulesListed?: RuleListingListener,
  monitor: CommitMonitor = noCommitMonitor,
): Promise<readonly CleanupFailure[]> {
  const nft = createNft(undefined, { monitor })
  const hasTable = await nft.hasTable(family).catch(keepIfAbandoned)
  if (hasTable === false) return []
  // Delete the table even if it cannot be listed.
  if (hasTable instanceof AbandonedReadError) onRulesListed?.('')
  else onRulesListed?.((await nft.listTable(family).catch(() => undefined)) ?? '')
  return nft.deleteTable(family).then(() => [], toCleanupFailures)
}

/** Removes the proxy's rules from both iptables-nft and iptables-legacy. */
async function cleanUpBothVariants(
  family: IpFamily,
  monitor: CommitMonitor,
  onRulesListed?: RuleListingListener,
): Promise<readonly CleanupFailure[]> {
  const failures: CleanupFailure[] = []
  for (const variant of ['nft', 'legacy'] as const)
    failures.push(
      ...(await cleanUpIptables(await findIptablesForVariant(family, variant, monitor), variant, 'all', onRulesListed)),
    )
  return failures
}

/** Returns a wrapper that runs a variant's programs, such as `iptables-nft`. Some nodes name them just `iptables`. */
async function findIptablesForVariant(
  family: IpFamily,
  variant: IptablesVariant,
  monitor: CommitMonitor,
): Promise<Iptables> {
  const suffixedIptables = createIptables(family, variant, monitor)
  if (isVariantInstalled(family, variant)) return suffixedIptables
  const defaultIptables = createIptables(family, undefined, monitor)
  // `throwIfInconclusive` rethrows a temporary failure, and turns any other, such as a missing program, into
  // `undefined`.
  const defaultVersion = await defaultIptables.version().catch(throwIfInconclusive)
  return defaultVersion?.variant === variant ? defaultIptables : suffixedIptables
}

/**
 * Removes the rules of one IP family that the running proxy did not write: those of the other mode, of the other
 * iptables variant, and of IPVS and userspace mode. Call it only after a successful sync, because until then those
 * rules may be all that serves the node.
 *
 * @param mayHaveObsoleteChains - false if the first sync has read the nat table and found no chain of IPVS or userspace
 * mode
 */
export async function cleanUpOtherModes(
  activeFamily: UsableFamily,
  onRulesListed: RuleListingListener,
  mayHaveObsoleteChains = true,
): Promise<readonly CleanupFailure[]> {
  const { family, monitor } = activeFamily
  if (activeFamily.kind === 'nftables') return cleanUpBothVariants(family, monitor, onRulesListed)
  const otherVariant = activeFamily.variant === 'nft' ? 'legacy' : 'nft'
  return [
    ...(await cleanUpNftables(family, onRulesListed, monitor)),
    ...(await cleanUpIptables(createIptables(family, otherVariant, monitor), otherVariant, 'all', onRulesListed)),
    ...(mayHaveObsoleteChains
      ? await cleanUpObsoleteChains(activeFamily.iptables, activeFamily.variant).catch(toCleanupFailures)
      : []),
  ]
}

/** Removes the iptables and nftables rules of every mode, variant and IP family, for `--cleanup`. */
export async function cleanUpEverything(monitor: CommitMonitor = noCommitMonitor): Promise<readonly CleanupFailure[]> {
  const failures: CleanupFailure[] = []
  for (const family of [4, 6] as const)
    failures.push(
      ...(await cleanUpBothVariants(family, monitor)),
      ...(await cleanUpNftables(family, undefined, monitor)),
    )
  return failures
}
