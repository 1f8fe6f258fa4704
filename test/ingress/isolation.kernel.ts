// No namespace can harm another, on a real nginx. The scenarios are in lab/isolation.ts and lab/shared-nginx.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { isolationScenarios } from './lab/isolation.ts'
import { openLab } from './lab/open-lab.ts'
import { sharedNginxScenarios } from './lab/shared-nginx.ts'

describe.skipIf(whyNoIngress() !== undefined)('between namespaces', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('isolation', ['--election-ttl=8s'])
  })
  afterAll(() => lab?.close())

  it.each(Object.keys({ ...isolationScenarios, ...sharedNginxScenarios }))('%s', (name) => lab.run(name))
})
