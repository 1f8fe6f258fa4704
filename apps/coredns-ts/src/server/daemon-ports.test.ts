// Tests what the daemon provides to plugins: memory limits, logging and the loop probe.

import { pluginRegistry } from '@kubewire/dns-core/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createDaemonLog } from '../process/daemon-log.ts'
import { workerMemoryLimitBytes } from '../process/process-memory.ts'
import { createDaemonPorts } from './daemon-ports.ts'

const portsOf = (options) =>
  createDaemonPorts({ log: {}, metrics: {}, upstreamClient: {}, memoryLimits: {}, ...options })

it.each([
  [2 ** 27, 2 ** 25],
  [0, undefined],
  [2 ** 64, undefined],
])('with a memory limit of %d bytes, each of four workers gets %s', (limit, share) => {
  const spy = vi.spyOn(process, 'constrainedMemory').mockReturnValue(limit)
  onTestFinished(() => spy.mockRestore())
  expect(workerMemoryLimitBytes(4)).toBe(share)
})

it('passes the memory limits and abandonExchange to plugins', () => {
  const [limits, upstreams] = [{ cacheBytes: 7, pendingQueries: { total: 5 } }, { abandonExchange() {} }]
  expect(portsOf({ memoryLimits: limits, upstreamClient: upstreams })).toMatchObject({
    ...limits,
    ...upstreams,
  })
})

it.each([true, false])('writes debug lines only if the debug plugin is enabled (%s)', (isDebugging) => {
  const debug = vi.fn()
  portsOf({ log: { debug }, isDebugging }).log('debug', 'a query')
  expect(debug).toHaveBeenCalledTimes(Number(isDebugging))
})

it('drops log lines once 2 MiB are unread, and handles errors on standard output', () => {
  const stdout = { on: vi.fn(), write: vi.fn(), writableLength: 2 ** 21 }
  const spy = vi.spyOn(process, 'stdout', 'get').mockReturnValue(stdout)
  onTestFinished(() => spy.mockRestore())
  const log = Object.assign(createDaemonLog(false), { onLinesDropped: vi.fn() })
  log.writeStartupLines('kept')
  stdout.writableLength++
  log.writeStartupLines('dropped')
  expect([stdout.write.mock.calls, log.onLinesDropped.mock.calls.length, stdout.on.mock.lastCall[0]]).toEqual([
    [['kept']],
    1,
    'error',
  ])
})

it.each([
  ['is answered', 'reply', 2, 1],
  ['is stopped', 'error', 3, 0],
])('sends the loop probe every second until it %s', async (_, kind, probes, answers) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [exchange, answered] = [vi.fn().mockResolvedValueOnce({ kind: 'error' }).mockResolvedValue({ kind }), vi.fn()]
  const stop = portsOf({ unmeteredClient: { exchange }, listeningAddressOf: async () => ({}) }).probeLoop(
    'a.test.',
    answered,
  )
  await vi.advanceTimersByTimeAsync(2500)
  stop()
  await vi.advanceTimersByTimeAsync(5000)
  expect([exchange, answered].map(({ mock }) => mock.calls.length)).toEqual([probes, answers])
})

it('generates different loop probe names even if Math.random is constant', () => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.5)
  onTestFinished(() => random.mockRestore())
  const probeLoop = vi.fn(() => () => {})
  const loop = pluginRegistry.find(({ name }) => name === 'loop')
  const ports = { ...portsOf({ schedule: () => () => {} }), probeLoop }
  for (let start = 0; start < 2; start++) loop.create(null, ports, { zones: ['.'] })
  expect(new Set(probeLoop.mock.calls.map(([name]) => name)).size).toBe(2)
})
