// The soak in its shortest useful form: every fault once, with few Services. `pnpm test:soak` is the long one.

import { describe, expect, it, onTestFailed } from 'vitest'
import { whyNoDaemons } from '../harness/guards.ts'
import { faults } from './faults.ts'
import { runSoak } from './run-soak.ts'

const missing = whyNoDaemons()
if (missing !== undefined) console.log(`soak.kernel.ts is skipped: ${missing}`)

const warningsOf = (log) => log.split('\n').filter((line) => /^[WE]\d{4} |\[(?:warn|error)/i.test(line))

describe.skipIf(missing !== undefined)('all three daemons under changes and faults', () => {
  it('answer right, fail only where a fault explains it, and end as if made from nothing', async () => {
    const progress = (): void => {}
    const sizes = { services: 100, probed: 6, changesPerSecond: 40 }
    const result = await runSoak({ ...sizes, minutes: 0.9, faultEverySeconds: 1.5, seed: 3, progress })
    onTestFailed(() => {
      for (const [name, log] of result.logs) console.log(name, warningsOf(log).slice(-25))
    })
    expect(result.wrong).toEqual([])
    expect(result.failed).toEqual([])
    expect(result.differences).toEqual([])
    expect(result.logs.get('ingress-ts')).not.toMatch(/metrics\.sock.*permission denied/)
    expect(result.faults.summaries().length).toBeGreaterThanOrEqual(faults.length - 3)
    // A fault explains failures only while it lasts: one that is healed after minutes is not healed.
    for (const { name, longestWindowMs } of result.faults.summaries())
      expect(longestWindowMs, name).toBeLessThan(25_000)
    for (const { asked } of Object.values(result.counts)) expect(asked).toBeGreaterThan(300)
  })
})
