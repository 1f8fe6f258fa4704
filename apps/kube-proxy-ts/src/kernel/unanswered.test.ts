import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { savedTable } from './iptables-variant.ts'
import { createNft } from './nft.ts'

it.each([
  ['is not installed', 'fulfilled', undefined],
  ['says no', 'fulfilled', 'exit 1'],
  ['is killed', 'rejected', 'kill -9 $$'],
])('a look for old rules with a program that %s is %s', async (_, status, script) => {
  const directory = mkdtempSync(join(tmpdir(), 'programs-'))
  onTestFinished(() => vi.unstubAllEnvs() && rmSync(directory, { recursive: true }))
  vi.stubEnv('PATH', directory)
  for (const name of script ? ['nft', 'iptables-nft-save'] : [])
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}`, { mode: 0o755 })
  expect(await Promise.allSettled([createNft().hasTable(4), savedTable(4, 'nft', 'nat')])).toMatchObject([
    { status },
    { status },
  ])
})
