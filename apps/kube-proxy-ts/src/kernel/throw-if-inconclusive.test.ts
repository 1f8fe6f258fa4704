import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createIptables } from './iptables.ts'
import { createNft } from './nft.ts'
import { readTable } from './read-table.ts'

it.each([
  ['is not installed', 'fulfilled', 'absent', undefined],
  ['exits with status 1', 'fulfilled', 'unreadable', 'exit 1'],
  ['is killed', 'rejected', 'unreadable', 'kill -9 $$'],
])('with a program that %s, hasTable is %s and an iptables table is %s', async (_, status, kind, script) => {
  const directory = mkdtempSync(join(tmpdir(), 'programs-'))
  onTestFinished(() => vi.unstubAllEnvs() && rmSync(directory, { recursive: true }))
  vi.stubEnv('PATH', directory)
  for (const name of script ? ['nft', 'iptables-nft-save'] : [])
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}`, { mode: 0o755 })
  expect(await Promise.allSettled([createNft().hasTable(4), readTable(createIptables(4, 'nft'), 'nat')])).toMatchObject(
    [{ status }, { value: { kind } }],
  )
})
