// Builds the static part of the filter and nat tables: the built-in chains with kube-proxy's jumps, and the shared
// chains, such as KUBE-SERVICES, with the rules that do not depend on any Service.
//
// A "section" is a function that generates one kind of rule. In each chain, the rules of `leadingStaticSections`
// precede the rules of Services, and those of `trailingStaticSections` follow them. `jumpHooks` lists the jumps from
// built-in chains.

import { deepEqual } from '@kubewire/kube-model'
import type { StaticChain, StaticChains } from '../ruleset/part-table.ts'
import type { Rule } from '../ruleset/rule.ts'
import { chainNames } from './chain-names.ts'
import { jumpHooks } from './sections/jump-hooks.ts'
import { leadingStaticSections, trailingStaticSections } from './sections/registry.ts'
import type { SectionContext, StaticSection } from './sections/section.ts'

/** The static chains of each table. */
export interface StaticTables {
  readonly filter: StaticChains
  readonly nat: StaticChains
}

// The chains that exist even without rules, because kube-proxy declares them in every run of iptables-restore.
const alwaysDeclaredChains = {
  filter: [
    chainNames.services,
    chainNames.externalServices,
    chainNames.forward,
    chainNames.nodePorts,
    chainNames.proxyFirewall,
  ],
  nat: [chainNames.services, chainNames.nodePorts, chainNames.postrouting, chainNames.markMasq],
} as const

/**
 * Builds the static chains. If they equal `previousTables`, it returns that object, so that callers can compare by
 * identity.
 */
export function buildStaticTables(context: SectionContext, previousTables: StaticTables | undefined): StaticTables {
  const leading = runSections(leadingStaticSections, context)
  const trailing = runSections(trailingStaticSections, context)
  const tables = {
    filter: buildStaticChains('filter', leading, trailing),
    nat: buildStaticChains('nat', leading, trailing),
  }
  return previousTables !== undefined && deepEqual(previousTables, tables) ? previousTables : tables
}

/** Rules by table and chain name, with keys such as `nat KUBE-SERVICES`. */
type RulesByChain = ReadonlyMap<string, readonly Rule[]>

/** Builds one table's built-in chains, the chains that they jump to, and the `alwaysDeclaredChains`. */
function buildStaticChains(table: 'filter' | 'nat', leading: RulesByChain, trailing: RulesByChain): StaticChains {
  const chains = new Map<string, StaticChain>(builtInChains[table])
  const targets = jumpHooks.filter((hook) => hook.table === table).map((hook) => hook.to)
  for (const name of [...targets, ...alwaysDeclaredChains[table]]) {
    const key = `${table} ${name}`
    chains.set(name, { name, leadingRules: leading.get(key) ?? [], trailingRules: trailing.get(key) ?? [] })
  }
  return chains
}

/** Calls the sections in order, and groups their rules by `table chain`. */
function runSections(sections: readonly StaticSection[], context: SectionContext): RulesByChain {
  const rulesByChain = new Map<string, Rule[]>()
  for (const section of sections) {
    for (const { table, name, rules } of section(context)) {
      const key = `${table} ${name}`
      rulesByChain.set(key, [...(rulesByChain.get(key) ?? []), ...rules])
    }
  }
  return rulesByChain
}

// Each jump is inserted at the head of its chain, so the chain has them in the reverse order of `jumpHooks`.
function buildBuiltInChains(table: 'filter' | 'nat'): StaticChains {
  const chains = new Map<string, StaticChain>()
  for (const { from, rule } of jumpHooks.filter((hook) => hook.table === table))
    chains.set(from, {
      name: from,
      leadingRules: [rule, ...(chains.get(from)?.leadingRules ?? [])],
      trailingRules: [],
      policy: 'ACCEPT',
    })
  return chains
}

const builtInChains = {
  filter: buildBuiltInChains('filter'),
  nat: buildBuiltInChains('nat'),
} as const
