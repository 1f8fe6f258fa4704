// The data model of the changes to one iptables table, which `diffTable` computes and `planRestore` turns into
// transactions for iptables-restore. Where possible, a change has a `make` function instead of rules, so that they are
// generated only when printed.

import type { IpFamily } from '@kubewire/kube-model'
import type { Chain } from '../ruleset/chain.ts'
import type { Rule } from '../ruleset/rule.ts'
import type { TableName } from '../ruleset/ruleset.ts'

/** A rule, and the chain to insert it into or delete it from. */
export interface RuleInChain {
  readonly chain: string
  readonly rule: Rule
}

/** A group of new chains that jump only to each other and to existing chains. */
export interface NewChainGroup {
  /** The estimated number of rules. */
  readonly ruleCount: number
  make(): readonly Chain[]
}

/** Chains whose rules are replaced entirely. The rules are generated when the transaction is printed. */
export interface RewrittenChains {
  readonly names: readonly string[]
  /** Yields the chains. A large chain may come in consecutive pieces, so that its rules are never all in memory. */
  make(): Iterable<Chain>
}

/** The changes to make to one table. */
export interface TableDiff {
  readonly table: TableName
  /** New chains that nothing jumps to yet. Each group comes after the groups that it jumps to. */
  readonly creates: readonly NewChainGroup[]
  /** Chains that traffic uses, to be flushed or created and then filled. */
  readonly rewrites: readonly RewrittenChains[]
  /** Chains to create if they are missing, without changing their rules. */
  readonly ensures: readonly string[]
  readonly inserts: readonly RuleInChain[]
  /** Rules to delete. */
  readonly deletes: readonly RuleInChain[]
  /** The names of the chains to delete. */
  readonly removes: readonly string[]
}

export interface TableDiffOptions {
  readonly family: IpFamily
}

/** A mutable `TableDiff`, to which the comparisons append. */
export type MutableTableDiff = { -readonly [key in Exclude<keyof TableDiff, 'table'>]: TableDiff[key][number][] }

/** The table that is being compared. `draft` collects its changes. */
export interface TableDiffContext extends TableDiffOptions {
  readonly table: TableName
  readonly draft: MutableTableDiff
}

/** Returns the change that replaces all rules of a chain. */
export function toChainRewrite(chain: Chain): RewrittenChains {
  return { names: [chain.name], make: () => [chain] }
}

export function ruleCountOf(chains: readonly Chain[]): number {
  return chains.reduce((sum, chain) => sum + chain.rules.length, 0)
}
