// Computes the difference between an installed and a desired iptables table. `planRestore` turns it into one or more
// transactions for iptables-restore.
//
// A table has one of two forms, which decide how it is compared. A plain `Table`, such as one read from the kernel,
// maps names to chains. A `PartTable` is generated from Services, and creates its rules only on demand.

import { PartTable } from '../ruleset/part-table.ts'
import type { Table, TableName } from '../ruleset/ruleset.ts'
import { diffGeneratedTables } from './diff-generated.ts'
import type { MutableTableDiff, TableDiff, TableDiffContext, TableDiffOptions } from './diff-model.ts'
import { diffPlainTables, diffPlainWithGenerated } from './diff-plain.ts'

/**
 * Returns the changes that turn `installed` into `wanted`, or `undefined` if there are none. Without `wanted`, the
 * table is left as it is.
 */
export function diffTable(
  table: TableName,
  installed: Table | undefined,
  wanted: Table | undefined,
  options: TableDiffOptions,
): TableDiff | undefined {
  if (wanted === undefined || wanted === installed) return undefined
  const draft: MutableTableDiff = { creates: [], rewrites: [], ensures: [], inserts: [], deletes: [], removes: [] }
  const context: TableDiffContext = { ...options, table, draft }
  if (!(wanted instanceof PartTable)) diffPlainTables(installed ?? new Map(), wanted, context)
  else if (installed instanceof PartTable) diffGeneratedTables(installed, wanted, context)
  else diffPlainWithGenerated(installed ?? new Map(), wanted, context)
  const isEmpty = Object.values(draft).every((list) => list.length === 0)
  return isEmpty ? undefined : { table, ...draft }
}
