// Rules through iptables: the installed ruleset is kept as a model, planned against, and read back on full syncs.

import type { Log } from '@kubewire/daemon-kit'
import {
  auditChain,
  auditTurn,
  type Chain,
  jumpHooks,
  parseSave,
  planRestore,
  printRestoreRule,
  printStepParts,
  type RestoreStep,
  type Ruleset,
  splitWords,
  unprintedTables,
} from '@kubewire/iptables-gen'
import type { IpFamily } from '@kubewire/kube-model'
import { type Iptables, unprintable } from './iptables.ts'
import type { RuleBackend, WrittenRules } from './rule-backend.ts'

/** What the back end works with. */
export interface IptablesBackendOptions {
  readonly family: IpFamily
  readonly iptables: Pick<Iptables, 'save' | 'restore' | 'restoreNext' | 'hasRule' | 'listChain'>
  readonly variant: 'nft' | 'legacy'
  /** Small transactions go to a program that stays. */
  readonly keepsProgram: boolean
  readonly log: Log
  /** Gets the output of iptables-save before the first sync: the rules of an earlier run. */
  readonly onFirstListing?: (listing: string) => void
}

// Rules in a piece of a legacy transaction, about.
const pieceRules = 500

// A program that stays does not keep the memory of a large transaction.
const maxSmallText = 65_536

// Chains of Services in one turn of the audit: every call of the legacy program copies the whole table.
const auditedChains = { nft: 32, legacy: 4 } as const

/** Starts with nothing known about the kernel. */
export function createIptablesBackend(options: IptablesBackendOptions): RuleBackend {
  let installed: Ruleset | undefined
  let reading: Promise<Ruleset> | undefined
  let auditPlace = 0
  let onListed = options.onFirstListing
  let hasSaveFailed = false
  const save = async (): Promise<string> => {
    hasSaveFailed = true
    const saved = await options.iptables.save()
    hasSaveFailed = false
    onListed?.(saved)
    return saved
  }
  const read = (isFull: boolean): Promise<Ruleset> => {
    const known = isFull ? undefined : installed
    const started = known === undefined || hasSaveFailed ? readInstalled(options, save, known) : Promise.resolve(known)
    started.catch(() => {})
    return started
  }
  return {
    mayHaveStaleChains: () => hasSaveFailed,
    prepare(isFull) {
      reading = read(isFull)
    },
    async apply(built, _options, isFull) {
      const before = await (reading ?? read(isFull))
      reading = undefined
      installed = undefined
      const written = await applySteps(planRestore(before, built.ruleset, { backend: options.variant }), options)
      installed = built.ruleset
      onListed = undefined
      return written
    },
    async audit() {
      const audited = installed
      if (audited === undefined) return undefined
      const { due, next } = auditTurn(audited, auditPlace, auditedChains[options.variant])
      auditPlace = next
      for (const one of due) {
        const listing = await options.iptables.listChain(one.table, one.chain.name)
        // A sync came in between: what was read may be of before or after.
        if (installed !== audited) return undefined
        const fault =
          listing === unprintable ? await auditJumps(one, options) : auditChain(one, listing, options.family)
        if (fault !== undefined) return `${one.table} ${one.chain.name}: ${fault}`
      }
      return undefined
    },
  }
}

/** Another program put a native nft rule into the chain. Single jumps can still be found there. */
async function auditJumps(
  { table, chain }: Parameters<typeof auditChain>[0],
  { iptables, family }: IptablesBackendOptions,
): Promise<string | undefined> {
  for (const rule of chain.rules) {
    const text = printRestoreRule(rule, family)
    if (!(await iptables.hasRule(table, chain.name, splitWords(text)))) return `a rule is missing: ${text}`
  }
  return undefined
}

async function readInstalled(
  options: IptablesBackendOptions,
  save: () => Promise<string>,
  known?: Ruleset,
): Promise<Ruleset> {
  const { family, log } = options
  try {
    const saved = await save()
    const unprinted = unprintedTables(saved).find((table) => table === 'nat' || table === 'filter')
    if (unprinted !== undefined) throw new Error(`table ${unprinted} holds rules that iptables-save cannot print`)
    const { value, problems } = parseSave(saved, { family })
    for (const problem of problems)
      log.warn('Ignoring a line of iptables-save output that cannot be parsed', { message: problem.message })
    return value
  } catch (error) {
    // Without the saved state everything is written; chains that are stale stay until it can be read.
    log.error('Failed to execute iptables-save: stale chains will not be deleted', { err: messageOf(error) })
    return known ?? presentJumps(options)
  }
}

async function presentJumps({ iptables, family }: IptablesBackendOptions): Promise<Ruleset> {
  const tables: { filter: Map<string, Chain>; nat: Map<string, Chain> } = { filter: new Map(), nat: new Map() }
  for (const { table, from, rule } of jumpHooks) {
    if (table !== 'filter' && table !== 'nat') continue
    if (!(await iptables.hasRule(table, from, splitWords(printRestoreRule(rule, family))))) continue
    const rules = tables[table].get(from)?.rules ?? []
    tables[table].set(from, { name: from, rules: [...rules, rule], policy: 'ACCEPT' })
  }
  return { family, tables }
}

async function applySteps(
  steps: readonly RestoreStep[],
  { iptables, keepsProgram }: IptablesBackendOptions,
): Promise<WrittenRules> {
  const written: Record<string, number> = { filter: 0, nat: 0 }
  let before: Promise<void> = Promise.resolve()
  for (const step of steps) {
    // The text is made while the kernel works on the step before, and complete before the program starts: it holds the lock
    // that everybody else waits for.
    const input = [...countedPieces(step, written)]
    await before
    const isSmall = input.reduce((sum, piece) => sum + piece.length, 0) <= maxSmallText
    before = keepsProgram && isSmall ? iptables.restoreNext(input.join('')) : iptables.restore(input)
    before.catch(() => {})
  }
  await before
  return written
}

function* countedPieces(step: RestoreStep, written: Record<string, number>): Generator<string> {
  for (const { text, table, rules } of printStepParts(step, pieceRules)) {
    written[table] = (written[table] ?? 0) + rules
    yield text
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
