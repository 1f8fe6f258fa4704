import childProcess from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { restoreLinks } from './restore-links.ts'

it('relays through one private FIFO if /dev/stdout cannot be opened, and removes FIFOs without a reader', async () => {
  const fresh = './standard-output.ts?again'
  const { linkStandardOutput } = await import(fresh)
  const runDir = fs.mkdtempSync(join(tmpdir(), 'kwtest-relay-'))
  const [abandoned, used] = ['abandoned', 'used'].map((name) => join(runDir, `logs/relay-${name}`))
  fs.mkdirSync(join(runDir, 'logs'))
  childProcess.execFileSync('mkfifo', [abandoned, used])
  const { openSync } = fs
  const held = [openSync(used, 'r+')]
  vi.spyOn(fs, 'openSync').mockImplementation((path, flags) => {
    if (path === '/dev/stdout') throw new Error('ENXIO')
    const descriptor = openSync(path, flags)
    if (flags === 'r+') held.push(descriptor)
    return descriptor
  })
  const unref = vi.fn()
  const spawn = vi.spyOn(childProcess, 'spawn').mockReturnValue({ unref, pid: 2, on: vi.fn().mockReturnThis() })
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
    for (const descriptor of held) fs.closeSync(descriptor)
    fs.rmSync(runDir, { recursive: true })
  })

  linkStandardOutput(runDir)
  const relay = fs.statSync(linkStandardOutput(runDir))
  expect([relay.isFIFO(), relay.mode & 0o777]).toEqual([true, 0o600])
  expect([abandoned, used].map(fs.existsSync)).toEqual([false, true])
  // The relay is detached, because nginx may outlive this controller.
  expect(spawn.mock.calls).toEqual([['cat', [], { stdio: [expect.any(Number), 'inherit', 'ignore'], detached: true }]])
  expect(unref).toHaveBeenCalledOnce()
})

it('restoreLinks logs a warning instead of throwing if the links cannot be created', () => {
  const warn = vi.fn()
  restoreLinks('/dev/null/run', '/dev/null/lua', { warn })
  expect(warn).toHaveBeenCalledOnce()
})
