// The guards that all daemons share.

import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { afterEach, expect, it, vi } from 'vitest'
import { createLog } from './log.ts'
import { runCommand } from './run-command.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

it.each([
  ['EMFILE', true],
  ['ENOMEM', true],
  ['ENOENT', false],
])('a program that cannot start for %s is an error that may pass: %s', async (code, isRetryable) => {
  const error = Object.assign(new Error(code), { code })
  // As Node does it.
  vi.spyOn(childProcess, 'spawn').mockImplementation(() => {
    if (code === 'ENOMEM') throw error
    const child = new EventEmitter()
    process.nextTick(() => child.emit('error', error))
    return child
  })
  syncBuiltinESMExports()
  await expect(runCommand('nft', [])).rejects.toMatchObject({ code: 'KIT_COMMAND_MISSING', isRetryable })
})

it('a log goes on after a write error, and dates its lines by the system time', () => {
  const stream = Object.assign(new EventEmitter(), { write: vi.fn() })
  vi.spyOn(process, 'stderr', 'get').mockReturnValue(stream)
  const log = createLog({ format: 'json' })
  stream.emit('error', new Error('ENOSPC'))
  vi.spyOn(Date, 'now').mockReturnValue(0)
  log.info('again')
  log.flush()
  expect(JSON.parse(stream.write.mock.lastCall[0])).toMatchObject({ msg: 'again', ts: '1970-01-01T00:00:00.000Z' })
})
