// Gateways with their own Service, on a real nginx. The scenarios are in lab/gateways.ts.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { gatewayScenarios } from './lab/gateways.ts'
import { headerMatchScenarios } from './lab/header-matches.ts'
import { manyRouteScenarios } from './lab/many-routes.ts'
import { openLab } from './lab/open-lab.ts'

describe.skipIf(whyNoIngress() !== undefined)('Gateways', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('streams')
  })
  afterAll(() => lab?.close())

  it.each(Object.keys({ ...headerMatchScenarios, ...manyRouteScenarios, ...gatewayScenarios }))(
    '%s',
    (name) => lab.run(name),
    150_000,
  )
})
