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

import type { CleanupScope } from '@kubewire/iptables-gen/internal'
import { obsoleteModeMarkers } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { removeManyServiceChains } from './cleanup-service-chains.ts'
import { type CleanupFailure, cleanUpTable, type RuleListingListener, toCleanupFailures } from './cleanup-table.ts'
import { AbandonedReadError, type CommitMonitor, noCommitMonitor } from './commit-monitor.ts'
import { createIptables, type Iptables, type IptablesVariant, isVariantInstalled } from './iptables.ts'
import { createNft } from './nft.ts'
import type { NftNetlink } from './nft-netlink.ts'
import type { UsableFamily } from './platform.ts'
import { readTable, type TableReadResult } from './read-table.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

/** The node's nftables state, as far as this process can follow and change it without running a program. */
export interface NftablesAccess {
  readonly monitor?: CommitMonitor
  readonly netlink?: NftNetlink | undefined
}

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
  netlink?: NftNetlink,
): Promise<readonly CleanupFailure[]> {
  // iptables-nft-save loads the rules of every table, so the many chains of a large nat table are removed first.
  let nat = variant === 'nft' && scope === 'all' ? await readTable(iptables, 'nat') : undefined
  const failures: CleanupFailure[] = []
  try {
    if (nat !== undefined && (await removeManyServiceChains(iptables, nat, netlink, onRulesListed))) nat = undefined
  } catch (error) {
    failures.push(...toCleanupFailures(error))
    nat = undefined
  }
  const cleanUp = (table: string, readResult?: TableReadResult) =>
    cleanUpTable({ iptables, variant, table, scope, readResult }, onRulesListed)
  const [filter, mangle] = await Promise.all([cleanUp('filter'), cleanUp('mangle')])
  // Clean up nat last. Its chains show that IPVS or userspace mode has run, so while they remain, the next start
  // repeats an interrupted cleanup.
  return [...failures, ...filter, ...mangle, ...(await cleanUp('nat', nat))]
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

/** Removes the table of nftables mode. Does nothing if neither netlink nor nft is available. */
export async function cleanUpNftables(
  family: IpFamily,
  onRulesListed?: RuleListingListener,
  access: NftablesAccess = {},
): Promise<readonly CleanupFailure[]> {
  const nft = createNft(undefined, access)
  if (!(await nft.hasTable(family))) return []
  // Delete the table even if it cannot be listed.
  onRulesListed?.((await nft.listTable(family).catch(() => undefined)) ?? '')
  try {
    await nft.deleteTable(family)
    return []
  } catch (error) {
    if (!(error instanceof AbandonedReadError)) return toCleanupFailures(error)
    return [{ reason: error.message, isUnreferenced: true, isAbandoned: true }]
  }
}

/** Removes the proxy's rules from both iptables-nft and iptables-legacy. */
async function cleanUpBothVariants(
  family: IpFamily,
  { monitor = noCommitMonitor, netlink }: NftablesAccess,
  onRulesListed?: RuleListingListener,
): Promise<readonly CleanupFailure[]> {
  const failures: CleanupFailure[] = []
  for (const variant of ['nft', 'legacy'] as const) {
    const iptables = await findIptablesForVariant(family, variant, monitor)
    failures.push(...(await cleanUpIptables(iptables, variant, 'all', onRulesListed, netlink)))
  }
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
  const { family, monitor, netlink } = activeFamily
  if (activeFamily.kind === 'nftables') return cleanUpBothVariants(family, activeFamily, onRulesListed)
  const otherVariant = activeFamily.variant === 'nft' ? 'legacy' : 'nft'
  return [
    ...(await cleanUpNftables(family, onRulesListed, activeFamily)),
    ...(await cleanUpIptables(
      createIptables(family, otherVariant, monitor),
      otherVariant,
      'all',
      onRulesListed,
      netlink,
    )),
    ...(mayHaveObsoleteChains
      ? await cleanUpObsoleteChains(activeFamily.iptables, activeFamily.variant).catch(toCleanupFailures)
      : []),
  ]
}

/** Removes the iptables and nftables rules of every mode, variant and IP family, for `--cleanup`. */
export async function cleanUpEverything(access: NftablesAccess = {}): Promise<readonly CleanupFailure[]> {
  const failures: CleanupFailure[] = []
  for (const family of [4, 6] as const)
    failures.push(...(await cleanUpBothVariants(family, access)), ...(await cleanUpNftables(family, undefined, access)))
  return failures
}
