// Installs the generated rules of one IP family in iptables mode. The backend remembers the installed ruleset, and
// sends only the difference to iptables-restore. A full sync first reads the rules back from the kernel.
//
// Each sync calls `prefetchInstalledRules`, which starts that read while the new rules are being generated, and then
// `apply`. Between syncs, `audit` checks whether another program has changed the rules, and describes the first
// difference it finds.

import { type BuiltRuleset, planRestore, type RestoreStep, type Ruleset } from '@kubewire/iptables-gen'
import { printStepParts, separateChainDeletion } from '@kubewire/iptables-gen/internal'
import { messageOf } from '@kubewire/kube-model/internal'
import { createCommandQueue } from './command-queue.ts'
import { noCommitMonitor } from './commit-monitor.ts'
import { createInstalledRulesReader, type InstalledRules, type InstalledRulesReaderOptions } from './installed-rules.ts'
import type { Iptables } from './iptables.ts'
import { createIptablesAudit } from './iptables-audit.ts'
import type { RuleBackend, WrittenRuleCounts } from './rule-backend.ts'
import { createVerifiedChains } from './verified-chains.ts'

export interface IptablesBackendOptions extends InstalledRulesReaderOptions {
  readonly iptables: Pick<Iptables, 'save' | 'restore' | 'restoreInLongLivedProcess' | 'hasRule' | 'listChain'>
  readonly variant: 'nft' | 'legacy'
  /** Whether small transactions are sent to a long-lived iptables-restore process. */
  readonly reusesRestoreProcess: boolean
  /**
   * Called when iptables-save can print the nat table again after failing to. A full sync can then delete the stale
   * chains that earlier syncs could not list.
   */
  readonly onNatReadable: () => void
  /**
   * Receives the iptables-save output of the nat table before the first sync, which contains the rules of the previous
   * run.
   */
  readonly onFirstListing?: (listing: string) => void
}

// The approximate number of rules per chunk of text when a transaction is printed.
const rulesPerChunk = 500

// Larger transactions get their own process, so that the long-lived iptables-restore does not retain their memory.
const maxSmallTransactionLength = 65_536

/** Creates the backend. Its first `apply` reads the installed rules from the kernel. */
export function createIptablesBackend(options: IptablesBackendOptions): RuleBackend {
  // The rules in the kernel. They are unknown before the first sync, during a restore, and after a failed one.
  let installed: Ruleset | undefined
  let prefetchedRules: Promise<InstalledRules> | undefined
  const verified = createVerifiedChains(options.monitor ?? noCommitMonitor)
  const reader = createInstalledRulesReader(options)
  // Cleared after the first successful sync.
  let onFirstListing = options.onFirstListing
  const loadInstalledRules = (isFullSync: boolean): Promise<InstalledRules> => {
    const remembered = installed
    if (!isFullSync && remembered !== undefined)
      return Promise.resolve({ epoch: undefined, toRuleset: async () => remembered })
    const started = reader.read(onFirstListing)
    // Avoid an unhandled rejection. `apply` awaits this promise later and gets the error.
    started.catch(() => {})
    return started
  }
  // The failure is expected and harmless, and the reader has reported the unreadable table.
  const logKeptChains = (error: unknown): void =>
    options.log.debug('Keeping flushed chains until the nat table can be read', {
      family: `IPv${options.family}`,
      err: messageOf(error),
    })
  const install = async (built: BuiltRuleset, isFullSync: boolean, isRoutine: boolean): Promise<WrittenRuleCounts> => {
    const { ruleset } = built
    const { epoch, toRuleset } = await (prefetchedRules ?? loadInstalledRules(isFullSync))
    prefetchedRules = undefined
    const before = await toRuleset(isRoutine ? installed : undefined)
    // The kernel's state is unknown until the restore succeeds, so after a failure the next sync reads it back.
    installed = undefined
    // `planRestore` turns the difference into a list of iptables-restore transactions, called steps.
    const batching = isFullSync && reader.mayHaveUnknownChains() ? { batchRules: rewriteBatchRules(built) } : {}
    const plan = planRestore(before, ruleset, { backend: options.variant, ...batching })
    const { steps, deletion } = reader.mayHaveUnknownChains()
      ? separateChainDeletion(plan)
      : { steps: plan, deletion: undefined }
    const writtenRuleCounts = await applySteps(steps, options)
    if (deletion !== undefined) await applySteps([deletion], options).catch(logKeptChains)
    installed = ruleset
    // A full sync has compared every chain, like a whole round of the audit.
    if (isFullSync) verified.addAll(epoch)
    onFirstListing = undefined
    return writtenRuleCounts
  }
  // Syncs and the audit's reads share a queue, so that each listing belongs to a known ruleset.
  const { enqueue } = createCommandQueue()
  const runAuditTurn = createIptablesAudit(options, verified, (task) => enqueue(() => task(installed)))
  return {
    prefetchInstalledRules(isFullSync) {
      prefetchedRules = loadInstalledRules(isFullSync)
    },
    apply: (built, _options, isFullSync, isRoutine = false) => enqueue(() => install(built, isFullSync, isRoutine)),
    async audit() {
      // With iptables-nft, a sync would restart the read.
      const check = options.variant === 'nft' ? enqueue(reader.hasNatBecomeReadable) : reader.hasNatBecomeReadable()
      if (await check) options.onNatReadable()
      return runAuditTurn()
    },
  }
}

/**
 * Returns the size of the transactions that rewrite an unlisted nat table. The kernel validates the whole table for
 * each, so larger ones are faster. But iptables-restore must look up all chains of a transaction between two foreign
 * commits. The one that fills KUBE-SERVICES names a chain for each Service port, and no other may name more. A batch
 * has fewer than half as many chains as rules.
 */
function rewriteBatchRules({ ports }: BuiltRuleset): number {
  const dispatchedChains = ports.filter(({ endpoints }) => endpoints.hasInternal).length
  return Math.min(10_000, Math.max(2000, 2 * dispatchedChains))
}

/** Runs one iptables-restore transaction per step, in order, and returns the number of rules written per table. */
async function applySteps(
  steps: readonly RestoreStep[],
  { iptables, reusesRestoreProcess }: IptablesBackendOptions,
): Promise<WrittenRuleCounts> {
  const writtenRuleCounts: Record<string, number> = { filter: 0, nat: 0 }
  let pendingRestore: Promise<void> = Promise.resolve()
  for (const step of steps) {
    // Print this step while the kernel applies the previous one. The text must be complete before iptables-restore
    // starts, because it blocks other programs for as long as it holds the xtables lock.
    const input = [...printAndCountChunks(step, writtenRuleCounts)]
    await pendingRestore
    const isSmall = input.reduce((sum, chunk) => sum + chunk.length, 0) <= maxSmallTransactionLength
    pendingRestore =
      reusesRestoreProcess && isSmall ? iptables.restoreInLongLivedProcess(input.join('')) : iptables.restore(input)
    // Avoid an unhandled rejection. The error is thrown where `pendingRestore` is awaited.
    pendingRestore.catch(() => {})
  }
  await pendingRestore
  return writtenRuleCounts
}

/** Yields the text of a step in chunks, and adds the number of its rules to `writtenRuleCounts`. */
function* printAndCountChunks(step: RestoreStep, writtenRuleCounts: Record<string, number>): Generator<string> {
  for (const { text, table, rules } of printStepParts(step, rulesPerChunk)) {
    writtenRuleCounts[table] = (writtenRuleCounts[table] ?? 0) + rules
    yield text
  }
}
