// This controller takes over the nginx and the run directory of each release.

import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { hasHistory, releases } from '../packages/released-files.ts'
import { bundleRelease } from './bundle-release.ts'
import { openLab } from './lab/open-lab.ts'

const isAtLeast = (commit, first) => releases().indexOf(commit) >= releases().indexOf(first)

describe.skipIf(whyNoIngress() !== undefined || !hasHistory())('an upgrade', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('upgrade')
  })
  afterAll(() => lab?.close())

  it.each(releases())(
    'from %s loses no request or TCP session, and closes the control socket',
    async (commit) =>
      lab.run('upgrade', {
        file: await bundleRelease(commit),
        hasGateways: commit !== 'cafb2d5',
        hasStreamNginx: isAtLeast(commit, 'a6ea4c83'),
        // The workers of 0.3.0 speak another protocol, so only its run directory and requests are checked.
        watchesSessions: isAtLeast(commit, 'b5726832'),
      }),
    200_000,
  )
})
