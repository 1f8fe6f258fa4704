import { EventEmitter } from 'node:events'
import { expect, it } from 'vitest'
import { handleSignals } from './handle-signals.ts'

it.each([
  ['started SIGTERM', 'drain'],
  ['started SIGTERM SIGTERM drained', 'drain, finish, flush, exit 3'],
  ['started SIGINT SIGINT', 'drain, exit 2'],
  ['started SIGQUIT', 'exit 0'],
  ['SIGTERM', 'flush, exit 0'],
  ['started SIGUSR1', 'reload'],
  ['SIGUSR1 SIGUSR1 started', 'reload'],
])('the events "%s" cause: %s', async (script, expected) => {
  const done = []
  const process = Object.assign(new EventEmitter(), { exit: (code) => done.push(`exit ${code}`) })
  const onRunning = handleSignals(process, { info() {}, flush: () => done.push('flush') }, () => done.push('finish'))
  const shutDown = () => done.push('drain') && new Promise((resolve) => process.on('drained', () => resolve(3)))
  process.on('started', () => onRunning({ reload: () => done.push('reload'), shutDown }))
  for (const step of script.split(' ')) process.emit(step)
  await new Promise(setImmediate)
  expect(done.join(', ')).toBe(expected)
})
