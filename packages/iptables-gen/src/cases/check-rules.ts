// Checks the iptables rules that a proxy test scenario lists under `chains`, `rules`, `absent` and `ruleset`, for
// `runProxyCase`. The driver wraps the implementation under test, and `driver.saved` returns its installed rules as
// iptables-save prints them. Each check, called a probe, returns `undefined` if it passes, and otherwise a message.

import type { CaseDriver } from './case-driver.ts'
import {
  chainDifference,
  isListedChain,
  readSaved,
  ruleToSaveForm,
  type SavedTables,
  toSaveForm,
} from './compare-saved.ts'
import type { ProbeRecorder } from './probes.ts'
import type { ProxyCase } from './proxy-case.ts'

/**
 * Checks the installed iptables rules against whole `chains`, single `rules`, chains or text that must be `absent`, and
 * a complete `ruleset`. `probeNamePrefix` starts the probe names: empty at the top level, or such as `steps[1].`.
 */
export async function checkRules(
  driver: CaseDriver,
  scenario: Pick<ProxyCase, 'chains' | 'rules' | 'absent' | 'ruleset'>,
  probeNamePrefix: string,
  probes: ProbeRecorder,
): Promise<void> {
  for (const [i, expected] of (scenario.chains ?? []).entries())
    await probes.check(`${probeNamePrefix}chains[${i}] ${expected.table} ${expected.chain}`, () =>
      checkChain(driver, expected),
    )
  for (const [i, expected] of (scenario.rules ?? []).entries())
    await probes.check(`${probeNamePrefix}rules[${i}] ${expected.table}`, () => checkRule(driver, expected))
  for (const [i, absence] of (scenario.absent ?? []).entries())
    await probes.check(`${probeNamePrefix}absent[${i}]`, () => checkAbsence(driver, absence))
  for (const [family, text] of Object.entries(scenario.ruleset ?? {}))
    await probes.check(`ruleset ${family}`, async () => {
      const ipFamily = parseFamily(family)
      return rulesetDifference(readSaved(toSaveForm(text, ipFamily)), await driver.saved(ipFamily))
    })
}

/** One entry of a scenario's list `chains`, `rules` or `absent`. */
type EntryOf<List extends 'chains' | 'rules' | 'absent'> = NonNullable<ProxyCase[List]>[number]

async function checkChain(driver: CaseDriver, expected: EntryOf<'chains'>): Promise<string | undefined> {
  const { table, chain, rules, saved: recordedSaveForm } = expected
  const family = parseFamily(expected.family)
  const expectedLines = recordedSaveForm ?? rules.map((rule) => ruleToSaveForm(table, rule, family))
  const installed = await driver.saved(family)
  return chainDifference(table, chain, expectedLines, installed.get(table)?.get(chain))
}

async function checkRule(driver: CaseDriver, expected: EntryOf<'rules'>): Promise<string | undefined> {
  const { table, rule, saved: recordedSaveForm } = expected
  const family = parseFamily(expected.family)
  const acceptedForms = [rule, recordedSaveForm, ruleToSaveForm(table, rule, family)]
  const installed = await driver.saved(family)
  const isInstalled = linesOf(installed, table).some((line) => acceptedForms.includes(line))
  return isInstalled ? undefined : `missing: ${recordedSaveForm ?? rule}`
}

async function checkAbsence(driver: CaseDriver, absence: EntryOf<'absent'>): Promise<string | undefined> {
  const { table, chain } = absence
  const installed = await driver.saved(parseFamily(absence.family))
  if (chain !== undefined && installed.get(table)?.has(chain)) return `${table} ${chain} exists`
  const forbiddenText = absence.contains ?? absence.rule
  if (forbiddenText === undefined) return undefined
  const offendingLine = linesOf(installed, table).find((line) => line.includes(forbiddenText))
  return offendingLine === undefined ? undefined : `found ${offendingLine}`
}

// Compares the KUBE-* chains in the scenario's `ruleset` (the iptables-restore input of the first sync) with the
// installed ones. Both missing and extra chains count.
function rulesetDifference(expected: SavedTables, installed: SavedTables): string | undefined {
  const differences: string[] = []
  for (const table of ['filter', 'nat']) {
    const chains = new Set([...(expected.get(table)?.keys() ?? []), ...(installed.get(table)?.keys() ?? [])])
    for (const chain of chains) {
      const installedRules = installed.get(table)?.get(chain)
      // `isListedChain` excludes KUBE-PROXY-CANARY and the kubelet's chains.
      if (!chain.startsWith('KUBE-') || !isListedChain(chain, installedRules ?? [])) continue
      const expectedRules = expected.get(table)?.get(chain)
      // kube-proxy creates KUBE-FIREWALL outside the iptables-restore input, so `ruleset` may lack it if it is empty.
      const isEmptyFirewall = chain === 'KUBE-FIREWALL' && (installedRules?.length ?? 0) === 0
      if (isEmptyFirewall && expectedRules === undefined) continue
      const difference = chainDifference(table, chain, expectedRules, installedRules)
      if (difference !== undefined) differences.push(difference)
    }
  }
  return differences.length === 0 ? undefined : differences.join('\n')
}

/** Converts a scenario's `IPv4` or `IPv6` to a number. The default is IPv4. */
export function parseFamily(name: string | undefined): 4 | 6 {
  return name === 'IPv6' ? 6 : 4
}

function linesOf(saved: SavedTables, table: string): readonly string[] {
  return [...(saved.get(table)?.values() ?? [])].flat()
}
