// The last two releases referee today's code. The nightly workflow runs more seeds, and every case.

import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { whyNoOriginals } from '../harness/api-server.ts'
import { whyNoNetns } from '../harness/netns.ts'
import { hasHistory, root } from '../packages/released-files.ts'

const canRun = hasHistory() && (whyNoNetns() ?? whyNoOriginals('server', 'kube-apiserver')) === undefined

it.runIf(canRun)('every difference from them is listed', { timeout: 900_000 }, () => {
  const words = ['--import', 'tsx', '--conditions=@kubewire/source', 'test/releases/main.ts']
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: root, encoding: 'utf8' })
  expect(stdout.match(/→ today: \d+ of \d{4,} results differ/g), stderr).toHaveLength(2)
  expect(stdout).not.toMatch(/^unlisted/m)
})
