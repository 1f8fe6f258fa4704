// Reloads and OpenTelemetry on a real nginx. The scenarios are in lab/swap.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { swapScenarios } from './lab/swap.ts'

describe.skipIf(whyNoIngress() !== undefined)('after the swap', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('swap')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(swapScenarios))('%s', (name) => lab.run(name))
})
