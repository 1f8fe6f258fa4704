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
import type { CaseDriver } from './case-driver.ts'
import { familiesOf } from './case-options.ts'
import { checkConntrack, conntrackEntriesOf } from './check-conntrack.ts'
import { checkFlow } from './check-flow.ts'
import { checkRules } from './check-rules.ts'
import { applySavedChanges, checkNftTables, checkSavedRules } from './check-whole-tables.ts'
import { applyTableChanges } from './compare-tables.ts'
import { differ } from './differ.ts'
import { ProbeRecorder } from './probes.ts'
import type { CaseRequest, CaseStep, NftTables, ProxyCase, SavedState } from './proxy-case.ts'

/** Runs a scenario, including its steps, and returns one result for each probe. */
export async function runProxyCase(driver: CaseDriver, scenario: ProxyCase): Promise<readonly ProbeResult[]> {
  const probes = new ProbeRecorder()
  try {
    await driver.begin(scenario.config, scenario.cluster ?? [])
    await checkInitialState(driver, scenario, probes)
    // `savedChanges` and `tableChanges` list only what differs from the previous expectation, so they accumulate.
    let expectedRules = scenario.saved
    let expectedTables = scenario.tables
    const conntrackIds = new Set<string>()
    for (const [i, step] of (scenario.steps ?? []).entries()) {
      if (step.savedChanges !== undefined) expectedRules = applySavedChanges(expectedRules ?? {}, step.savedChanges)
      if (step.tableChanges !== undefined) expectedTables = applyTableChanges(expectedTables ?? {}, step.tableChanges)
      for (const { id } of conntrackEntriesOf(step)) conntrackIds.add(id)
      await runStep(driver, scenario, step, {
        stepPath: `steps[${i}]`,
        expectedRules,
        expectedTables,
        conntrackIds,
        probes,
      })
    }
  } finally {
    await driver.end()
  }
  return probes.results
}

/** Checks the scenario's top-level expectations, which describe the state after the first sync. */
async function checkInitialState(driver: CaseDriver, scenario: ProxyCase, probes: ProbeRecorder): Promise<void> {
  await checkRules(driver, scenario, '', probes)
  for (const [i, flow] of (scenario.flows ?? []).entries()) await checkFlow(driver, flow, `flows[${i}]`, probes)
  if (scenario.saved !== undefined) await checkSavedRules(driver, scenario.saved, 'saved', probes)
  if (scenario.tables !== undefined) await checkNftTables(driver, scenario.tables, 'tables', probes)
  await checkHealth(driver, scenario, '', probes)
}

/**
 * Checks the health check node ports, and the counts of Service ports with a Local traffic policy but no local
 * endpoint. `probeNamePrefix` starts the probe names: empty at the top level, or such as `steps[1].`.
 */
async function checkHealth(
  driver: CaseDriver,
  expectations: Pick<CaseStep, 'requests' | 'openPorts' | 'healthCounts' | 'noLocalEndpoints'>,
  probeNamePrefix: string,
  probes: ProbeRecorder,
): Promise<void> {
  for (const [i, request] of (expectations.requests ?? []).entries())
    await checkRequest(driver, request, `${probeNamePrefix}requests[${i}]`, probes)
  if (expectations.openPorts !== undefined)
    await probes.check(`${probeNamePrefix}openPorts`, async () =>
      differ(expectations.openPorts, await driver.openPorts()),
    )
  for (const [port, count] of Object.entries(expectations.healthCounts ?? {}))
    await probes.check(`${probeNamePrefix}healthCounts ${port}`, async () => {
      const answer = await driver.request({ port: Number(port), path: '/healthz' })
      return differ(String(count), answer.headers['x-load-balancing-endpoint-weight'])
    })
  if (expectations.noLocalEndpoints !== undefined)
    await probes.check(`${probeNamePrefix}noLocalEndpoints`, async () =>
      // Scenarios state these counts for IPv4 only.
      differ(expectations.noLocalEndpoints, await driver.noLocalEndpoints(4)),
    )
}

interface StepContext {
  /** The step's path in the scenario file, such as `steps[1]`. */
  readonly stepPath: string
  /** The scenario's `saved` and `tables`, with the changes of this step and all earlier ones applied. */
  readonly expectedRules: SavedState | undefined
  readonly expectedTables: NftTables | undefined
  /** The conntrack entries that this step and all earlier ones create. */
  readonly conntrackIds: ReadonlySet<string>
  readonly probes: ProbeRecorder
}

/** Creates the step's conntrack entries, applies its changes to the cluster, and then checks its expectations. */
async function runStep(driver: CaseDriver, scenario: ProxyCase, step: CaseStep, context: StepContext): Promise<void> {
  const { stepPath, conntrackIds, probes } = context
  const conntrackEntries = conntrackEntriesOf(step)
  if (conntrackEntries.length > 0) await driver.seed(conntrackEntries)
  await driver.step(step)
  await checkRules(driver, step, `${stepPath}.`, probes)
  if (step.conntrack !== undefined || step.remaining !== undefined)
    await checkConntrack(driver, step, conntrackIds, stepPath, probes)
  for (const [i, flow] of (step.flows ?? []).entries()) await checkFlow(driver, flow, `${stepPath}.flows[${i}]`, probes)
  await checkWholeTables(driver, step, context)
  for (const family of familiesOf(scenario.config)) await checkSync(driver, step, family, context)
  await checkRestoreInput(driver, step, context)
  if (step.largeClusterMode !== undefined && driver.isLargeCluster !== undefined)
    await probes.check(`${stepPath}.largeClusterMode`, async () =>
      differ(step.largeClusterMode, await driver.isLargeCluster?.()),
    )
  await checkHealth(driver, step, `${stepPath}.`, probes)
}

/** Checks the step's iptables and nftables tables, which it gives either in full or as changes. */
async function checkWholeTables(driver: CaseDriver, step: CaseStep, context: StepContext): Promise<void> {
  const { stepPath, expectedRules, expectedTables, probes } = context
  if (expectedRules !== undefined && step.savedChanges !== undefined)
    await checkSavedRules(driver, expectedRules, `${stepPath}.savedChanges`, probes)
  if (step.saved !== undefined) await checkSavedRules(driver, step.saved, `${stepPath}.saved`, probes)
  if (expectedTables !== undefined && step.tableChanges !== undefined)
    await checkNftTables(driver, expectedTables, `${stepPath}.tableChanges`, probes)
  if (step.tables !== undefined) await checkNftTables(driver, step.tables, `${stepPath}.tables`, probes)
}

/** Checks the statistics of the step's sync in one IP family: `sync` for IPv4, and `sync6` for IPv6. */
async function checkSync(
  driver: CaseDriver,
  step: CaseStep,
  family: 4 | 6,
  { stepPath, probes }: StepContext,
): Promise<void> {
  const key = family === 4 ? 'sync' : 'sync6'
  const expected = step[key]
  if (!expected) return
  if (expected.rulesTotal !== undefined)
    await probes.check(`${stepPath}.${key}.rulesTotal`, async () =>
      differ(expected.rulesTotal, await driver.rulesTotal(family)),
    )
  // The remaining expectations describe what a sync writes. Only the driver for upstream kube-proxy reports that,
  // because kube-proxy-ts plans its writes differently.
  if (driver.sync === undefined) return
  const found = await driver.sync(family)
  for (const field of ['mode', 'chainsWritten', 'chainsDeleted', 'rulesLastSync'] as const)
    if (expected[field] !== undefined)
      await probes.check(`${stepPath}.${key}.${field}`, () => differ(expected[field], found[field]))
  if (expected.chainsWrittenCount !== undefined)
    await probes.check(`${stepPath}.${key}.chainsWrittenCount`, () =>
      differ(expected.chainsWrittenCount, found.chainsWritten?.length),
    )
}

/** Checks the text that upstream kube-proxy passed to iptables-restore for IPv4. */
async function checkRestoreInput(driver: CaseDriver, step: CaseStep, { stepPath, probes }: StepContext): Promise<void> {
  if (driver.sync === undefined) return
  const { restoreText } = await driver.sync(4)
  for (const text of step.restoreContains ?? [])
    await probes.check(`${stepPath}.restoreContains`, () => (restoreText.includes(text) ? undefined : `no ${text}`))
  for (const text of step.restoreLacks ?? [])
    await probes.check(`${stepPath}.restoreLacks`, () => (restoreText.includes(text) ? `found ${text}` : undefined))
}

async function checkRequest(
  driver: CaseDriver,
  { port, path, expect }: CaseRequest,
  probeName: string,
  probes: ProbeRecorder,
): Promise<void> {
  await probes.check(`${probeName} :${port}${path}`, async () => {
    const { status, headers, text } = await driver.request({ port, path })
    const foundHeaders = Object.fromEntries(Object.keys(expect.headers).map((header) => [header, headers[header]]))
    return differ(
      { status: expect.status, headers: expect.headers, text: expect.text, json: expect.json },
      { status, headers: foundHeaders, text, json: JSON.parse(text) as unknown },
    )
  })
}
