// Installs the generated rules of one IP family in nftables mode. A partial sync loads only the difference from the
// table that was loaded last. A full sync computes the difference from the output of `nft list table`, the
// "listing", instead. After a failed sync, the next one replaces the whole table. So does a full sync whose listing is
// abandoned, unless it is routine.
//
// Each sync calls `prefetchInstalledRules`, which starts the listing while the new rules are being generated, and then
// `apply`. On a kernel that cannot delete an unused chain at once, a sync only flushes the chain, and a later sync
// deletes it.

import type { Clock } from '@kubewire/daemon-kit'
import {
  auditNftListing,
  type BuiltNftTable,
  createNftTableBuilder,
  diffFromNothing,
  diffNftListing,
  diffNftTables,
  type NftChanges,
  type NftLayout,
  type NftPlanOptions,
  type NftStep,
  type NftTableBuilder,
  nftTableName,
  parseNftListing,
  planNft,
  printNftRemoval,
} from '@kubewire/iptables-gen'
import type { Cidr, IpFamily } from '@kubewire/kube-model'
import { createCommandQueue } from './command-queue.ts'
import { AbandonedReadError, type CommitMonitor, keepIfAbandoned, noCommitMonitor } from './commit-monitor.ts'
import type { Nft } from './nft.ts'
import { type AuditHistory, triageDifferences } from './nft-audit.ts'
import { createReadSchedule } from './read-schedule.ts'
import type { RuleBackend } from './rule-backend.ts'

export interface NftBackendOptions {
  readonly family: IpFamily
  readonly nft: Pick<Nft, 'load' | 'listTable'>
  readonly monitor?: CommitMonitor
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
  readonly clock: Pick<Clock, 'nowMs'>
  /** Receives the listing of the table before the first sync, which contains the rules of the previous run. */
  readonly onFirstListing?: (listing: string) => void
  /** Called when nft fails to delete the chains that an earlier sync flushed. The current sync then fails too. */
  readonly onCleanupFailure: () => void
}

/** What the backend remembers between syncs and audits. */
interface NftBackendState extends AuditHistory {
  /** The table in the kernel. It is unknown before the first sync, during a load, and after a failed one. */
  installed?: BuiltNftTable | undefined
  /** Whether the last sync failed, in which case the next one replaces the table. */
  hasFailed: boolean
  /** Whether an audit has found a difference since the last full sync. Another audit would take it for formatting. */
  awaitsRepair: boolean
  /**
   * The chains that await deletion, with the time at which each was flushed. Empty if `canDeleteChainsImmediately` is
   * true.
   */
  flushedAtMs: Map<string, number>
}

// The delay between flushing an unused chain and deleting it, the same as in kube-proxy.
const removalDelayMs = 1000

/** Creates the backend. Its first `apply` lists the table in the kernel. */
export function createNftBackend(options: NftBackendOptions): RuleBackend {
  const { family, nft, canDeleteChainsImmediately, layout = 'kube-proxy' } = options
  const builder = createNftTableBuilder()
  const state: NftBackendState = {
    hasFailed: false,
    awaitsRepair: false,
    flushedAtMs: new Map(),
    lastDifferences: new Set(),
    ignoredDifferences: new Set(),
  }
  // The listing that `prefetchInstalledRules` has requested. It resolves to `undefined` if there is no table.
  let prefetchedListing: Promise<string | undefined> | undefined
  // Cleared after the first listing.
  let onFirstListing = options.onFirstListing
  const diffAgainstListing = (listing: string | undefined, wanted: BuiltNftTable): NftChanges | undefined => {
    onFirstListing?.(listing ?? '')
    onFirstListing = undefined
    return listing === undefined ? diffFromNothing(wanted) : diffNftListing(parseNftListing(listing), wanted)
  }
  const install: RuleBackend['apply'] = async (built, generatorOptions, isFullSync, isRoutine) => {
    // `built` is the generated ruleset in iptables form. The builder derives the nftables table from it.
    const wanted = builder.build(built, { ...generatorOptions, layout, serviceCidrs: options.serviceCidrs() })
    const before = state.installed
    const pendingListing = prefetchedListing
    prefetchedListing = undefined
    let counterRemoval = ''
    // The kernel's state is unknown until the load succeeds.
    state.installed = undefined
    try {
      // Stays `undefined` if the whole table must be replaced: after a failed sync, or if the listing cannot be
      // diffed.
      let changes: NftChanges | undefined
      if (!isFullSync && before !== undefined) changes = changesBetween(before, wanted)
      else if (!state.hasFailed) {
        const listing = await (pendingListing ?? nft.listTable(family)).catch(keepIfAbandoned)
        if (!(listing instanceof AbandonedReadError)) {
          counterRemoval = printCounterRemoval(listing ?? '', family)
          changes = diffAgainstListing(listing, wanted)
        } else if (isRoutine && before !== undefined) changes = changesBetween(before, wanted)
      }
      // The flushed chains disappear with a table that is replaced.
      if (changes === undefined) state.flushedAtMs.clear()
      await loadSteps(planLoad(changes, wanted, options), nft, builder)
      if (!canDeleteChainsImmediately) await deleteFlushedChains(changes?.removedChains ?? [], wanted, state, options)
    } catch (error) {
      state.hasFailed = true
      throw error
    }
    state.hasFailed = false
    state.installed = wanted
    if (isFullSync) state.awaitsRepair = false
    // Ignore a failure: a leftover counter is harmless, and the next full sync tries again.
    if (counterRemoval !== '') await nft.load(counterRemoval).catch(() => {})
    return undefined
  }
  // Syncs and audits share a queue, so that each listing belongs to a known table.
  const { enqueue } = createCommandQueue()
  const audit = createAudit(state, options)
  return {
    prefetchInstalledRules(isFullSync) {
      const needsListing = isFullSync || state.installed === undefined
      prefetchedListing = needsListing && !state.hasFailed ? nft.listTable(family) : undefined
      // Avoid an unhandled rejection. `apply` awaits this promise later and gets the error.
      prefetchedListing?.catch(() => {})
    },
    apply: (...args) => enqueue(() => install(...args)),
    audit: () => enqueue(audit),
  }
}

/** Returns a function that compares the kernel's table with the installed one. No sync may run meanwhile. */
function createAudit(
  state: NftBackendState,
  { family, nft, clock, monitor = noCommitMonitor }: NftBackendOptions,
): () => Promise<string | undefined> {
  const schedule = createReadSchedule(clock, monitor)
  let verifiedEpoch: number | undefined
  return async () => {
    const { installed, awaitsRepair } = state
    const epoch = monitor.epoch()
    const isVerified = epoch !== undefined && epoch === verifiedEpoch
    if (installed === undefined || awaitsRepair || isVerified || !schedule.isDue()) return undefined
    const startMs = clock.nowMs()
    const listing = await nft.listTable(family).catch(keepIfAbandoned)
    schedule.record(startMs, listing instanceof AbandonedReadError)
    if (listing instanceof AbandonedReadError) return undefined
    const listed = listing === undefined ? undefined : withoutFlushedChains(listing, state)
    const difference = triageDifferences(auditNftListing(listed, installed), state)
    if (difference === undefined) verifiedEpoch = epoch
    else state.awaitsRepair = true
    return difference
  }
}

/**
 * Returns the commands that delete the named counters for localhost NodePorts that upstream kube-proxy may have left in
 * the table. This proxy does not use them, and removing the rules that refer to them does not delete them.
 */
function printCounterRemoval(listing: string, family: IpFamily): string {
  const table = `${family === 4 ? 'ip' : 'ip6'} ${nftTableName}`
  const counters = [...listing.matchAll(/^\tcounter (localhost-nodeport-[\w-]+) \{$/gm)]
  return counters.map(([, name]) => `delete counter ${table} ${name}\n`).join('')
}

/** Uses the changes that the builder recorded, if it has them for `before`. Otherwise compares the two tables. */
function changesBetween(before: BuiltNftTable, wanted: BuiltNftTable): NftChanges {
  return wanted.changesSince(before) ?? diffNftTables(before, wanted)
}

/** Returns the transactions ("steps") that apply `changes`. Without `changes`, they replace the table with `wanted`. */
function planLoad(
  changes: NftChanges | undefined,
  wanted: BuiltNftTable,
  options: NftBackendOptions,
): readonly NftStep[] {
  const planOptions: NftPlanOptions = {
    family: options.family,
    takesRulesInChains: options.supportsInlineRules,
    keepsChains: !options.canDeleteChainsImmediately,
    replaces: changes === undefined,
  }
  return planNft(changes ?? diffFromNothing(wanted), planOptions)
}

// Loads the steps in order. While the kernel applies one step, this prints the next and starts its nft process. During
// the last step it prepares the builder for the next sync.
async function loadSteps(
  steps: readonly NftStep[],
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

/**
 * Records the chains that this sync flushed, and deletes those flushed at least `removalDelayMs` ago that are still
 * unused.
 */
async function deleteFlushedChains(
  flushedChains: readonly string[],
  wanted: BuiltNftTable,
  { flushedAtMs }: NftBackendState,
  { nft, family, clock, onCleanupFailure }: NftBackendOptions,
): Promise<void> {
  const nowMs = clock.nowMs()
  const due = [...flushedAtMs].filter(([, atMs]) => nowMs - atMs >= removalDelayMs).map(([name]) => name)
  for (const name of due) flushedAtMs.delete(name)
  for (const name of flushedChains) flushedAtMs.set(name, nowMs)
  const unwanted = due.filter((name) => !wanted.chains.has(name))
  if (unwanted.length === 0) return
  try {
    await nft.load(printNftRemoval(unwanted, family))
  } catch (error) {
    onCleanupFailure()
    throw error
  }
}

/** Parses a listing, and omits the flushed chains that await deletion, so that the audit does not report them. */
function withoutFlushedChains(listing: string, { flushedAtMs }: NftBackendState) {
  const listed = parseNftListing(listing)
  return {
    ...listed,
    chains: Object.fromEntries(Object.entries(listed.chains).filter(([name]) => !flushedAtMs.has(name))),
  }
}
