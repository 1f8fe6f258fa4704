// Compares whole installed tables with those that a proxy test scenario expects, for `runProxyCase`. A scenario lists
// them under `saved` for iptables, and under `tables` for nftables. The driver wraps the implementation under test, and
// its methods of the same names return what is installed. Each comparison is recorded as one result, a "probe".

import type { CaseDriver } from './case-driver.ts'
import { parseFamily } from './check-rules.ts'
import { chainDifference, isListedChain } from './compare-saved.ts'
import { compareTables } from './compare-tables.ts'
import type { ProbeRecorder } from './probes.ts'
import type { ProxyCase, SavedState } from './proxy-case.ts'

/**
 * Compares the expected chains with the installed ones, both in the form that iptables-save prints. It ignores
 * KUBE-PROXY-CANARY, the kubelet's chains, and empty chains other than KUBE-* among those installed (`isListedChain`).
 */
export async function checkSavedRules(
  driver: CaseDriver,
  expectedRules: SavedState,
  probeName: string,
  probes: ProbeRecorder,
): Promise<void> {
  for (const [family, tables] of Object.entries(expectedRules)) {
    const installed = await driver.saved(parseFamily(family))
    for (const [table, chains] of Object.entries(tables)) {
      await probes.check(`${probeName} ${family} ${table}`, () => {
        const installedChains = new Map(
          [...(installed.get(table) ?? [])].filter(([chain, rules]) => isListedChain(chain, rules)),
        )
        const names = new Set([...Object.keys(chains), ...installedChains.keys()])
        const differences = [...names].flatMap(
          (chain) => chainDifference(table, chain, chains[chain] ?? undefined, installedChains.get(chain)) ?? [],
        )
        return differences.length === 0 ? undefined : differences.join('\n')
      })
    }
  }
}

/** Compares the expected nftables table of each IP family with the installed one, if the driver supports nftables. */
export async function checkNftTables(
  driver: CaseDriver,
  tables: NonNullable<ProxyCase['tables']>,
  probeName: string,
  probes: ProbeRecorder,
): Promise<void> {
  for (const [family, expected] of Object.entries(tables)) {
    if (driver.tables === undefined) probes.skip(`${probeName} ${family}`, 'nftables mode is not run by this driver')
    else
      await probes.check(`${probeName} ${family}`, async () =>
        compareTables(expected, (await driver.tables?.(parseFamily(family))) ?? {}),
      )
  }
}

/** Applies a step's `savedChanges` to a copy of the expected rules. `null` deletes a chain. */
export function applySavedChanges(expectedRules: SavedState, changes: SavedState): SavedState {
  type RulesByChain = Record<string, readonly string[] | null>
  const next = structuredClone(expectedRules) as Record<string, Record<string, RulesByChain>>
  for (const [family, tables] of Object.entries(changes))
    for (const [table, changedChains] of Object.entries(tables)) {
      const chains = next[family]?.[table] ?? {}
      next[family] = { ...next[family], [table]: chains }
      for (const [chain, rules] of Object.entries(changedChains)) {
        if (rules === null) delete chains[chain]
        else chains[chain] = rules
      }
    }
  return next
}
