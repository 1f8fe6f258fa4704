// Reads the iptables filter and nat tables from the kernel, so that a sync can compare them with the wanted rules.
//
// A table is "unreadable" if iptables-save cannot print it, such as when another program has added rules with `nft`.
// For such a table, the result has only the proxy's jumps from built-in chains, such as PREROUTING to KUBE-SERVICES.
// The sync then rewrites all of the proxy's chains in that table, but cannot delete stale ones.

import type { Clock, Log } from '@kubewire/daemon-kit'
import { type Chain, jumpHooks, parseSave, printRestoreRule, type Ruleset, splitWords } from '@kubewire/iptables-gen'
import type { IpFamily } from '@kubewire/kube-model'
import type { Iptables } from './iptables.ts'
import { readTable, type TableReadResult } from './read-table.ts'

export interface InstalledRulesReaderOptions {
  readonly family: IpFamily
  readonly iptables: Pick<Iptables, 'save' | 'hasRule'>
  readonly log: Log
  readonly clock: Pick<Clock, 'nowMs'>
}

/** Reads the installed rules. An unreadable table is logged once, and again only if it was readable in between. */
export interface InstalledRulesReader {
  /** @param onNatListing - receives the output of iptables-save for the nat table */
  read(onNatListing?: (listing: string) => void): Promise<Ruleset>
  /**
   * Tries to read a nat table that was unreadable, and reports whether that works now. Returns false without trying if
   * the table was not unreadable, or if the last attempt is too recent: attempts may take at most 1% of the time.
   */
  hasNatBecomeReadable(): Promise<boolean>
}

type TableName = 'filter' | 'nat'

/** Creates a reader for one IP family. It runs no command until `read` is called. */
export function createInstalledRulesReader(options: InstalledRulesReaderOptions): InstalledRulesReader {
  const { family, iptables, log, clock } = options
  // Maps each unreadable table to the earliest time for another attempt.
  const retryAtMs = new Map<TableName, number>()
  const tryToRead = async (table: TableName): Promise<TableReadResult> => {
    const startMs = clock.nowMs()
    const readResult = await readTable(iptables, table)
    if (readResult.kind !== 'unreadable') retryAtMs.delete(table)
    else {
      if (!retryAtMs.has(table)) logUnreadable(table, readResult.reason, options)
      // Keep attempts to 1% of the time: if this one took 2 s, the next may start 200 s after its start.
      retryAtMs.set(table, startMs + 100 * (clock.nowMs() - startMs))
    }
    return readResult
  }
  const loadChains = async (table: TableName, readResult: TableReadResult) => {
    if (readResult.kind === 'unreadable') return findInstalledJumps(table, options)
    // A table that does not exist is treated as empty.
    const { value, problems } = parseSave(readResult.kind === 'read' ? readResult.listing : '', { family })
    for (const { message } of problems)
      log.warn('Ignoring a line of iptables-save output that cannot be parsed', { message })
    return value.tables[table] ?? new Map<string, Chain>()
  }
  return {
    async read(onNatListing) {
      const [nat, filter] = await Promise.all([tryToRead('nat'), tryToRead('filter')])
      if (nat.kind === 'read') onNatListing?.(nat.listing)
      return { family, tables: { filter: await loadChains('filter', filter), nat: await loadChains('nat', nat) } }
    },
    async hasNatBecomeReadable() {
      const dueMs = retryAtMs.get('nat')
      if (dueMs === undefined || clock.nowMs() < dueMs) return false
      return (await tryToRead('nat')).kind !== 'unreadable'
    },
  }
}

function logUnreadable(table: TableName, err: string, { family, log }: InstalledRulesReaderOptions): void {
  const fields = { family: `IPv${family}`, table, err }
  // Only nat deserves a warning, because its per-Service chains cannot be found and deleted without a listing.
  if (table === 'nat')
    log.warn('Failed to read a table; Services are still updated, but stale chains stay until it can be read', fields)
  else log.info('Failed to read a table; rewriting its chains', fields)
}

/**
 * Uses `iptables -C` to find which of the proxy's jumps from built-in chains exist in a table that cannot be listed.
 */
async function findInstalledJumps(table: TableName, { iptables, family }: InstalledRulesReaderOptions) {
  const chains = new Map<string, Chain>()
  for (const { from, rule } of jumpHooks.filter((hook) => hook.table === table)) {
    if (!(await iptables.hasRule(table, from, splitWords(printRestoreRule(rule, family))))) continue
    chains.set(from, { name: from, rules: [...(chains.get(from)?.rules ?? []), rule], policy: 'ACCEPT' })
  }
  return chains
}
