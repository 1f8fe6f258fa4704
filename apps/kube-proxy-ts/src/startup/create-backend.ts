// Creates the iptables or nftables backend of one IP family, for `startFamily`. After its first successful sync, the
// backend removes the rules of the other proxy modes. A "listing" is the output of iptables-save or `nft list`, and
// "leftovers" are the rules that could not be removed. The removal is retried while there are any.

import type { Informer } from '@kubewire/informer'
import type { UdpFlowTracker } from '@kubewire/iptables-gen/internal'
import { parseCidrSloppy, type ServiceCidr } from '@kubewire/kube-model'
import { cleanUpOtherModes, listsObsoleteChains } from '../kernel/cleanup.ts'
import { mayBeActive } from '../kernel/cleanup-table.ts'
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
   * Tracks stale UDP flows. `inherit` gives it a listing of an earlier proxy's rules, from which it learns the UDP
   * destinations that they served.
   */
  readonly flows: UdpFlowTracker
  /** Called when conntrack may have UDP flows that were created by the removed rules of another proxy mode. */
  readonly onStaleFlows: () => void
  /** Called when a nat table that was unreadable can be read, so that a full sync can delete its stale chains. */
  readonly onNatReadable: () => void
}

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
  const removal = createLeftoverRemoval(async () => {
    const listings: string[] = []
    const leftovers = await cleanUpOtherModes(usable, (listing) => listings.push(listing), mayHaveObsoleteChains)
    if (listings.some(hasServiceRules)) {
      if (leftovers.length === 0)
        log.info('Removed the rules of another proxy mode or iptables variant', { family: familyName(usable.family) })
      // Until now, the old rules could send new UDP flows to endpoints that no longer exist, so clean up conntrack
      // again.
      if (areOldRulesActive) {
        for (const listing of listings) flows.inherit(listing)
        onStaleFlows()
      }
    }
    areOldRulesActive = mayBeActive(leftovers)
    return leftovers
  }, context)
  // The callback receives the first listing of the kernel's rules, which shows what the previous proxy left.
  const backend = backendOf(context, usable, parts, (listing) => {
    flows.inherit(listing)
    mayHaveObsoleteChains = listsObsoleteChains(listing)
  })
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
