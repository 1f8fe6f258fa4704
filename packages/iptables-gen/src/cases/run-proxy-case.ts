// Runs one proxy test scenario (a "case"): a file with Kubernetes objects, steps that change them, and the expected
// rules and connection results. A driver wraps the implementation under test: this library, kube-proxy-ts or upstream
// kube-proxy. Expectations that need a method which the driver lacks are not checked.
//
// Each check is called a probe, and is named after its path in the scenario file, such as `steps[1].flows[0]`. A probe
// returns `undefined` if it passes, and otherwise a message. `differ(expected, found)` compares two values that way.
//
// In a scenario, `saved` lists the expected rules as iptables-save prints them, `tables` is the nftables equivalent,
// and `flows` are new connections with their expected results. A "sync" is one update of the rules by the proxy.

import type { ProbeResult } from '@kubewire/kube-model/cases'
import { expectProblem } from '@kubewire/kube-model/internal'
import type { CaseDriver, CaseTracked, FlowResult } from './case-driver.ts'
import { familiesOf, flowName } from './case-options.ts'
import {
  chainDifference,
  isListedChain,
  readSaved,
  ruleToSaveForm,
  type SavedTables,
  toSaveForm,
} from './compare-saved.ts'
import { applyTableChanges, compareTables } from './compare-tables.ts'
import { differ } from './differ.ts'
import {
  type CaseFlow,
  type CaseRequest,
  type CaseStep,
  type CaseTrackedFlow,
  expectKeys,
  type NftTables,
  type ProxyCase,
  type SavedState,
} from './proxy-case.ts'

/** Collects probe results. A probe fails if it returns a message or throws. */
class Probes {
  readonly results: ProbeResult[] = []

  async check(probe: string, body: () => Promise<string | undefined> | string | undefined): Promise<void> {
    try {
      const detail = await body()
      this.results.push(detail === undefined ? { probe, outcome: 'passed' } : { probe, outcome: 'failed', detail })
    } catch (error) {
      const detail = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.results.push({ probe, outcome: 'failed', detail })
    }
  }

  skip(probe: string, detail: string): void {
    this.results.push({ probe, outcome: 'skipped', detail })
  }
}

/** Runs a scenario, including its steps, and returns one result for each probe. */
export async function runProxyCase(driver: CaseDriver, scenario: ProxyCase): Promise<readonly ProbeResult[]> {
  const probes = new Probes()
  try {
    await driver.begin(scenario.config, scenario.cluster ?? [])
    await checkInitialState(driver, scenario, probes)
    // `savedChanges` and `tableChanges` list only what differs from the previous expectation, so they accumulate.
    let expectedRules = scenario.saved
    let expectedTables = scenario.tables
    for (const [i, step] of (scenario.steps ?? []).entries()) {
      if (step.savedChanges !== undefined) expectedRules = applySavedChanges(expectedRules ?? {}, step.savedChanges)
      if (step.tableChanges !== undefined) expectedTables = applyTableChanges(expectedTables ?? {}, step.tableChanges)
      await runStep(driver, scenario, step, { name: `steps[${i}]`, expectedRules, expectedTables, probes })
    }
  } finally {
    await driver.end()
  }
  return probes.results
}

/** Checks the scenario's top-level expectations, which describe the state after the first sync. */
async function checkInitialState(driver: CaseDriver, scenario: ProxyCase, probes: Probes): Promise<void> {
  await checkRules(driver, scenario, '', probes)
  for (const [i, flow] of (scenario.flows ?? []).entries()) await checkFlow(driver, flow, `flows[${i}]`, probes)
  if (scenario.saved !== undefined) await checkSaved(driver, scenario.saved, 'saved', probes)
  if (scenario.tables !== undefined) await checkTables(driver, scenario.tables, 'tables', probes)
  await checkHealth(driver, scenario, '', probes)
}

/**
 * Checks the health check node ports, and the counts of Service ports with a Local traffic policy but no local
 * endpoint. `prefix` starts the probe names: empty at the top level, or such as `steps[1].`.
 */
async function checkHealth(
  driver: CaseDriver,
  scenario: Pick<CaseStep, 'requests' | 'openPorts' | 'healthCounts' | 'noLocalEndpoints'>,
  prefix: string,
  probes: Probes,
): Promise<void> {
  for (const [i, request] of (scenario.requests ?? []).entries())
    await checkRequest(driver, request, `${prefix}requests[${i}]`, probes)
  if (scenario.openPorts !== undefined)
    await probes.check(`${prefix}openPorts`, async () => differ(scenario.openPorts, await driver.openPorts()))
  for (const [port, count] of Object.entries(scenario.healthCounts ?? {}))
    await probes.check(`${prefix}healthCounts ${port}`, async () => {
      const answer = await driver.request({ port: Number(port), path: '/healthz' })
      return differ(String(count), answer.headers['x-load-balancing-endpoint-weight'])
    })
  if (scenario.noLocalEndpoints !== undefined)
    await probes.check(`${prefix}noLocalEndpoints`, async () =>
      // Scenarios state these counts for IPv4 only.
      differ(scenario.noLocalEndpoints, await driver.noLocalEndpoints(4)),
    )
}

interface StepContext {
  /** The step's path in the scenario file, such as `steps[1]`. */
  readonly name: string
  /** The scenario's `saved` and `tables`, with the changes of this step and all earlier ones applied. */
  readonly expectedRules: SavedState | undefined
  readonly expectedTables: NftTables | undefined
  readonly probes: Probes
}

/** Creates the step's conntrack entries, applies its changes to the cluster, and then checks its expectations. */
async function runStep(driver: CaseDriver, scenario: ProxyCase, step: CaseStep, context: StepContext): Promise<void> {
  const { name, expectedRules, expectedTables, probes } = context
  // Scenario files have two formats for the conntrack entries that exist before a step.
  const conntrackEntries = [
    ...(step.seed ?? []).map(fromSeedEntry),
    ...(step.conntrackTable ?? []).map(fromConntrackTableEntry),
  ]
  if (conntrackEntries.length > 0) await driver.seed(conntrackEntries)
  await driver.step(step)
  await checkRules(driver, step, `${name}.`, probes)
  if (step.conntrack !== undefined || step.remaining !== undefined) await checkConntrack(driver, step, name, probes)
  for (const [i, flow] of (step.flows ?? []).entries()) await checkFlow(driver, flow, `${name}.flows[${i}]`, probes)
  if (expectedRules !== undefined && step.savedChanges !== undefined)
    await checkSaved(driver, expectedRules, `${name}.savedChanges`, probes)
  if (step.saved !== undefined) await checkSaved(driver, step.saved, `${name}.saved`, probes)
  if (expectedTables !== undefined && step.tableChanges !== undefined)
    await checkTables(driver, expectedTables, `${name}.tableChanges`, probes)
  if (step.tables !== undefined) await checkTables(driver, step.tables, `${name}.tables`, probes)
  for (const family of familiesOf(scenario.config)) await checkSync(driver, step, family, context)
  await checkRestoreInput(driver, step, context)
  if (step.largeClusterMode !== undefined && driver.isLargeCluster !== undefined)
    await probes.check(`${name}.largeClusterMode`, async () =>
      differ(step.largeClusterMode, await driver.isLargeCluster?.()),
    )
  await checkHealth(driver, step, `${name}.`, probes)
}

/** Checks the statistics of the step's sync in one IP family: `sync` for IPv4, and `sync6` for IPv6. */
async function checkSync(
  driver: CaseDriver,
  step: CaseStep,
  family: 4 | 6,
  { name, probes }: StepContext,
): Promise<void> {
  const key = family === 4 ? 'sync' : 'sync6'
  const expected = step[key]
  if (!expected) return
  if (expected.rulesTotal !== undefined)
    await probes.check(`${name}.${key}.rulesTotal`, async () =>
      differ(expected.rulesTotal, await driver.rulesTotal(family)),
    )
  // The remaining expectations describe what a sync writes. Only the driver for upstream kube-proxy reports that,
  // because kube-proxy-ts plans its writes differently.
  if (driver.sync === undefined) return
  const found = await driver.sync(family)
  for (const field of ['mode', 'chainsWritten', 'chainsDeleted', 'rulesLastSync'] as const)
    if (expected[field] !== undefined)
      await probes.check(`${name}.${key}.${field}`, () => differ(expected[field], found[field]))
  if (expected.chainsWrittenCount !== undefined)
    await probes.check(`${name}.${key}.chainsWrittenCount`, () =>
      differ(expected.chainsWrittenCount, found.chainsWritten?.length),
    )
}

/** Checks the text that upstream kube-proxy passed to iptables-restore for IPv4. */
async function checkRestoreInput(driver: CaseDriver, step: CaseStep, { name, probes }: StepContext): Promise<void> {
  if (driver.sync === undefined) return
  const { restoreText } = await driver.sync(4)
  for (const text of step.restoreContains ?? [])
    await probes.check(`${name}.restoreContains`, () => (restoreText.includes(text) ? undefined : `no ${text}`))
  for (const text of step.restoreLacks ?? [])
    await probes.check(`${name}.restoreLacks`, () => (restoreText.includes(text) ? `found ${text}` : undefined))
}

/**
 * Checks the installed iptables rules against whole `chains`, single `rules`, chains or text that must be `absent`, and
 * a complete `ruleset`. `prefix` is as in `checkHealth`.
 */
async function checkRules(
  driver: CaseDriver,
  scenario: Pick<ProxyCase, 'chains' | 'rules' | 'absent' | 'ruleset'>,
  prefix: string,
  probes: Probes,
): Promise<void> {
  for (const [i, { table, chain, family, rules, saved }] of (scenario.chains ?? []).entries())
    await probes.check(`${prefix}chains[${i}] ${table} ${chain}`, async () => {
      const ipFamily = parseFamily(family)
      const expected = saved ?? rules.map((rule) => ruleToSaveForm(table, rule, ipFamily))
      const installed = await driver.saved(ipFamily)
      return chainDifference(table, chain, expected, installed.get(table)?.get(chain))
    })
  for (const [i, { table, family, rule, saved }] of (scenario.rules ?? []).entries())
    await probes.check(`${prefix}rules[${i}] ${table}`, async () => {
      const ipFamily = parseFamily(family)
      // Accept the rule as written, in its recorded iptables-save form, or converted to that form.
      const expected = [rule, saved, ruleToSaveForm(table, rule, ipFamily)]
      const found = linesOf(await driver.saved(ipFamily), table)
      return found.some((line) => expected.includes(line)) ? undefined : `missing: ${saved ?? rule}`
    })
  for (const [i, absence] of (scenario.absent ?? []).entries())
    await probes.check(`${prefix}absent[${i}]`, async () => {
      const saved = await driver.saved(parseFamily(absence.family))
      if (absence.chain !== undefined && saved.get(absence.table)?.has(absence.chain))
        return `${absence.table} ${absence.chain} exists`
      const text = absence.contains ?? absence.rule
      const hit = text === undefined ? undefined : linesOf(saved, absence.table).find((line) => line.includes(text))
      return hit === undefined ? undefined : `found ${hit}`
    })
  for (const [family, text] of Object.entries(scenario.ruleset ?? {}))
    await probes.check(`ruleset ${family}`, async () => {
      const ipFamily = parseFamily(family)
      return rulesetDifference(readSaved(toSaveForm(text, ipFamily)), await driver.saved(ipFamily))
    })
}

// Compares the KUBE-* chains in the scenario's `ruleset` (the iptables-restore input of the first sync) with the
// installed ones. Both missing and extra chains count.
function rulesetDifference(expected: SavedTables, found: SavedTables): string | undefined {
  const differences: string[] = []
  for (const table of ['filter', 'nat']) {
    const chains = new Set([...(expected.get(table)?.keys() ?? []), ...(found.get(table)?.keys() ?? [])])
    for (const chain of chains) {
      const rules = found.get(table)?.get(chain)
      // `isListedChain` excludes KUBE-PROXY-CANARY and the kubelet's chains.
      if (!chain.startsWith('KUBE-') || !isListedChain(chain, rules ?? [])) continue
      const expectedRules = expected.get(table)?.get(chain)
      // kube-proxy creates KUBE-FIREWALL outside the iptables-restore input, so `ruleset` may lack it if it is empty.
      const isEmptyFirewall = chain === 'KUBE-FIREWALL' && (rules?.length ?? 0) === 0
      if (isEmptyFirewall && expectedRules === undefined) continue
      const difference = chainDifference(table, chain, expectedRules, rules)
      if (difference !== undefined) differences.push(difference)
    }
  }
  return differences.length === 0 ? undefined : differences.join('\n')
}

/**
 * Compares the expected chains with the installed ones, both in the form that iptables-save prints. It ignores
 * KUBE-PROXY-CANARY, the kubelet's chains, and empty chains other than KUBE-* among those installed (`isListedChain`).
 */
async function checkSaved(driver: CaseDriver, expectedRules: SavedState, name: string, probes: Probes): Promise<void> {
  for (const [family, tables] of Object.entries(expectedRules)) {
    const found = await driver.saved(parseFamily(family))
    for (const [table, chains] of Object.entries(tables)) {
      await probes.check(`${name} ${family} ${table}`, () => {
        const existing = new Map([...(found.get(table) ?? [])].filter(([chain, rules]) => isListedChain(chain, rules)))
        const names = new Set([...Object.keys(chains), ...existing.keys()])
        const differences = [...names].flatMap(
          (chain) => chainDifference(table, chain, chains[chain] ?? undefined, existing.get(chain)) ?? [],
        )
        return differences.length === 0 ? undefined : differences.join('\n')
      })
    }
  }
}

async function checkTables(
  driver: CaseDriver,
  tables: NonNullable<ProxyCase['tables']>,
  name: string,
  probes: Probes,
): Promise<void> {
  for (const [family, expected] of Object.entries(tables)) {
    if (driver.tables === undefined) probes.skip(`${name} ${family}`, 'nftables mode is not run by this driver')
    else
      await probes.check(`${name} ${family}`, async () =>
        compareTables(expected, (await driver.tables?.(parseFamily(family))) ?? {}),
      )
  }
}

async function checkFlow(driver: CaseDriver, flow: CaseFlow, name: string, probes: Probes): Promise<void> {
  await probes.check(`${name} ${flowName(flow)}`, async () => {
    // Fail on a malformed `expect`, which would otherwise check less than its author intended.
    const malformed = expectProblem(flow.expect, expectKeys)
    if (malformed !== undefined) return malformed
    const result = await driver.flow(flow)
    const mismatches = flowMismatches(flow.expect, result)
    return mismatches.length === 0 ? undefined : `${mismatches.join('; ')}\n${result.trace}`
  })
}

/**
 * Lists how a connection differed from the expectation. `targets` maps each observed DNAT target (`ip:port`) to whether
 * it was masqueraded. `expect.masquerade` is either one boolean for all targets, or one for each target.
 */
function flowMismatches(expect: CaseFlow['expect'], { verdict, targets }: FlowResult): readonly string[] {
  const { dnat, masquerade } = expect
  const mismatches: string[] = []
  const expectedVerdict = expect.verdict ?? 'accept'
  if (verdict !== expectedVerdict) mismatches.push(`wanted ${expectedVerdict}, found ${verdict}`)

  const expectedTargets = [...(dnat ?? [])].sort()
  const foundTargets = [...targets.keys()].sort()
  if (dnat !== undefined && expectedTargets.join(' ') !== foundTargets.join(' '))
    mismatches.push(`wanted [${expectedTargets}], found [${foundTargets}]`)

  if (masquerade === true && targets.size === 0) mismatches.push('wanted masquerade true, found no endpoint')
  if (typeof masquerade === 'object')
    for (const target of Object.keys(masquerade))
      if (!targets.has(target)) mismatches.push(`${target}: found no such endpoint`)
  for (const [target, isMasqueraded] of targets) {
    const expectedMasquerade = typeof masquerade === 'object' ? masquerade[target] : masquerade
    if (expectedMasquerade !== undefined && expectedMasquerade !== isMasqueraded)
      mismatches.push(`${target}: wanted masquerade ${expectedMasquerade}, found ${isMasqueraded}`)
  }
  return mismatches
}

async function checkRequest(
  driver: CaseDriver,
  { port, path, expect }: CaseRequest,
  name: string,
  probes: Probes,
): Promise<void> {
  await probes.check(`${name} :${port}${path}`, async () => {
    const { status, headers, text } = await driver.request({ port, path })
    const foundHeaders = Object.fromEntries(Object.keys(expect.headers).map((header) => [header, headers[header]]))
    return differ(
      { status: expect.status, headers: expect.headers, text: expect.text, json: expect.json },
      { status, headers: foundHeaders, text, json: JSON.parse(text) as unknown },
    )
  })
}

/**
 * Checks which conntrack entries survived the step. `step.remaining` lists the IDs of all survivors, and
 * `step.conntrack` says of single entries whether they must be kept (`op: keep`) or deleted.
 */
async function checkConntrack(driver: CaseDriver, step: CaseStep, name: string, probes: Probes): Promise<void> {
  const remaining = new Set(await driver.remaining())
  if (step.remaining !== undefined)
    await probes.check(`${name}.remaining`, () =>
      differ([...(step.remaining ?? [])].map(String).sort(), [...remaining].sort()),
    )
  for (const [i, expected] of (step.conntrack ?? []).entries()) {
    // Without an ID, the expectation identifies a `seed` entry by its protocol, addresses and ports.
    const id = expected['id'] === undefined ? fromSeedEntry(expected).id : String(expected['id'])
    await probes.check(`${name}.conntrack[${i}] ${String(expected['op'])} ${id}`, () => {
      const isKept = remaining.has(id)
      const mustBeKept = expected['op'] === 'keep'
      return isKept === mustBeKept ? undefined : `the flow is ${isKept ? 'still there' : 'gone'}`
    })
  }
}

// Converts a `seed` entry. These entries have no ID, so the protocol, source and original destination serve as one.
function fromSeedEntry(entry: Readonly<Record<string, unknown>>): CaseTracked {
  const { protocol, src, srcPort, origDst, origDstPort, replySrc, replySrcPort } = entry
  return {
    id: `${protocol} ${src}:${srcPort} ${origDst}:${origDstPort}`,
    protocol: String(protocol).toLowerCase(),
    source: String(src),
    sourcePort: Number(srcPort),
    destination: String(origDst),
    destinationPort: Number(origDstPort),
    replySource: String(replySrc),
    replySourcePort: Number(replySrcPort),
  }
}

function fromConntrackTableEntry(entry: CaseTrackedFlow): CaseTracked {
  return {
    id: String(entry.id),
    protocol: entry.protocol.toLowerCase(),
    source: entry.origSrc,
    sourcePort: entry.origSrcPort,
    destination: entry.origDst,
    destinationPort: entry.origPort,
    replySource: entry.replySrc,
    replySourcePort: entry.replyPort,
  }
}

/** Applies a step's `savedChanges` to a copy of the expected rules. `null` deletes a chain. */
function applySavedChanges(expectedRules: SavedState, changes: SavedState): SavedState {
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

function parseFamily(name: string | undefined): 4 | 6 {
  return name === 'IPv6' ? 6 : 4
}

function linesOf(saved: SavedTables, table: string): readonly string[] {
  return [...(saved.get(table)?.values() ?? [])].flat()
}
