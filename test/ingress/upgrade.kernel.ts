// This controller takes over the nginx and the run directory of each release.

import { execSync, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { bundleEntry } from '../../tools/build/bundle-entry.mjs'
import { whyNoNetns } from '../harness/netns.ts'
import { openLab } from './lab/open-lab.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const releases = ['cafb2d5', '4d7ba9f', 'ab71c910']
const hasHistory = releases.every((commit) => spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status === 0)

/** Bundles the controller of a commit, with today's versions of its dependencies. */
function bundleRelease(commit: string) {
  const dir = join(root, 'node_modules/.cache/released-ingress', commit)
  const hoisted = join(root, 'node_modules/.pnpm/node_modules')
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(join(dir, 'node_modules/@kubewire'), { recursive: true })
  execSync(`git archive ${commit} packages apps/ingress-ts tsconfig.base.json | tar -x -C "${dir}"`, { cwd: root })
  for (const name of readdirSync(hoisted))
    if (name !== '@kubewire') symlinkSync(join(hoisted, name), join(dir, 'node_modules', name))
  for (const name of readdirSync(join(dir, 'packages')))
    symlinkSync(join(dir, 'packages', name), join(dir, 'node_modules/@kubewire', name))
  const lua = relative(root, join(dir, 'packages/nginx-gen/src/lua'))
  return bundleEntry(join(dir, 'apps/ingress-ts/src/main.ts'), join(dir, 'bundle'), lua)
}

describe.skipIf(whyNoNetns() !== undefined || !hasHistory)('an upgrade', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  beforeAll(async () => {
    lab = await openLab('upgrade')
  })
  afterAll(() => lab?.close())

  it.each(releases)(
    'from %s loses no request or TCP session, and closes the control socket',
    async (commit) => lab.run('upgrade', { file: await bundleRelease(commit), hasGateways: commit !== 'cafb2d5' }),
    200_000,
  )
})
