// Endpoints and source ranges that nginx follows without a reload. The scenarios are in lab/without-reload.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { withoutReloadScenarios } from './lab/without-reload.ts'

describe.skipIf(whyNoIngress() !== undefined)('without a reload', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('without-reload', ['--enable-ssl-passthrough'])
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(withoutReloadScenarios))('%s', (name) => lab.run(name))
})
