// Checks whether another program has changed the rules of iptables mode. Each turn covers the jumps, the shared chains
// and the chains of the next few Services. It consists of several reads, and syncs may run between them.

import type { Clock } from '@kubewire/daemon-kit'
import { type AuditedChain, auditChain, type Ruleset } from '@kubewire/iptables-gen'
import {
  allowsForeignRules,
  extractChainListings,
  planAuditTurn,
  printRestoreRule,
  splitWords,
} from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { createAuditBudget } from './audit-budget.ts'
import { AbandonedReadError, type CommitMonitor, keepIfAbandoned } from './commit-monitor.ts'
import { type Iptables, type IptablesVariant, unprintableChain } from './iptables.ts'
import { readTable } from './read-table.ts'
import type { VerifiedChains } from './verified-chains.ts'

interface IptablesAuditOptions {
  readonly family: IpFamily
  readonly variant: IptablesVariant
  readonly iptables: Pick<Iptables, 'save' | 'hasRule' | 'listChain'>
  readonly monitor?: CommitMonitor
  readonly clock: Pick<Clock, 'nowMs'>
}

/** Runs `task` while no sync changes the kernel's rules. `installed` is `undefined` after a failed sync. */
type BetweenSyncs = <T>(task: (installed: Ruleset | undefined) => Promise<T>) => Promise<T>

/** Chains that one command lists. */
interface AuditRead {
  readonly name: string
  readonly table: AuditedChain['table']
  readonly targets: readonly AuditedChain[]
}

interface TurnPlan {
  readonly installed: Ruleset
  readonly reads: readonly AuditRead[]
  readonly nextPosition: number
}

const serviceChainsPerTurn = 32

/** Returns a function that runs one turn, and describes the first difference that it finds. */
export function createIptablesAudit(
  options: IptablesAuditOptions,
  verified: VerifiedChains,
  betweenSyncs: BetweenSyncs,
): () => Promise<string | undefined> {
  const budget = createAuditBudget(options.clock)
  let position = 0
  const auditRead = async (read: AuditRead): Promise<string | undefined> => {
    const startMs = options.clock.nowMs()
    const epoch = options.monitor?.epoch()
    const difference = await findDifference(read, options).catch(keepIfAbandoned)
    budget.charge(read.name, startMs)
    if (difference === undefined) verified.add(read.name, epoch)
    return difference instanceof AbandonedReadError ? undefined : difference
  }
  return async () => {
    if (verified.hasAll()) return undefined
    if (position === 0) verified.endRound()
    let plan: TurnPlan | undefined
    let difference: string | undefined
    /** Resolves to whether the turn continues. */
    const runRead = async (index: number, installed: Ruleset | undefined): Promise<boolean> => {
      if (installed === undefined) return false
      // Continue with the new rules after a sync. Starting again would never finish in a busy cluster.
      if (plan?.installed !== installed) plan = planReads(installed, position, options.variant)
      const read = plan.reads[index]
      if (read === undefined) return false
      if (!budget.takeTurn(read.name)) return true
      if (!verified.has(read.name)) difference = await auditRead(read)
      const isLast = read === plan.reads.at(-1)
      if (isLast) position = plan.nextPosition
      return !isLast && difference === undefined
    }
    let index = 0
    while (await betweenSyncs((installed) => runRead(index, installed))) index += 1
    return difference
  }
}

// iptables-legacy copies the whole table in every call, so one iptables-save is cheapest. iptables-nft fetches only the
// chain that it lists, and takes seconds to save a large table.
function planReads(installed: Ruleset, position: number, variant: IptablesVariant): TurnPlan {
  const { due, next } = planAuditTurn(installed, position, serviceChainsPerTurn)
  const reads =
    variant === 'legacy'
      ? (['filter', 'nat'] as const).map((table) => ({
          name: table,
          table,
          targets: due.filter((target) => target.table === table),
        }))
      : due.map((target) => ({ name: `${target.table} ${target.chain.name}`, table: target.table, targets: [target] }))
  return { installed, reads, nextPosition: next }
}

async function findDifference(
  { table, targets }: AuditRead,
  options: IptablesAuditOptions,
): Promise<string | undefined> {
  const { iptables, family } = options
  const names = targets.map(({ chain }) => chain.name)
  const saved = names.length > 1 ? await readTable(iptables, table) : undefined
  // If another program's rule makes iptables-save fail, the proxy's chains can still be listed one by one.
  const listings = saved?.kind === 'read' ? extractChainListings(saved.listing, names) : undefined
  for (const target of targets) {
    const { name } = target.chain
    const listing = listings === undefined ? await iptables.listChain(table, name) : listings.get(name)
    const difference =
      listing === unprintableChain ? await auditUnprintable(target, options) : auditChain(target, listing, family)
    if (difference !== undefined) return `${table} ${name}: ${difference}`
  }
  return undefined
}

/** Audits a chain that iptables cannot list because another program added a rule with `nft`. */
async function auditUnprintable(
  { table, chain }: AuditedChain,
  { iptables, family }: IptablesAuditOptions,
): Promise<string | undefined> {
  if (!allowsForeignRules(chain)) return 'unexpected native nft rule'
  for (const rule of chain.rules) {
    const text = printRestoreRule(rule, family)
    if (!(await iptables.hasRule(table, chain.name, splitWords(text)))) return `a rule is missing: ${text}`
  }
  return undefined
}
