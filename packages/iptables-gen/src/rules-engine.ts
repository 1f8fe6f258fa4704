// Builds kube-proxy's iptables or nftables rules and prints them, for the library function `generateRules`. That
// function may have to print all rules in each call, so a Service's rules and their text are cached here until the
// Service changes. The daemon, kube-proxy-ts, uses the same builder and planners without this cache, because it prints
// only differences.

import { type IpFamily, quoteFound, type WithProblems } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { createCachingTableBuilder } from './nftables/build-table.ts'
import type { NftOptions } from './nftables/nft-options.ts'
import { createCachingLoadPrinter } from './nftables/plan-load.ts'
import { planNftReload } from './nftables/plan-reload.ts'
import { planRestore, type TableEdit } from './plan/plan.ts'
import { printTableEditParts } from './plan/print-step.ts'
import { type BuiltRuleset, createRulesetBuilder } from './proxy/build-ruleset.ts'
import { chainNames } from './proxy/chain-names.ts'
import type { ProxySnapshot } from './proxy/changed-inputs.ts'
import type { Chain } from './ruleset/chain.ts'
import { type PartGenerator, PartTable, type TablePart } from './ruleset/part-table.ts'
import type { Ruleset } from './ruleset/ruleset.ts'
import { parseSave } from './text/parse-save.ts'
import { printRestoreArguments } from './text/print-rule.ts'
import { unprintedTables } from './text/unprinted-tables.ts'

/** Builds and prints rules for one set of options. Earlier calls affect only its speed, never its results. */
export interface RulesEngine {
  /** The options for both proxy modes. `NftOptions` adds nftables settings to those of iptables mode. */
  readonly options: NftOptions
  build(snapshot: ProxySnapshot): BuiltRuleset
  /**
   * Prints the input for iptables-restore. `installed` is the output of iptables-save, or empty.
   *
   * @throws Error if `installed` says that iptables-save could not print the nat or filter table, or is in another format
   */
  printIptables(built: BuiltRuleset, installed: string): WithProblems<string>
  /** Prints the input for `nft -f`. `installed` is the output of `nft list ruleset`, or empty. */
  printNftables(built: BuiltRuleset, installed: string): string
}

/** Creates an engine with empty caches. */
export function createRulesEngine(options: NftOptions): RulesEngine {
  const { family } = options
  const builder = createRulesetBuilder()
  const buildNftTable = createCachingTableBuilder(options)
  const printLoad = createCachingLoadPrinter(family)
  const printRestoreInput = createCachingRestorePrinter(family)
  // Whether the previous build, if any, had more than `options.largeClusterEndpoints` endpoints. Above that threshold,
  // kube-proxy omits the `-m comment` of per-endpoint rules.
  let wasLargeCluster: boolean | undefined
  return {
    options,
    build(snapshot) {
      const built = builder.build(snapshot, options)
      // Rebuild everything when the cluster crosses that threshold. Otherwise the rules of unchanged Services would
      // keep or omit their comments as before.
      const rewritesAll = wasLargeCluster !== undefined && wasLargeCluster !== built.isLargeCluster
      wasLargeCluster = built.isLargeCluster
      return rewritesAll ? builder.build(snapshot, options, { rewritesAll }) : built
    },
    printIptables({ ruleset }, installed) {
      const unprintedTable = unprintedTables(installed).find((table) => table === 'nat' || table === 'filter')
      if (unprintedTable !== undefined)
        throw new Error(`installed lacks the table ${unprintedTable}: iptables-save cannot print it`)
      // Other text would be read as no rules, and loading the result would duplicate the jumps.
      const content = /^\s*\*/m.test(installed) ? undefined : /^\s*([^#\s].*)/m.exec(installed)?.[1]
      if (content !== undefined)
        throw new Error(`expected the output of iptables-save as installed, got ${quoteFound(content)} and no table`)
      const saved = parseSave(installed, { family })
      return { value: printRestoreInput(saved.value, ruleset), problems: saved.problems }
    },
    printNftables: ({ ports }, installed) => planNftReload(installed, buildNftTable(ports), printLoad),
  }
}

/**
 * Returns a function that prints the iptables-restore input which turns the installed rules into the desired ones. It
 * caches the chains of each Service and their text, by object identity.
 */
function createCachingRestorePrinter(family: IpFamily): (installed: Ruleset, desired: Ruleset) => string {
  // Use `join`, because a string built by appending retains all its pieces in memory.
  const printChain = memoizeByIdentity(({ name, rules }: Chain) =>
    [...rules.map((rule) => `-A ${name}${printRestoreArguments(rule, family)}`), ''].join('\n'),
  )
  // A `PartTable` is an iptables table that stores one "part" for each Service instead of rules. On each read, its
  // generator creates the Service's own chains and its rules in shared chains. `withCache` memoizes both.
  const withCache = memoizeByIdentity((generator: PartGenerator<TablePart>) => ({
    ...generator,
    generateOwnChains: memoizeByIdentity(generator.generateOwnChains),
    generateSharedRules: memoizeByIdentity(generator.generateSharedRules),
  }))
  const withCachedRules = (ruleset: Ruleset): Ruleset => {
    const tables = Object.entries(ruleset.tables).map(([name, table]) => [
      name,
      table instanceof PartTable ? new PartTable(withCache(table.generator), table.staticChains, table.parts) : table,
    ])
    return { family, tables: Object.fromEntries(tables) }
  }
  const printTableEdit = (edit: TableEdit): string => {
    const maxRulesPerChunk = Number.POSITIVE_INFINITY
    let text = ''
    for (const chunk of printTableEditParts(edit, family, maxRulesPerChunk, printChain)) text += chunk.text
    // Omit an edit that has no commands. `planRestore` can return one, because it only estimates the number of rules.
    return text === `*${edit.table}\nCOMMIT\n` ? '' : text
  }
  return (installed, desired) => {
    // The plan for iptables-legacy is a single transaction, which iptables-nft can load too.
    const [transaction] = planRestore(installed, withCachedRules(desired), { backend: 'legacy' })
    return (transaction?.edits ?? []).map(withoutEmptyFirewallChain).map(printTableEdit).join('')
  }
}

/**
 * Omits the creation of an empty KUBE-FIREWALL, and the jumps to it. iptables-restore cannot create a chain without
 * flushing an existing one, and the caller may not have listed the kubelet's rules in it. The kubelet adds its own jumps.
 */
function withoutEmptyFirewallChain(edit: TableEdit): TableEdit {
  if (!edit.ensures.includes(chainNames.firewall)) return edit
  return {
    ...edit,
    ensures: edit.ensures.filter((name) => name !== chainNames.firewall),
    inserts: edit.inserts.filter(
      ({ rule: { target } }) => target?.kind !== 'jump' || target.chain !== chainNames.firewall,
    ),
  }
}
