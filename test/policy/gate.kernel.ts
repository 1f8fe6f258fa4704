// `diff` against real nginx: an edit that changes where a request arrives fails the gate, and one that only tightens loses no
// protection. KUBEWIRE_EDITS=1000 makes that many, and KUBEWIRE_SEED chooses them.

import { expect, it } from 'vitest'
import { whyNoDaemons } from '../harness/guards.ts'
import { openLab } from '../ingress/lab/open-lab.ts'

const seed = Number(process.env['KUBEWIRE_SEED'] ?? 1)
const edits = Number(process.env['KUBEWIRE_EDITS'] ?? Math.max(20, Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)))

it.skipIf(whyNoDaemons() !== undefined)(
  'diff misses no edit that changes where a request arrives',
  { timeout: 180_000 + edits * 10_000 },
  async () => {
    const lab = await openLab('gate')
    try {
      const { faults, ...counts } = await lab.run('gateReferee', { seed, edits })
      if (edits > 20) console.log(`seed ${seed}: ${JSON.stringify(counts)}`)
      expect(faults.length, faults.join('\n')).toBe(0)
      expect(Math.min(counts.changesOfAccess - counts.onlyNotCompared, counts.tightenings)).toBeGreaterThan(0)
    } finally {
      await lab.close()
    }
  },
)
