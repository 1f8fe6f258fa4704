// Plans the iptables-restore transactions that turn the installed ruleset into the desired one. The kube-proxy daemon
// runs them each time it updates the node's rules.
//
// No intermediate state interrupts a Service. New chains are created first, while nothing jumps to them. One
// transaction then switches everything that traffic uses, and unused chains are removed last. A small change is a
// single transaction.
//
// With iptables-nft, the cost of a transaction depends on what it mentions, so unchanged chains are omitted, and large
// dispatch chains such as KUBE-SERVICES are edited rule by rule. With legacy iptables, every transaction copies the
// whole table, so all edits go into one. For these costs, see docs/development/performance-limits.md.

import type { IpFamily } from '@kubewire/kube-model'
import { type Ruleset, type TableName, tableNames } from '../ruleset/ruleset.ts'
import type { NewChainGroup, RewrittenChains, RuleInChain, TableDiff } from './diff-model.ts'
import { diffTable } from './diff-table.ts'

/** The changes that one transaction makes to one table. */
export interface TableEdit {
  readonly table: TableName
  /**
   * Groups of new chains, generated on demand to limit memory use. Each group comes after the groups that it jumps to.
   */
  readonly creates: readonly NewChainGroup[]
  /** Chains to flush or create and then fill, after the new chains. */
  readonly rewrites: readonly RewrittenChains[]
  /** Chains to create if they are missing, without changing their rules. */
  readonly ensures: readonly string[]
  /** Rules to insert at the head of a chain, so that the last one in this list ends up first. */
  readonly inserts: readonly RuleInChain[]
  readonly deletes: readonly RuleInChain[]
  /** Chains to flush and delete. */
  readonly removes: readonly string[]
}

/**
 * One run of iptables-restore. `create` adds chains that are not used yet, `switch` activates the change, and `remove`
 * deletes unused chains.
 */
export interface RestoreStep {
  readonly kind: 'create' | 'switch' | 'remove'
  readonly family: IpFamily
  readonly edits: readonly TableEdit[]
}

/** Options of `planRestore`. */
export interface PlanOptions {
  /** The iptables variant on the node, as `iptables --version` shows it. */
  readonly backend: 'nft' | 'legacy'
  /** The approximate number of rules in each transaction of new chains. The default is 2000. */
  readonly batchRules?: number
}

/**
 * Plans the transactions that turn `installed` into `wanted`. Most programs should call `generateRules` with the option
 * `installed`.
 *
 * The plan touches only the chains of `wanted` and kube-proxy's chains with a hash in their name, such as KUBE-SVC-….
 * It also adds missing jumps to built-in chains. If one ruleset builder produced both rulesets, they share the data of
 * unchanged Services, and planning takes time proportional to the difference.
 *
 * @returns the steps in the order in which to run them, or an empty list if nothing differs
 * @example
 * for (const step of planRestore(emptyRuleset(4), wanted, { backend: 'nft' })) console.log(printStep(step))
 */
export function planRestore(installed: Ruleset, wanted: Ruleset, options: PlanOptions): readonly RestoreStep[] {
  const { family } = wanted
  // `tableNames` is in the order in which a packet traverses the tables. Reversing it puts filter before nat, as in
  // kube-proxy's input to iptables-restore. `diffTable` returns `undefined` for a table that needs no change.
  const diffs = tableNames
    .toReversed()
    .flatMap((table) => diffTable(table, installed.tables[table], wanted.tables[table], { family }) ?? [])
  if (diffs.length === 0) return []
  const { batchRules = 2000 } = options
  const groups = diffs.flatMap(({ table, creates }) => creates.map((chains) => ({ table, chains })))
  // New and unused chains get transactions of their own only with iptables-nft, and only if there are many of them.
  const createsInSwitch = options.backend === 'legacy' || ruleCountOf(groups) <= batchRules
  const removedCount = diffs.reduce((sum, diff) => sum + diff.removes.length, 0)
  // A removal counts as two rules, because it takes one line to flush the chain and one to delete it.
  const removesInSwitch = options.backend === 'legacy' || removedCount <= batchRules / 2
  return [
    ...(createsInSwitch ? [] : inBatches(groups, batchRules).map((batch) => buildCreateStep(batch, family))),
    buildSwitchStep(diffs, family, { withCreates: createsInSwitch, withRemoves: removesInSwitch }),
    ...(removesInSwitch ? [] : [buildRemoveStep(diffs, family)]),
  ]
}

/**
 * Changes a plan to flush unused chains instead of deleting them, and returns their deletion as a step of its own. The
 * kernel rejects a whole transaction if a chain that the plan does not know still jumps to one of them.
 */
export function separateChainDeletion(steps: readonly RestoreStep[]): {
  readonly steps: readonly RestoreStep[]
  readonly deletion: RestoreStep | undefined
} {
  const removals = steps.flatMap(({ edits }) => edits).filter(({ removes }) => removes.length > 0)
  const [firstStep] = steps
  if (firstStep === undefined || removals.length === 0) return { steps, deletion: undefined }
  const flushInstead = (edit: TableEdit): TableEdit => ({
    ...edit,
    rewrites: [...edit.rewrites, { names: edit.removes, make: () => [] }],
    removes: [],
  })
  return {
    steps: steps.map((step) => ({ ...step, edits: step.edits.map(flushInstead) })),
    deletion: buildRemoveStep(removals, firstStep.family),
  }
}

interface ChainGroup {
  readonly table: TableName
  readonly chains: NewChainGroup
}

function ruleCountOf(groups: readonly ChainGroup[]): number {
  return groups.reduce((sum, { chains }) => sum + chains.ruleCount, 0)
}

/** Splits the groups into batches. A batch ends with the group that takes it above `batchRules`. */
function inBatches(groups: readonly ChainGroup[], batchRules: number): readonly (readonly ChainGroup[])[] {
  const batches: ChainGroup[][] = []
  let rules = 0
  for (const group of groups) {
    if (batches.length === 0 || rules > batchRules) {
      batches.push([])
      rules = 0
    }
    batches.at(-1)?.push(group)
    rules += group.chains.ruleCount
  }
  return batches
}

const noEdits = { creates: [], rewrites: [], ensures: [], inserts: [], deletes: [], removes: [] } as const

function buildCreateStep(batch: readonly ChainGroup[], family: IpFamily): RestoreStep {
  const tables = [...new Set(batch.map(({ table }) => table))]
  const createsOf = (table: TableName): readonly NewChainGroup[] =>
    batch.filter((group) => group.table === table).map(({ chains }) => chains)
  return { kind: 'create', family, edits: tables.map((table) => ({ ...noEdits, table, creates: createsOf(table) })) }
}

function buildSwitchStep(
  diffs: readonly TableDiff[],
  family: IpFamily,
  { withCreates, withRemoves }: { readonly withCreates: boolean; readonly withRemoves: boolean },
): RestoreStep {
  const edits = diffs.map(({ table, creates, rewrites, ensures, inserts, deletes, removes }) => ({
    table,
    creates: withCreates ? creates : [],
    rewrites,
    ensures,
    inserts,
    deletes,
    removes: withRemoves ? removes : [],
  }))
  return { kind: 'switch', family, edits }
}

function buildRemoveStep(diffs: readonly TableDiff[], family: IpFamily): RestoreStep {
  const edits = diffs
    .filter((diff) => diff.removes.length > 0)
    .map(({ table, removes }) => ({ ...noEdits, table, removes }))
  return { kind: 'remove', family, edits }
}
