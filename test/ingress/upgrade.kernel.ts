// This controller takes over the nginx and the run directory of each release.

import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { whyNoNetns } from '../harness/netns.ts'
import { bundleRelease } from './bundle-release.ts'
import { openLab } from './lab/open-lab.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const releases = ['cafb2d5', '4d7ba9f', 'ab71c910', 'a6ea4c83', 'a60a79a9', '5ae877ea']
const hasHistory = releases.every((commit) => spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status === 0)

describe.skipIf(whyNoNetns() !== undefined || !hasHistory)('an upgrade', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('upgrade')
  })
  afterAll(() => lab?.close())

  it.each(releases)(
    'from %s loses no request or TCP session, and closes the control socket',
    async (commit) =>
      lab.run('upgrade', {
        file: await bundleRelease(commit),
        hasGateways: commit !== 'cafb2d5',
        hasStreamNginx: releases.indexOf(commit) >= releases.indexOf('a6ea4c83'),
        watchesSessions: releases.indexOf(commit) >= releases.indexOf('5ae877ea'),
      }),
    200_000,
  )
})
