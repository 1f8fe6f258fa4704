// Installs the generated rules of one IP family in nftables mode. A partial sync loads only the difference from the
// table that was loaded last. A full sync computes the difference from the output of `nft list table`, the
// "listing", instead. After a failed sync, the next one refills the whole table (see `printNftRefill`). So does a full
// sync whose listing is abandoned, unless it is routine.
//
// Each sync calls `prefetchInstalledRules`, which starts the listing while the new rules are being generated, and then
// `apply`. On a kernel that cannot delete an unused chain at once, a sync only flushes the chain, and a later sync
// deletes it.

import {
  type BuiltNftTable,
  createNftTableBuilder,
  diffNftTables,
  type NftChanges,
  type NftLayout,
  type NftStep,
  type NftTableBuilder,
  parseNftListing,
  planNft,
} from '@kubewire/iptables-gen'
import {
  diffFromNothing,
  diffNftListing,
  findIncompatibleObjects,
  findUnwantedObjects,
  type NftObjectName,
  planNftWithoutComment,
  printNftRefill,
} from '@kubewire/iptables-gen/internal'
import type { Cidr } from '@kubewire/kube-model'
import { createCommandQueue } from './command-queue.ts'
import { AbandonedReadError, keepIfAbandoned } from './commit-monitor.ts'
import type { Nft } from './nft.ts'
import { createNftAudit, type NftAuditOptions } from './nft-audit.ts'
import { createUnusedObjects, type UnusedObjectsOptions } from './nft-unused-objects.ts'
import type { RuleBackend } from './rule-backend.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

export interface NftBackendOptions extends NftAuditOptions, UnusedObjectsOptions {
  readonly nft: Pick<Nft, 'load' | 'listTable' | 'createTable'>
  /** `kube-proxy`, the default, has chains for each Service port. `flat` has a fixed number of chains. */
  readonly layout?: NftLayout
  /** Whether this nft version accepts rules inside `add chain { … }`. */
  readonly supportsInlineRules: boolean
  /**
   * Whether the kernel can delete a chain in the same transaction that removes the last reference to it (Linux 6.2 and
   * later).
   */
  readonly canDeleteChainsImmediately: boolean
  /** Returns the current Service CIDRs of this IP family. */
  readonly serviceCidrs: () => readonly Cidr[]
  /** Receives the listing of the table before the first sync, which contains the rules of the previous run. */
  readonly onFirstListing?: (listing: string) => void
  /** Called when the table was replaced, with the error that prevented a refill. */
  readonly onReplaced?: (refillError: unknown) => void
}

/** Creates the backend. Its first `apply` lists the table in the kernel. */
export function createNftBackend(options: NftBackendOptions): RuleBackend {
  const { family, nft, canDeleteChainsImmediately, layout = 'kube-proxy' } = options
  const planOptions = { family, takesRulesInChains: options.supportsInlineRules }
  const builder = createNftTableBuilder()
  const unusedObjects = createUnusedObjects(options)
  const audit = createNftAudit(options, unusedObjects)
  // The table in the kernel. It is unknown before the first sync, during a load, and after a failed one.
  let installed: BuiltNftTable | undefined
  let hasFailed = false
  // The listing that `prefetchInstalledRules` has requested. It resolves to `undefined` if there is no table.
  let prefetchedListing: Promise<string | undefined> | undefined
  // Cleared after the first listing.
  let onFirstListing = options.onFirstListing

  const loadChanges = async (changes: NftChanges, wanted: BuiltNftTable): Promise<void> => {
    if (changes.isNewTable) await nft.createTable(family)
    const steps = planNftWithoutComment(changes, { ...planOptions, keepsChains: !canDeleteChainsImmediately })
    await loadSteps(steps, nft, builder)
    if (!canDeleteChainsImmediately) await unusedObjects.deleteFlushedChains(changes.removedChains, wanted)
  }
  /** Tries a refill with each list of objects to delete. If nft rejects them all, replaces the table. */
  const rewrite = async (wanted: BuiltNftTable, attempts: readonly (readonly NftObjectName[])[]): Promise<void> => {
    unusedObjects.forgetFlushedChains()
    unusedObjects.setAwaitsListing(true)
    await nft.createTable(family)
    let refillError: unknown
    for (const deletes of attempts) {
      try {
        return await loadSteps([{ text: () => printNftRefill(wanted, planOptions, deletes) }], nft, builder)
      } catch (error) {
        // A program that could not run is no reason to give up session affinity.
        throwIfInconclusive(error)
        refillError = error
      }
    }
    await loadSteps(planNft(diffFromNothing(wanted), { ...planOptions, replaces: true }), nft, builder)
    unusedObjects.setAwaitsListing(false)
    options.onReplaced?.(refillError)
  }
  // Another version of kube-proxy may have given the base chains other priorities, which cannot be changed in place.
  const rewriteUnlisted = (wanted: BuiltNftTable): Promise<void> => rewrite(wanted, [[], baseChainsOf(wanted)])
  const loadAfterListing = async (listing: string | undefined, wanted: BuiltNftTable): Promise<void> => {
    onFirstListing?.(listing ?? '')
    onFirstListing = undefined
    const listed = parseNftListing(listing ?? '')
    const changes = listing === undefined ? diffFromNothing(wanted) : diffNftListing(listed, wanted)
    if (changes !== undefined) await loadChanges(changes, wanted)
    else await rewrite(wanted, [[...findIncompatibleObjects(listed, wanted), ...findUnwantedObjects(listed, wanted)]])
    unusedObjects.setAwaitsListing(false)
    await unusedObjects.deleteCounters(listing ?? '')
  }
  const install: RuleBackend['apply'] = async (built, generatorOptions, isFullSync, isRoutine) => {
    // `built` is the generated ruleset in iptables form. The builder derives the nftables table from it.
    const wanted = builder.build(built, { ...generatorOptions, layout, serviceCidrs: options.serviceCidrs() })
    const before = installed
    const pendingListing = prefetchedListing
    prefetchedListing = undefined
    // The kernel's state is unknown until the load succeeds.
    installed = undefined
    try {
      if (!isFullSync && before !== undefined) await loadChanges(changesBetween(before, wanted), wanted)
      else if (hasFailed) await rewriteUnlisted(wanted)
      else {
        const listing = await (pendingListing ?? nft.listTable(family)).catch(keepIfAbandoned)
        if (!(listing instanceof AbandonedReadError)) await loadAfterListing(listing, wanted)
        else if (isRoutine && before !== undefined) await loadChanges(changesBetween(before, wanted), wanted)
        else await rewriteUnlisted(wanted)
      }
    } catch (error) {
      hasFailed = true
      throw error
    }
    hasFailed = false
    installed = wanted
    if (isFullSync && !isRoutine) await audit.checkRepair(wanted)
    return undefined
  }
  // Syncs and audits share a queue, so that each listing belongs to a known table.
  const { enqueue } = createCommandQueue()
  return {
    prefetchInstalledRules(isFullSync) {
      const needsListing = isFullSync || installed === undefined
      prefetchedListing = needsListing && !hasFailed ? nft.listTable(family) : undefined
      // Avoid an unhandled rejection. `apply` awaits this promise later and gets the error.
      prefetchedListing?.catch(() => {})
    },
    apply: (...args) => enqueue(() => install(...args)),
    audit: () => enqueue(async () => installed && audit.run(installed)),
  }
}

function baseChainsOf({ frame: sharedPart }: BuiltNftTable): readonly NftObjectName[] {
  const baseChains = [...sharedPart.chains.values()].filter(({ hook }) => hook !== undefined)
  return baseChains.map(({ name }) => ({ kind: 'chain', name }))
}

/** Uses the changes that the builder recorded, if it has them for `before`. Otherwise compares the two tables. */
function changesBetween(before: BuiltNftTable, wanted: BuiltNftTable): NftChanges {
  return wanted.changesSince(before) ?? diffNftTables(before, wanted)
}

// Loads the steps in order. While the kernel applies one step, this prints the next and starts its nft process. During
// the last step it prepares the builder for the next sync.
async function loadSteps(
  steps: readonly Pick<NftStep, 'text'>[],
  nft: Pick<Nft, 'load'>,
  builder: Pick<NftTableBuilder, 'prepare'>,
): Promise<void> {
  let previousLoad: Promise<void> = Promise.resolve()
  for (const step of steps) {
    const load = nft.load(step.text(), previousLoad)
    // Avoid an unhandled rejection. The error is thrown where `previousLoad` is awaited.
    load.catch(() => {})
    await previousLoad
    previousLoad = load
  }
  builder.prepare()
  await previousLoad
}
