// The daemon's builder and planners for one set of options. The daemon keeps no rules, because it prints only what
// differs. `generateRules` may have to print everything, so here the rules of a Service live as long as its facts.

import type { WithProblems } from '@kubewire/kube-model'
import { keepingNftTables } from './nftables/build-table.ts'
import type { NftOptions } from './nftables/nft-options.ts'
import { keepingNftLoads } from './nftables/plan-load.ts'
import { planNftReload } from './nftables/plan-reload.ts'
import { oncePer } from './once-per.ts'
import { planRestore } from './plan/plan.ts'
import { printEdit } from './plan/print-step.ts'
import { type BuiltRuleset, createRulesetBuilder, type ProxySnapshot } from './proxy/build-ruleset.ts'
import type { Chain } from './ruleset/chain.ts'
import { type Part, type PartMaker, PartTable } from './ruleset/part-table.ts'
import { parseSave } from './text/parse-save.ts'
import { restoreWords } from './text/print-rule.ts'
import { unprintedTables } from './text/unprinted-tables.ts'

/** Its results do not depend on what it has built before. */
export interface RulesEngine {
  readonly options: NftOptions
  build(snapshot: ProxySnapshot): BuiltRuleset
  printIptables(built: BuiltRuleset, installed: string): WithProblems<string>
  printNftables(built: BuiltRuleset, installed: string): string
}

/** Creates one with an empty memory. */
export function createRulesEngine(options: NftOptions): RulesEngine {
  const { family } = options
  const builder = createRulesetBuilder()
  const [tableOf, printLoad] = [keepingNftTables(options), keepingNftLoads(family)]
  // Joined, because a string that was added to keeps all its pieces.
  const printChain = oncePer(({ name, rules }: Chain) =>
    [...rules.map((rule) => `-A ${name}${restoreWords(rule, family)}`), ''].join('\n'),
  )
  const keeping = oncePer((maker: PartMaker<Part>) => ({
    ...maker,
    own: oncePer(maker.own),
    shared: oncePer(maker.shared),
  }))
  let wasLarge: boolean | undefined
  return {
    options,
    build(snapshot) {
      const built = builder.build(snapshot, options)
      // Unchanged Services would keep the comments of the other size.
      const rewritesAll = wasLarge === !built.isLargeCluster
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
        table instanceof PartTable ? new PartTable(keeping(table.maker), table.frame, table.parts) : table,
      ])
      // The plan for iptables-legacy is a single transaction, which iptables-nft loads too.
      const [step] = planRestore(saved.value, { family, tables: Object.fromEntries(tables) }, { backend: 'legacy' })
      const texts = (step?.edits ?? []).map((edit) => {
        let text = ''
        for (const part of printEdit(edit, family, Number.POSITIVE_INFINITY, printChain)) text += part.text
        // New chains are planned by estimate, so a table may turn out to need nothing.
        return text === `*${edit.table}\nCOMMIT\n` ? '' : text
      })
      return { value: texts.join(''), problems: saved.problems }
    },
    printNftables: ({ ports }, installed) => planNftReload(installed, tableOf(ports), printLoad),
  }
}
