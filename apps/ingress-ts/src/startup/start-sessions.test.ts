// Tests the Events, log lines and worker orders of `startSessionSupervisor`, with mocked workers.

import { createMetrics } from '@kubewire/daemon-kit'
import { Subject } from 'rxjs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { serveSessions } from '../sessions/serve-sessions.ts'
import { collectCrashedWorkers, reauthorizesSessions } from '../sessions/worker-files.ts'
import { startSessionSupervisor } from './start-sessions.ts'

vi.mock('../sessions/serve-sessions.ts')
vi.mock('../sessions/worker-files.ts')

async function start({ ageMs = 3_600_000, watches = false, endsSessions = true, crashed = [] } = {}) {
  const oldWorkerLimiter = { enforceLimits: () => [{ pid: 7, ageMs }], isStopping: () => false }
  reauthorizesSessions.mockReturnValue(watches)
  collectCrashedWorkers.mockReturnValue(crashed)
  const [shutdown, syncReports$, tell, warn] = [new AbortController(), new Subject(), vi.fn(), vi.fn()]
  onTestFinished(() => shutdown.abort())
  const settings = { 'end-refused-sessions': endsSessions, 'worker-shutdown-timeout': '240s' }
  const sessions = await startSessionSupervisor(
    { log: { warn }, pod: {}, events: { record: tell }, shutdown, metrics: createMetrics(), labels: {} },
    { nginx: {}, controlClient: {}, streams: { nginx: { files: {} } }, oldWorkerLimiter, syncReports$ },
    { pipeline: { settings: { baseModel: { settings } }, sessionRules: () => 'rules' }, files: { runDir: '/run' } },
  )
  syncReports$.next({ kind: 'reloaded' })
  return { ...sessions, ...serveSessions.mock.lastCall[1], syncReports$, tell, warn }
}

it.each([
  [{}, 1],
  [{ ageMs: 0 }, 0],
  [{ watches: true }, 0],
  [{ endsSessions: false }, 0],
])('an old worker with %o causes %i Events', async (worker, count) => {
  expect((await start(worker)).tell).toHaveBeenCalledTimes(count)
})

it.each([[[]], [[8]]])('logs a warning only if workers have crashed: %j', async (crashed) => {
  expect((await start({ crashed, watches: true })).warn).toHaveBeenCalledTimes(crashed.length)
})

it('provides no session rules before the first sync, and closes shared HTTP/2 connections only after endStuck', async () => {
  const { accessRules: rules, syncReports$: reports$, instructionsFor, closeRevokedHttp2: endStuck } = await start()
  expect([rules(), instructionsFor(7).endsShared]).toEqual([undefined, false])
  reports$.next({ kind: 'accepted' })
  endStuck()
  expect([rules(), instructionsFor(7).endsShared]).toEqual(['rules', true])
})
