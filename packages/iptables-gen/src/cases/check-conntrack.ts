// Reads the conntrack entries that exist before a step of a proxy test scenario, and checks which of them the proxy
// deleted. The driver wraps the implementation under test.

import type { CaseDriver, CaseTracked } from './case-driver.ts'
import { differ } from './differ.ts'
import type { ProbeRecorder } from './probes.ts'
import type { CaseStep, CaseTrackedFlow } from './proxy-case.ts'

/** Returns the entries that a step creates. Scenario files have two formats for them: `seed` and `conntrackTable`. */
export function conntrackEntriesOf(step: CaseStep): readonly CaseTracked[] {
  return [...(step.seed ?? []).map(fromSeedEntry), ...(step.conntrackTable ?? []).map(fromConntrackTableEntry)]
}

/**
 * Checks which conntrack entries survived the step. `step.remaining` lists the IDs of all survivors, and
 * `step.conntrack` says of single entries whether they must be kept (`op: keep`) or deleted.
 *
 * @param createdIds - the entries that this step or an earlier one created
 */
export async function checkConntrack(
  driver: CaseDriver,
  step: CaseStep,
  createdIds: ReadonlySet<string>,
  stepPath: string,
  probes: ProbeRecorder,
): Promise<void> {
  const remaining = new Set(await driver.remaining())
  if (step.remaining !== undefined)
    await probes.check(`${stepPath}.remaining`, () =>
      differ([...(step.remaining ?? [])].map(String).sort(), [...remaining].sort()),
    )
  for (const [i, expected] of (step.conntrack ?? []).entries()) {
    // Without an ID, the expectation identifies a `seed` entry by its protocol, addresses and ports.
    const id = expected['id'] === undefined ? fromSeedEntry(expected).id : String(expected['id'])
    await probes.check(`${stepPath}.conntrack[${i}] ${String(expected['op'])} ${id}`, () => {
      if (!createdIds.has(id) && !remaining.has(id))
        return 'no step created this entry; add it to seed or conntrackTable'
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
