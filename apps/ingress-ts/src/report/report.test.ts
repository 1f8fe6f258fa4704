import { expect, it, vi } from 'vitest'
import { createReporter } from './report.ts'

const attempt = (message, failures) => [
  { kind: 'rejected', message },
  { kind: 'failed', error: new Error(message), failures },
]
const reloaded = { kind: 'reloaded', reasons: [], causes: [], text: '' }

it.each([
  ['once while it is retried', [...attempt('a', 1), ...attempt('a', 2), ...attempt('a', 3)], 2],
  ['again if its cause changes', [...attempt('a', 1), ...attempt('b', 2)], 4],
  ['again after a successful reload', [...attempt('a', 1), reloaded, ...attempt('a', 1)], 4],
])('logs a failing reload %s', (_, reports, errors) => {
  const log = { debug() {}, info() {}, error: vi.fn() }
  const controllerMetrics = { recordReload() {}, setConfigHash() {} }
  const base = { log, controllerMetrics, events: { record() {} }, flags: {}, pod: {} }
  const reporter = createReporter(base, { outputs: {} }, undefined)
  for (const report of reports) reporter.report(report)
  expect(log.error).toHaveBeenCalledTimes(errors)
})

it('logs the wait for Secrets once, although every sync reports it', () => {
  const log = { info: vi.fn() }
  const reporter = createReporter({ log, flags: {}, pod: {} }, { outputs: {} }, undefined)
  for (const count of [3, 2, 1]) reporter.report({ kind: 'unread-secrets', count })
  expect(log.info.mock.calls).toEqual([['waiting for referenced Secrets before starting nginx', { unread: 3 }]])
})
