// Reads a single iptables table, and tells a missing one from an unreadable one. Tables are read separately, so that
// another program's native nft rules in one table do not make the others unreadable.

import { readFile } from 'node:fs/promises'
import { isResourceExhaustion } from '@kubewire/daemon-kit/internal'
import { unprintedTables } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { AbandonedReadError } from './commit-monitor.ts'
import type { Iptables, IptablesVariant } from './iptables.ts'
import { IptablesError } from './iptables-errors.ts'

/** The result of reading a table. An unreadable table may contain any rule, so it must never be treated as empty. */
export type TableReadResult =
  | { readonly kind: 'read'; readonly listing: string }
  | { readonly kind: 'absent' }
  | { readonly kind: 'unreadable'; readonly reason: string; readonly isAbandoned?: true }

/**
 * Reads a table with iptables-save, and never rejects. iptables-legacy creates a missing table as a side effect. To
 * avoid that, check `isMissingLegacyTable` first.
 */
export async function readTable(iptables: Pick<Iptables, 'save'>, table: string): Promise<TableReadResult> {
  try {
    const listing = await iptables.save(table)
    if (!unprintedTables(listing).includes(table)) return { kind: 'read', listing }
    return { kind: 'unreadable', reason: 'it contains native nft rules, which iptables-save cannot print' }
  } catch (error) {
    if (error instanceof AbandonedReadError) return { kind: 'unreadable', reason: error.message, isAbandoned: true }
    // The table counts as absent if iptables is not installed, or if the kernel lacks the variant, IP family or table.
    const isAbsent = error instanceof IptablesError && ['IPT_MISSING', 'IPT_UNSUPPORTED'].includes(error.code)
    if (isAbsent) return { kind: 'absent' }
    return { kind: 'unreadable', reason: error instanceof Error ? error.message : String(error) }
  }
}

/**
 * Reports whether an iptables-legacy table is missing, by reading /proc. Any iptables-legacy command would create the
 * table, and iptables-nft prints a warning once a legacy table exists. Always false for iptables-nft. A table also
 * counts as missing if the process may not read the list in /proc.
 */
export async function isMissingLegacyTable(
  family: IpFamily,
  variant: IptablesVariant,
  table: string,
): Promise<boolean> {
  if (variant !== 'legacy') return false
  const file = `/proc/net/${family === 4 ? 'ip' : 'ip6'}_tables_names`
  const names = await readFile(file, 'utf8').catch((error) => {
    // Running out of memory or file descriptors does not show that the file is missing.
    if (isResourceExhaustion(error)) throw error
    return ''
  })
  return !names.split('\n').includes(table)
}
