// Reads the iptables filter and nat tables from the kernel, so that a sync can compare them with the wanted rules.
//
// A table is "unreadable" if iptables-save cannot print it, such as when another program has added rules with `nft`, or
// if the read was abandoned. For such a table, the result has only what the proxy shares with other programs: its jumps
// from built-in chains, and KUBE-FIREWALL. The sync then rewrites all of the proxy's own chains in that table, but
// cannot delete stale ones.

import type { Clock, Log } from '@kubewire/daemon-kit'
import { type Chain, parseSave, type Ruleset } from '@kubewire/iptables-gen'
import { chainNames, jumpHooks, printRestoreRule, splitWords } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { type CommitMonitor, noCommitMonitor } from './commit-monitor.ts'
import { type Iptables, unprintableChain } from './iptables.ts'
import { createReadSchedule } from './read-schedule.ts'
import { readTable, type TableReadResult } from './read-table.ts'

export interface InstalledRulesReaderOptions {
  readonly family: IpFamily
  readonly iptables: Pick<Iptables, 'save' | 'hasRule' | 'listChain'>
  readonly monitor?: CommitMonitor
  readonly log: Log
  readonly clock: Pick<Clock, 'nowMs'>
}

/** The result of reading both tables. */
export interface InstalledRules {
  /** The epoch before the read, if both tables could be read. */
  readonly epoch: number | undefined
  /** @param remembered - stands in for a table whose read was abandoned */
  toRuleset(remembered: Ruleset | undefined): Promise<Ruleset>
}

/** Reads the installed rules. An unreadable table is logged once, and again only if it was readable in between. */
export interface InstalledRulesReader {
  /** @param onNatListing - receives the output of iptables-save for the nat table */
  read(onNatListing?: (listing: string) => void): Promise<InstalledRules>
  /**
   * Tries to read a nat table that was unreadable, and reports whether that works now. Returns false without trying if
   * the table was not unreadable, or if the last attempt is too recent.
   */
  hasNatBecomeReadable(): Promise<boolean>
  /** Reports whether the last `toRuleset` may have missed stale chains, because nat could not be listed. */
  mayHaveUnknownChains(): boolean
}

type TableName = 'filter' | 'nat'

/** Creates a reader for one IP family. It runs no command until `read` is called. */
export function createInstalledRulesReader(options: InstalledRulesReaderOptions): InstalledRulesReader {
  const { family, iptables, log, clock, monitor = noCommitMonitor } = options
  const loggedTables = new Set<TableName>()
  const natSchedule = createReadSchedule(clock, monitor)
  let isNatUnreadable = false
  let mayHaveUnknownChains = false
  const tryToRead = async (table: TableName): Promise<TableReadResult> => {
    const startMs = clock.nowMs()
    const readResult = await readTable(iptables, table)
    if (table === 'nat') {
      isNatUnreadable = readResult.kind === 'unreadable'
      natSchedule.record(startMs, isAbandoned(readResult))
    }
    // The monitor logs an abandoned read.
    if (readResult.kind !== 'unreadable') loggedTables.delete(table)
    else if (!readResult.isAbandoned && !loggedTables.has(table)) {
      loggedTables.add(table)
      logUnreadable(table, readResult.reason, options)
    }
    return readResult
  }
  const loadChains = async (table: TableName, readResult: TableReadResult, remembered: Ruleset | undefined) => {
    const rememberedTable = remembered?.tables[table]
    if (isAbandoned(readResult) && rememberedTable !== undefined) return rememberedTable
    if (table === 'nat') mayHaveUnknownChains = readResult.kind === 'unreadable'
    if (readResult.kind === 'unreadable') return findSharedChains(table, options)
    // A table that does not exist is treated as empty.
    const { value, problems } = parseSave(readResult.kind === 'read' ? readResult.listing : '', { family })
    for (const { message } of problems)
      log.warn('Ignoring a line of iptables-save output that cannot be parsed', { message })
    return value.tables[table] ?? new Map<string, Chain>()
  }
  return {
    async read(onNatListing) {
      const epoch = monitor.epoch()
      const [nat, filter] = await Promise.all([tryToRead('nat'), tryToRead('filter')])
      if (nat.kind === 'read') onNatListing?.(nat.listing)
      return {
        epoch: nat.kind === 'read' && filter.kind === 'read' ? epoch : undefined,
        toRuleset: async (remembered) => ({
          family,
          tables: {
            filter: await loadChains('filter', filter, remembered),
            nat: await loadChains('nat', nat, remembered),
          },
        }),
      }
    },
    mayHaveUnknownChains: () => mayHaveUnknownChains,
    async hasNatBecomeReadable() {
      if (!isNatUnreadable || !natSchedule.isDue()) return false
      return (await tryToRead('nat')).kind !== 'unreadable'
    },
  }
}

function isAbandoned(readResult: TableReadResult): boolean {
  return readResult.kind === 'unreadable' && readResult.isAbandoned === true
}

function logUnreadable(table: TableName, err: string, { family, log }: InstalledRulesReaderOptions): void {
  const fields = { family: `IPv${family}`, table, err }
  // Only nat deserves a warning, because its per-Service chains cannot be found and deleted without a listing.
  if (table === 'nat')
    log.warn('Failed to read a table; Services are still updated, but stale chains stay until it can be read', fields)
  else log.info('Failed to read a table; rewriting its chains', fields)
}

/** Finds the proxy's jumps from built-in chains, and KUBE-FIREWALL, in a table that cannot be listed. */
async function findSharedChains(table: TableName, options: InstalledRulesReaderOptions) {
  const { iptables, family } = options
  const chains = new Map<string, Chain>()
  for (const { from, rule } of jumpHooks.filter((hook) => hook.table === table)) {
    if (!(await iptables.hasRule(table, from, splitWords(printRestoreRule(rule, family))))) continue
    chains.set(from, { name: from, rules: [...(chains.get(from)?.rules ?? []), rule], policy: 'ACCEPT' })
  }
  const firewall = table === 'filter' ? await readFirewallChain(options) : undefined
  if (firewall !== undefined) chains.set(firewall.name, firewall)
  return chains
}

async function readFirewallChain({ iptables, family }: InstalledRulesReaderOptions): Promise<Chain | undefined> {
  const name = chainNames.firewall
  const listing = await iptables.listChain('filter', name)
  if (listing === undefined) return undefined
  const rules = listing === unprintableChain ? [] : listing.split('\n').filter((line) => line.startsWith('-A '))
  const { value } = parseSave(['*filter', `:${name} - [0:0]`, ...rules, 'COMMIT\n'].join('\n'), { family })
  return value.tables.filter?.get(name) ?? { name, rules: [] }
}
