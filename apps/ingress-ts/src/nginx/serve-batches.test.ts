import { once } from 'node:events'
import { chownSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { serveBatches } from './serve-batches.ts'

async function start() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-batches-'))
  const [path, files] = [join(directory, 'metrics.sock'), join(directory, 'files')]
  mkdirSync(files)
  if (process.getuid() === 0) chownSync(files, 0, 1)
  writeFileSync(path, 'left by an earlier controller')
  const [consumeBatch, countDropped, warn] = [vi.fn(), vi.fn(), vi.fn()]
  const server = await serveBatches(path, { consumeBatch, countDropped }, { warn })
  onTestFinished(() => server.close() && rmSync(directory, { recursive: true }))
  return { path, files, consumeBatch, countDropped, warn }
}

it('creates the socket with mode 0660 and the group of the workers', async () => {
  const { path, files } = await start()
  const { mode, gid } = statSync(path)
  expect([mode & 0o777, gid]).toEqual([0o660, statSync(files).gid])
})

it('skips a malformed line, and receives a batch that is larger than one read', async () => {
  const { path, consumeBatch: take, countDropped: dropped, warn } = await start()
  const rows = ['€'.repeat(100_000)]
  await once(
    connect(path)
      .end(`[1,\n${JSON.stringify(rows)}\n7\n`)
      .resume(),
    'close',
  )
  expect([take.mock.calls, dropped.mock.calls, warn.mock.calls.length]).toEqual([[[rows]], [[7]], 1])
})
