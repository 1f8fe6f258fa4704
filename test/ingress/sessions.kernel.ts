// Taking access away from open sessions. The scenarios are in lab/sessions.ts, and build on each other.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { openLab } from './lab/open-lab.ts'
import { sessionScenarios } from './lab/sessions.ts'

describe.skipIf(whyNoIngress() !== undefined)('open sessions', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('sessions', ['--enable-ssl-passthrough'])
    await lab.run('prepareSessions')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys(sessionScenarios))('%s', (name) => lab.run(name))
})
