// The tables of streams on a real file system that is full.

import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createStreamFiles } from '../../apps/ingress-ts/src/nginx/stream-files.ts'
import { whyNoIngress } from '../harness/guards.ts'

it.skipIf(whyNoIngress() !== undefined)('changes endpoints on a full disk, and keeps a table that outgrows it', () => {
  const dir = mkdtempSync(join(tmpdir(), 'full-disk-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=2m', 'tmpfs', dir])
  onTestFinished(() => {
    execFileSync('umount', [dir])
    rmSync(dir, { recursive: true })
  })
  const files = createStreamFiles(dir)
  const write = (rows) => files.writeTables(new Map([['a', rows]]))
  const read = () => readFileSync(join(files.runDir, 'tables/a'), 'utf8')
  const tooMuch = Buffer.alloc(2 << 20, 'x')
  write('')
  // More changes than the reserve has blocks.
  for (let port = 1; port <= 300; port++) {
    expect(() => appendFileSync(join(dir, 'log'), tooMuch)).toThrow('ENOSPC')
    write(`10.0.0.1:${port}\n`)
    expect(read()).toBe(`10.0.0.1:${port}\n`)
  }
  expect(() => write(String(tooMuch))).toThrow('ENOSPC')
  expect(read()).toBe('10.0.0.1:300\n')
})
