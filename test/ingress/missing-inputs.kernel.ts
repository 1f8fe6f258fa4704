// The controller while something that it needs is missing, on real nginx. The scenarios are in lab/missing-inputs.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { missingInputScenarios } from './lab/missing-inputs.ts'
import { openLab } from './lab/open-lab.ts'

describe.skipIf(whyNoIngress() !== undefined)('missing inputs', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('missing')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(missingInputScenarios))('%s', (name) => lab.run(name))
})
