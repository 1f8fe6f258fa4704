// The data model of all iptables tables in one IP family. A `Ruleset` is generated from Services or parsed from
// iptables-save output. It can then be printed, compared with another one, or used to trace a packet.

import type { IpFamily } from '@kubewire/kube-model'
import type { Chain } from './chain.ts'
import { PartTable } from './part-table.ts'

/** The names of the iptables tables, in the order in which a packet traverses them at the OUTPUT hook. */
export const tableNames = ['raw', 'mangle', 'nat', 'filter', 'security'] as const

/** The name of an iptables table, such as `nat`. */
export type TableName = (typeof tableNames)[number]

/** The chains of one iptables table, by name. */
export type Table = ReadonlyMap<string, Chain>

/** The iptables tables of one IP family. An absent table is empty. */
export interface Ruleset {
  readonly family: IpFamily
  readonly tables: { readonly [name in TableName]?: Table }
}

/** Returns a ruleset without tables, which represents a kernel with no rules. */
export function emptyRuleset(family: IpFamily): Ruleset {
  return { family, tables: {} }
}

/** Counts the rules of a table, excluding those in built-in chains. */
export function countRules(table: Table | undefined): number {
  // A `PartTable` is a `Table` that generates each Service's rules on demand. Iterating over it would be expensive.
  if (table instanceof PartTable) return table.ruleCount
  let count = 0
  // Only built-in chains, such as INPUT, have a policy.
  for (const chain of table?.values() ?? []) if (chain.policy === undefined) count += chain.rules.length
  return count
}
