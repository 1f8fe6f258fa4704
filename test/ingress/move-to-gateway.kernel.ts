// The move from an Ingress to a route. The scenarios are in lab/move-to-gateway.ts and lab/route-headers.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { moveScenarios } from './lab/move-to-gateway.ts'
import { openLab } from './lab/open-lab.ts'
import { routeHeaderScenarios } from './lab/route-headers.ts'

describe.skipIf(whyNoIngress() !== undefined)('the move to Gateway API', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('move', ['--enable-ssl-passthrough'])
    await lab.run('prepareSessions')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys({ ...moveScenarios, ...routeHeaderScenarios }))('%s', (name) => lab.run(name))
})
