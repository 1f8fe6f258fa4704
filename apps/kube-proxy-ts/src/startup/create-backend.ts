// Creates the backend that installs the iptables or nftables rules of one IP family. After its first successful sync,
// the backend removes the rules that an earlier proxy left in another mode. A "listing" is the output of iptables-save
// or `nft list`.

import type { Informer } from '@kubewire/informer'
import type { UdpFlowTracker } from '@kubewire/iptables-gen/internal'
import { parseCidrSloppy, type ServiceCidr } from '@kubewire/kube-model'
import { messageOf } from '@kubewire/kube-model/internal'
import { cleanUpOtherModes, listsObsoleteChains } from '../kernel/cleanup.ts'
import type { CleanupFailure } from '../kernel/cleanup-table.ts'
import { noCommitMonitor } from '../kernel/commit-monitor.ts'
import { createIptablesBackend } from '../kernel/iptables-backend.ts'
import { createNftBackend } from '../kernel/nft-backend.ts'
import { familyName, type UsableFamily } from '../kernel/platform.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { createLeftoverRemoval, type LeftoverRemoval, withLeftoverRemoval } from '../sync/leftover-removal.ts'

export interface BackendDependencies {
  /** Only set in nftables mode. */
  readonly serviceCidrInformer: Informer<ServiceCidr> | undefined
  /**
   * Determines which UDP conntrack entries are stale. Its `recordPreviousRules` records the UDP Service addresses in an
   * earlier proxy's rules, so that entries for those that no longer exist are deleted too.
   */
  readonly flowTracker: UdpFlowTracker
  /** Called when conntrack may have UDP flows that were created by the removed rules of another proxy mode. */
  readonly onStaleFlows: () => void
  /** Called when a nat table that was unreadable can be read, so that a full sync can delete its stale chains. */
  readonly onNatReadable: () => void
}

/** Returns the backend, and a handle on the removal of the old rules, which the backend starts by itself. */
export function createBackend(
  context: ProxyContext,
  usableFamily: UsableFamily,
  dependencies: BackendDependencies,
): { readonly backend: RuleBackend; readonly leftoverRemoval: LeftoverRemoval } {
  const { removeOldRules, onFirstListing } = createOldRuleRemover(context, usableFamily, dependencies)
  const { monitor = noCommitMonitor } = usableFamily
  const leftoverRemoval = createLeftoverRemoval(() => monitor.sync(removeOldRules, 'cleanup'), context)
  const modeBackend = createModeBackend(context, usableFamily, dependencies, onFirstListing)
  const apply: RuleBackend['apply'] = (...args) => monitor.sync(() => modeBackend.apply(...args))
  return { backend: withLeftoverRemoval({ ...modeBackend, apply }, leftoverRemoval, context.clock), leftoverRemoval }
}

interface OldRuleRemover {
  /** Makes one attempt to remove the rules of other proxy modes and iptables variants. */
  readonly removeOldRules: () => Promise<readonly CleanupFailure[]>
  /** Takes the backend's first listing of the kernel's rules, which shows what the previous proxy left. */
  readonly onFirstListing: (listing: string) => void
}

function createOldRuleRemover(
  { options: { log } }: ProxyContext,
  usableFamily: UsableFamily,
  { flowTracker, onStaleFlows }: BackendDependencies,
): OldRuleRemover {
  // Obsolete chains are those of IPVS or userspace mode. Assume that they exist until the first listing shows
  // otherwise.
  let mayHaveObsoleteChains = true
  const removeOldRules = async (): Promise<readonly CleanupFailure[]> => {
    const oldRuleListings: string[] = []
    const failures = await cleanUpOtherModes(
      usableFamily,
      (listing) => oldRuleListings.push(listing),
      mayHaveObsoleteChains,
    )
    const hadServices = oldRuleListings.some(hasServiceRules)
    if (hadServices || oldRuleListings.includes('')) {
      if (hadServices && failures.length === 0)
        log.info('Removed the rules of another proxy mode or iptables variant', {
          family: familyName(usableFamily.family),
        })
      // The old rules may have sent new UDP flows to endpoints that no longer exist, so request a conntrack cleanup.
      for (const listing of oldRuleListings) flowTracker.recordPreviousRules(listing)
      onStaleFlows()
    }
    return failures
  }
  const onFirstListing = (listing: string): void => {
    flowTracker.recordPreviousRules(listing)
    mayHaveObsoleteChains = listsObsoleteChains(listing)
  }
  return { removeOldRules, onFirstListing }
}

/**
 * Reports whether a listing shows that a proxy served Services: it has a `KUBE-SERVICES` chain or an nftables table.
 */
function hasServiceRules(listing: string): boolean {
  return /KUBE-SERVICES|^table /m.test(listing)
}

function createModeBackend(
  { options, clock, metrics }: ProxyContext,
  usableFamily: UsableFamily,
  { serviceCidrInformer, onNatReadable }: BackendDependencies,
  onFirstListing: (listing: string) => void,
): RuleBackend {
  const { family, monitor } = usableFamily
  if (usableFamily.kind === 'iptables')
    return createIptablesBackend({
      ...usableFamily,
      monitor: usableFamily.variant === 'nft' ? monitor : noCommitMonitor,
      log: options.log,
      clock,
      onFirstListing,
      onNatReadable,
    })
  const cidrs = () =>
    [...(serviceCidrInformer?.store ?? [])]
      .flatMap((object) => object.spec?.cidrs ?? [])
      .flatMap((text) => parseCidrSloppy(text) ?? [])
      .filter((cidr) => cidr.family === family)
  const { nft, supportsInlineRules, canDeleteChainsImmediately } = usableFamily
  return createNftBackend({
    family,
    nft,
    monitor,
    supportsInlineRules,
    canDeleteChainsImmediately,
    serviceCidrs: cidrs,
    clock,
    layout: options.nftablesLayout,
    onFirstListing,
    onCleanupFailure: () => metrics.nftCleanupFailures.inc({ ip_family: familyName(family) }),
    onReplaced: (error) =>
      options.log.warn('Failed to refill the table; replaced it, which resets session affinity', {
        family: familyName(family),
        err: messageOf(error),
      }),
    onFormatting: (found) =>
      options.log.warn('This version of nft lists some rules differently; the difference is ignored from now on', {
        family: familyName(family),
        found,
      }),
  })
}
