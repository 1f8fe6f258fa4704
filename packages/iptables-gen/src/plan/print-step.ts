// Prints the input for one run of `iptables-restore --noflush`, either whole or in chunks for streaming. Such a run is
// called a transaction or `RestoreStep`, and has one `TableEdit` for each table that it changes.

import { compareText, type IpFamily } from '@kubewire/kube-model'
import type { TableName } from '../ruleset/ruleset.ts'
import { printRestoreChain } from '../text/print-restore.ts'
import { printRestoreRule } from '../text/print-rule.ts'
import type { RestoreStep, TableEdit } from './plan.ts'

/** A chunk ("part") of a transaction's text, with its table and the number of rules that it writes. */
export interface StepPart {
  readonly text: string
  readonly table: TableName
  readonly rules: number
}

/** Prints one transaction as input for `iptables-restore --noflush`, with the chain declarations sorted. */
export function printStep(step: RestoreStep): string {
  return [...printStepParts(step)].map(({ text }) => text).join('')
}

/**
 * Prints a transaction lazily in chunks, so that iptables-restore can read one chunk while the next is generated.
 *
 * @param rulesPerChunk - the approximate number of rules in a chunk. iptables-nft is fastest if chains are declared in
 * order of name, but they are sorted only within a chunk, so many chunks make it about 10% slower. Legacy iptables is
 * not affected.
 */
export function* printStepParts(
  { edits, family }: RestoreStep,
  rulesPerChunk: number = Number.POSITIVE_INFINITY,
): Generator<StepPart> {
  for (const edit of edits) yield* printTableEditParts(edit, family, rulesPerChunk)
}

/**
 * Prints one table's section of a transaction, from `*table` to `COMMIT`, in chunks of about `rulesPerChunk` rules. The
 * chains in `creates` and `rewrites` come in groups, and a group's `make` generates its chains only when it is printed.
 */
export function* printTableEditParts(
  edit: TableEdit,
  family: IpFamily,
  rulesPerChunk: number,
  printChain: typeof printRestoreChain = printRestoreChain,
): Generator<StepPart> {
  const unfinishedChunk = yield* printDeclarationsAndNewChains(edit, family, rulesPerChunk, printChain)
  yield* printRemainingCommands(unfinishedChunk, edit, family, rulesPerChunk, printChain)
}

/**
 * Prints `*table`, all chain declarations, and the rules of the new chains. Yields the full chunks, and returns the
 * last, unfinished one.
 */
function* printDeclarationsAndNewChains(
  { table, creates, rewrites, ensures, removes }: TableEdit,
  family: IpFamily,
  rulesPerChunk: number,
  printChain: typeof printRestoreChain,
): Generator<StepPart, StepPart> {
  let tableHeader = `*${table}\n`
  // The chains to declare in the current chunk. A declaration (`:NAME - [0:0]`) creates a chain, or flushes an existing
  // one. The first chunk declares missing chains that get no rules (`ensures`), chains that must be empty to be deleted
  // (`removes`), and chains to refill (`rewrites`), to which the new chains (`creates`) may jump.
  let chainsToDeclare = [...ensures, ...removes, ...rewrites.flatMap(({ names }) => names)]
  let lines: string[] = []
  let ruleCount = 0
  for (const { make } of creates) {
    for (const chain of make()) {
      chainsToDeclare.push(chain.name)
      lines.push(printChain(chain, family))
      ruleCount += chain.rules.length
    }
    if (ruleCount < rulesPerChunk) continue
    yield { table, text: printChunk(tableHeader, chainsToDeclare, lines), rules: ruleCount }
    tableHeader = ''
    chainsToDeclare = []
    lines = []
    ruleCount = 0
  }
  return { table, text: printChunk(tableHeader, chainsToDeclare, lines), rules: ruleCount }
}

/** Joins the pieces of a chunk. It sorts `chainsToDeclare` in place. */
function printChunk(tableHeader: string, chainsToDeclare: string[], lines: readonly string[]): string {
  // Sorting without a comparator gives the same order as `compareText`, in a third of the time.
  const declarations = chainsToDeclare.length === 0 ? '' : `:${chainsToDeclare.sort().join(' - [0:0]\n:')} - [0:0]\n`
  // The lines are joined rather than appended one by one, because V8 would keep every appended piece in memory.
  return tableHeader + declarations + lines.join('')
}

/**
 * Continues an unfinished chunk with the rules of the rewritten chains, the single rules to insert and delete, the
 * chains to delete, and `COMMIT`.
 */
function* printRemainingCommands(
  unfinishedChunk: StepPart,
  { table, rewrites, inserts, deletes, removes }: TableEdit,
  family: IpFamily,
  rulesPerChunk: number,
  printChain: typeof printRestoreChain,
): Generator<StepPart> {
  let commands = [unfinishedChunk.text]
  let ruleCount = unfinishedChunk.rules
  for (const { make } of rewrites)
    for (const chain of make()) {
      commands.push(printChain(chain, family))
      ruleCount += chain.rules.length
      if (ruleCount < rulesPerChunk) continue
      yield { table, text: commands.join(''), rules: ruleCount }
      commands = []
      ruleCount = 0
    }
  // Insert before deleting, so that a Service address whose rule changes is never without one.
  for (const { chain, rule } of inserts) commands.push(`-I ${chain} ${printRestoreRule(rule, family)}\n`)
  for (const { chain, rule } of deletes) commands.push(`-D ${chain} ${printRestoreRule(rule, family)}\n`)
  for (const name of removes.toSorted(compareText)) commands.push(`-X ${name}\n`)
  yield { table, text: `${commands.join('')}COMMIT\n`, rules: ruleCount + inserts.length }
}
