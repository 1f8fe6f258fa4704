// Combines the ruleset builder and planners of kube-proxy-ts for `generateRules`, and adds caches. kube-proxy-ts prints
// only differences and so does not keep generated rules. `generateRules` may have to print everything in each call, so
// here a Service's rules and their text are cached until the Service changes.

import type { WithProblems } from '@kubewire/kube-model'
import { createCachingTableBuilder } from './nftables/build-table.ts'
import type { NftOptions } from './nftables/nft-options.ts'
import { createCachingLoadPrinter } from './nftables/plan-load.ts'
import { planNftReload } from './nftables/plan-reload.ts'
import { oncePer } from './once-per.ts'
import { planRestore } from './plan/plan.ts'
import { printEdit } from './plan/print-step.ts'
import { type BuiltRuleset, createRulesetBuilder, type ProxySnapshot } from './proxy/build-ruleset.ts'
import type { Chain } from './ruleset/chain.ts'
import { type PartMaker, PartTable, type TablePart } from './ruleset/part-table.ts'
import { parseSave } from './text/parse-save.ts'
import { printRestoreArguments } from './text/print-rule.ts'
import { unprintedTables } from './text/unprinted-tables.ts'

/** Builds and prints rules for one set of options. Earlier calls affect only its speed, never its results. */
export interface RulesEngine {
  readonly options: NftOptions
  build(snapshot: ProxySnapshot): BuiltRuleset
  printIptables(built: BuiltRuleset, installed: string): WithProblems<string>
  printNftables(built: BuiltRuleset, installed: string): string
}

/** Creates an engine with empty caches. */
export function createRulesEngine(options: NftOptions): RulesEngine {
  const { family } = options
  const builder = createRulesetBuilder()
  const tableOf = createCachingTableBuilder(options)
  const printLoad = createCachingLoadPrinter(family)
  // Use `join`, because a string built by appending retains all its pieces in memory.
  const printChain = oncePer(({ name, rules }: Chain) =>
    [...rules.map((rule) => `-A ${name}${printRestoreArguments(rule, family)}`), ''].join('\n'),
  )
  // A `PartMaker` generates a Service's own chains (`own`), and its rules in the chains that all Services use, such as
  // KUBE-SERVICES (`shared`). This wrapper caches both.
  const cachingMaker = oncePer((maker: PartMaker<TablePart>) => ({
    ...maker,
    own: oncePer(maker.own),
    shared: oncePer(maker.shared),
  }))
  // Whether the previous build was above `largeClusterEndpoints`, where rules lose their comments. Initially
  // `undefined`.
  let wasLarge: boolean | undefined
  return {
    options,
    build(snapshot) {
      const built = builder.build(snapshot, options)
      // Rebuild everything when the cluster crosses that threshold. Otherwise the rules of unchanged Services would
      // keep or omit their comments as before.
      const rewritesAll = wasLarge !== undefined && wasLarge !== built.isLargeCluster
      wasLarge = built.isLargeCluster
      return rewritesAll ? builder.build(snapshot, options, { rewritesAll }) : built
    },
    printIptables({ ruleset }, installed) {
      const unprinted = unprintedTables(installed).find((table) => table === 'nat' || table === 'filter')
      if (unprinted !== undefined)
        throw new Error(`installed lacks the table ${unprinted}: iptables-save cannot print it`)
      const saved = parseSave(installed, { family })
      const tables = Object.entries(ruleset.tables).map(([name, table]) => [
        name,
        table instanceof PartTable ? new PartTable(cachingMaker(table.maker), table.staticChains, table.parts) : table,
      ])
      // The plan for iptables-legacy is a single transaction, which iptables-nft can load too.
      const [step] = planRestore(saved.value, { family, tables: Object.fromEntries(tables) }, { backend: 'legacy' })
      const texts = (step?.edits ?? []).map((edit) => {
        let text = ''
        for (const part of printEdit(edit, family, Number.POSITIVE_INFINITY, printChain)) text += part.text
        // The planner only estimates how many rules a new chain has, so it may plan an edit that prints nothing.
        return text === `*${edit.table}\nCOMMIT\n` ? '' : text
      })
      return { value: texts.join(''), problems: saved.problems }
    },
    printNftables: ({ ports }, installed) => planNftReload(installed, tableOf(ports), printLoad),
  }
}
