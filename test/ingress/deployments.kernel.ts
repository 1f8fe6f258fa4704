// One team's deployments beside the sessions of another, and the route data that spares reloads.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { oldWorkerScenarios } from './lab/old-workers.ts'
import { openLab } from './lab/open-lab.ts'
import { routeDataScenarios } from './lab/route-data.ts'
import { tlsNameScenarios } from './lab/tls-names.ts'

describe.skipIf(whyNoIngress() !== undefined)('deployments', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('deployments')
    await lab.run('prepareDeployments')
  })
  afterAll(() => lab?.close())

  it('of 25 everyday edits, eight reload and none ends a session', async () => {
    expect(await lab.run('makeEdits', 0)).toEqual({
      reloading: [
        'new application with a body size',
        'changed body size',
        'changed rate limit',
        'new path with client certificates',
        'use-gzip',
        'error-log-level',
        'new TCP port',
        'new Gateway with a Service',
      ],
      ending: [],
      stillOpen: 3,
    })
  })

  it('applications with their own allow list, origin and auth URL need one reload in all', async () => {
    expect(await lab.run('addApplications', 10)).toBe(1)
  })

  // The scenarios of route data come last, because they start another controller, which takes nginx over.
  it.each(Object.keys({ ...oldWorkerScenarios, ...tlsNameScenarios, ...routeDataScenarios }))('%s', (name) =>
    lab.run(name),
  )
})
