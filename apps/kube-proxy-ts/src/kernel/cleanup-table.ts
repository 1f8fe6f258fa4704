// Removes kube-proxy's chains, and the jumps to them, from one iptables table. If iptables-save cannot list the table,
// such as when it contains native nft rules, the chains and jumps that have fixed names are removed by name.

import { type CleanupScope, listCleanupChains, listCleanupJumps, planCleanup } from '@kubewire/iptables-gen/internal'
import { keepIfAbandoned } from './commit-monitor.ts'
import type { Iptables, IptablesVariant } from './iptables.ts'
import { IptablesError } from './iptables-errors.ts'
import { isMissingLegacyTable, readTable, type TableReadResult } from './read-table.ts'

/** Rules or other state that a cleanup failed to remove. */
export interface CleanupFailure {
  readonly reason: string
  /** True if only chains remain that have no rules or no jumps to them, so that they match no packets. */
  readonly isUnreferenced?: boolean
  /** True if the table's read was abandoned, so that a later attempt may remove more. */
  readonly isAbandoned?: boolean
  /** True if the process may not read an iptables-legacy table. Whether that has old rules is unknown. */
  readonly isDenied?: boolean
  /** True for an ipset that a rule still uses. It can be removed once that rule is gone. */
  readonly isInUse?: boolean
}

/** Receives the listing of rules that are about to be removed. It is empty if they could not be listed. */
export type RuleListingListener = (listing: string) => void

interface TableCleanup {
  readonly iptables: Iptables
  readonly variant: IptablesVariant
  readonly table: string
  /** `all` removes every chain of the proxy. `obsolete` removes only those of IPVS and userspace mode. */
  readonly scope: CleanupScope
  /** The result of reading the table, if the caller has it already. */
  readonly readResult?: TableReadResult | undefined
}

/** Converts an error thrown by a cleanup into a list with one failure. */
export function toCleanupFailures(error: unknown): readonly CleanupFailure[] {
  return [{ reason: error instanceof Error ? error.message : String(error) }]
}

/** Reports whether packets may still reach any of the rules that were not removed. */
export function mayLeaveActiveRules(failures: readonly CleanupFailure[]): boolean {
  return failures.some(({ isUnreferenced }) => !isUnreferenced)
}

/**
 * Removes the rules in `scope`, and resolves to what could not be removed. Never rejects, and never creates a missing
 * table.
 */
export async function cleanUpTable(
  cleanup: TableCleanup,
  onRulesListed?: RuleListingListener,
): Promise<readonly CleanupFailure[]> {
  const { iptables, variant, table, scope } = cleanup
  try {
    if (await isMissingLegacyTable(iptables.family, variant, table)) return []
    const readResult = cleanup.readResult ?? (await readTable(iptables, table))
    if (readResult.kind === 'absent') return []
    if (readResult.kind === 'unreadable') {
      const failures = await cleanUpUnreadable(cleanup, readResult.reason, onRulesListed)
      return readResult.isAbandoned ? failures.map((failure) => ({ ...failure, isAbandoned: true })) : failures
    }
    // The plan is input for iptables-restore, and is empty if there is nothing to remove.
    const plan = planCleanup(readResult.listing, scope)
    if (plan === '') return []
    onRulesListed?.(readResult.listing)
    await iptables.restore([plan]).catch(async (error: unknown) => {
      // If a chain cannot be deleted, at least delete the jumps, so that the old rules become inactive.
      await deleteJumps(cleanup)
      throw error
    })
    return []
  } catch (error) {
    if (variant === 'legacy' && error instanceof IptablesError && error.isDenied)
      return [{ reason: `iptables-legacy needs CAP_NET_RAW and CAP_NET_ADMIN: ${error.message}`, isDenied: true }]
    return toCleanupFailures(error)
  }
}

async function cleanUpUnreadable(
  cleanup: TableCleanup,
  reason: string,
  onRulesListed?: RuleListingListener,
): Promise<readonly CleanupFailure[]> {
  const { iptables, variant, table, scope } = cleanup
  const chains: string[] = []
  for (const chain of listCleanupChains(table, scope)) {
    const listing = await iptables.listChain(table, chain).catch(keepIfAbandoned)
    if (listing === undefined) continue
    chains.push(chain)
    // The chain has native nft rules, or its read was abandoned, if there is no text.
    onRulesListed?.(typeof listing === 'string' ? listing : '')
  }
  if (chains.length === 0) return []
  await deleteJumps(cleanup)
  const tableDescription = `table ${table} of iptables-${variant} (IPv${iptables.family})`
  const unreferencedFailure = [{ reason: `${tableDescription} cannot be read: ${reason}`, isUnreferenced: true }]
  // In nat, iptables mode has per-Service chains, whose names are unknown without a listing. Its other chains stay too,
  // so that a later attempt notices them. All other chains have fixed names and can be deleted.
  const deletedScope = table === 'nat' ? 'obsolete' : scope
  // Build a minimal listing that declares these chains, and plan their removal from it.
  const declarations = `*${table}\n${chains.map((chain) => `:${chain} - [0:0]\n`).join('')}`
  const plan = planCleanup(declarations, deletedScope)
  if (plan === '') return unreferencedFailure
  try {
    // Declaring the chains flushes them. That releases the ipsets of IPVS mode even if a chain cannot be deleted.
    await iptables.restore([`${declarations}COMMIT\n`])
    await iptables.restore([plan])
    return deletedScope === scope ? [] : unreferencedFailure
  } catch {
    return unreferencedFailure
  }
}

// A jump rule may have duplicates, and each `iptables -D` deletes only one. This bounds the loop.
const maxDuplicateJumps = 100

async function deleteJumps({ iptables, table, scope }: TableCleanup): Promise<void> {
  for (const { fromChain, args } of listCleanupJumps(table, iptables.family, scope))
    for (let deleted = 0; await iptables.hasRule(table, fromChain, args); deleted++) {
      if (deleted === maxDuplicateJumps)
        throw new Error(`the jump from ${table} ${fromChain} to ${args.at(-1)} was not deleted`)
      await iptables.deleteRule(table, fromChain, args)
    }
}
