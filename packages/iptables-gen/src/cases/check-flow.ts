// Checks one "flow" of a proxy test scenario, for `runProxyCase`. A flow is a new connection with its expected verdict,
// DNAT targets and masquerading. The driver wraps the implementation under test.

import { quoteFound } from '@kubewire/kube-model'
import { anyOf } from '@kubewire/kube-model/cases'
import { checkExpectBlock } from '@kubewire/kube-model/internal'
import type { CaseDriver, FlowResult } from './case-driver.ts'
import { flowName } from './case-options.ts'
import type { ProbeRecorder } from './probes.ts'
import type { CaseFlow } from './proxy-case.ts'

const flowExpectKeys = anyOf('verdict dnat masquerade')

/** Opens the connection through the driver, and records in `probes` whether it had the expected result. */
export async function checkFlow(
  driver: CaseDriver,
  flow: CaseFlow,
  probeName: string,
  probes: ProbeRecorder,
): Promise<void> {
  await probes.check(`${probeName} ${flowName(flow)}`, async () => {
    // Fail on a malformed `expect`, which would otherwise check less than its author intended.
    const expectError = checkExpectBlock(flow.expect, flowExpectKeys)
    if (expectError !== undefined) return expectError
    if (!['node', 'pod', 'external'].includes(flow.from.kind))
      return `expected node, pod or external as from.kind, found ${quoteFound(flow.from.kind)}`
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
