// Creates the backend that installs the iptables or nftables rules of one IP family. After its first successful sync,
// the backend removes the rules that an earlier proxy left in another mode. A "listing" is the output of iptables-save
// or `nft list`, and "leftovers" are the rules that could not be removed. The removal is retried while there are any.

import type { Informer } from '@kubewire/informer'
import type { UdpFlowTracker } from '@kubewire/iptables-gen/internal'
import { parseCidrSloppy, type ServiceCidr } from '@kubewire/kube-model'
import { cleanUpOtherModes, listsObsoleteChains } from '../kernel/cleanup.ts'
import { type Leftover, mayBeActive } from '../kernel/cleanup-table.ts'
import { createIptablesBackend } from '../kernel/iptables-backend.ts'
import { createNftBackend } from '../kernel/nft-backend.ts'
import { familyName, type UsableFamily } from '../kernel/platform.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { createLeftoverRemoval, type LeftoverRemoval, removingAfterApply } from '../sync/leftover-removal.ts'

export interface BackendParts {
  /** Only set in nftables mode. */
  readonly serviceCidrs: Informer<ServiceCidr> | undefined
  /**
   * Determines which UDP conntrack entries are stale. `flows.inherit(listing)` records the UDP Service addresses in an
   * earlier proxy's rules, so that entries for those that no longer exist are deleted too.
   */
  readonly flows: UdpFlowTracker
  /** Called when conntrack may have UDP flows that were created by the removed rules of another proxy mode. */
  readonly onStaleFlows: () => void
  /** Called when a nat table that was unreadable can be read, so that a full sync can delete its stale chains. */
  readonly onNatReadable: () => void
}

/** Returns the backend, and a handle on the removal of the old rules, which the backend starts by itself. */
export function createBackend(
  context: ProxyContext,
  usable: UsableFamily,
  parts: BackendParts,
): { readonly backend: RuleBackend; readonly removal: LeftoverRemoval } {
  const { flows, onStaleFlows } = parts
  const { log } = context.options
  // Whether packets could still reach the other modes' rules before the current attempt to remove them.
  let areOldRulesActive = true
  // Obsolete chains are those of IPVS or userspace mode. Assume that they exist until the first listing shows
  // otherwise.
  let mayHaveObsoleteChains = true
  const removeOldRules = async (): Promise<readonly Leftover[]> => {
    const oldRuleListings: string[] = []
    const leftovers = await cleanUpOtherModes(usable, (listing) => oldRuleListings.push(listing), mayHaveObsoleteChains)
    if (oldRuleListings.some(hasServiceRules)) {
      if (leftovers.length === 0)
        log.info('Removed the rules of another proxy mode or iptables variant', { family: familyName(usable.family) })
      // If the old rules were active until this attempt, they may have sent new UDP flows to endpoints that no longer
      // exist, so request a conntrack cleanup.
      if (areOldRulesActive) {
        for (const listing of oldRuleListings) flows.inherit(listing)
        onStaleFlows()
      }
    }
    // Leftover chains are inactive once the jumps to them are gone.
    areOldRulesActive = mayBeActive(leftovers)
    return leftovers
  }
  const removal = createLeftoverRemoval(removeOldRules, context)
  // The first listing of the kernel's rules shows what the previous proxy left.
  const onFirstListing = (listing: string): void => {
    flows.inherit(listing)
    mayHaveObsoleteChains = listsObsoleteChains(listing)
  }
  const backend = backendOf(context, usable, parts, onFirstListing)
  return { backend: removingAfterApply(backend, removal), removal }
}

/**
 * Reports whether a listing shows that a proxy served Services: it has a `KUBE-SERVICES` chain or an nftables table.
 */
function hasServiceRules(listing: string): boolean {
  return /KUBE-SERVICES|^table /m.test(listing)
}

function backendOf(
  { options, clock, metrics }: ProxyContext,
  usable: UsableFamily,
  { serviceCidrs, onNatReadable }: BackendParts,
  onFirstListing: (listing: string) => void,
): RuleBackend {
  const { family } = usable
  if (usable.kind === 'iptables')
    return createIptablesBackend({ ...usable, log: options.log, clock, onFirstListing, onNatReadable })
  const cidrs = () =>
    [...(serviceCidrs?.store ?? [])]
      .flatMap((object) => object.spec?.cidrs ?? [])
      .flatMap((text) => parseCidrSloppy(text) ?? [])
      .filter((cidr) => cidr.family === family)
  const { nft, takesRulesInChains, deletesChainsAtOnce } = usable
  return createNftBackend({
    family,
    nft,
    takesRulesInChains,
    deletesChainsAtOnce,
    serviceCidrs: cidrs,
    clock,
    layout: options.nftablesLayout,
    onFirstListing,
    onCleanupFailure: () => metrics.nftCleanupFailures.inc({ ip_family: familyName(family) }),
  })
}
