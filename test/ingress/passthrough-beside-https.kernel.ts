// HTTPS and passthrough listeners come and go on one port. The scenarios are in lab/passthrough-beside-https.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { mixedPortScenarios } from './lab/passthrough-beside-https.ts'

describe.skipIf(whyNoIngress() !== undefined)("a port of a Gateway's own Service", () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('mixed-port')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(mixedPortScenarios))('%s', (name) => lab.run(name))
})
