// What plugins get of the process: its memory, its log, and a way to ask the server itself.

import { pluginRegistry } from '@kubewire/dns-core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createDaemonLog } from '../process/daemon-log.ts'
import { memoryLimitBytes } from '../process/process-memory.ts'
import { daemonPorts } from './daemon-ports.ts'

const portsOf = (options) => daemonPorts({ log: {}, metrics: {}, upstreams: {}, limits: {}, ...options })

it.each([
  [2 ** 27, 2 ** 25],
  [0, undefined],
  [2 ** 64, undefined],
])('of a limit of %d bytes, each of four workers gets %s', (limit, share) => {
  const spy = vi.spyOn(process, 'constrainedMemory').mockReturnValue(limit)
  onTestFinished(() => spy.mockRestore())
  expect(memoryLimitBytes(4)).toBe(share)
})

it('hands on the limits, and the means to give up a query', () => {
  const [limits, upstreams] = [{ pendingQueries: { total: 5 } }, { abandonExchange() {} }]
  expect(portsOf({ cacheBytes: 7, limits, upstreams })).toMatchObject({ cacheBytes: 7, ...limits, ...upstreams })
})

it.each([true, false])('writes debug lines with the debug plugin: %s', (isDebugging) => {
  const debug = vi.fn()
  portsOf({ log: { debug }, isDebugging }).log('debug', 'a query')
  expect(debug).toHaveBeenCalledTimes(Number(isDebugging))
})

it('drops log lines that nobody reads, and outlives the reader', () => {
  const stdout = { on: vi.fn(), write: vi.fn(), writableLength: 2 ** 21 }
  const spy = vi.spyOn(process, 'stdout', 'get').mockReturnValue(stdout)
  onTestFinished(() => spy.mockRestore())
  const log = Object.assign(createDaemonLog(false), { onDrop: vi.fn() })
  log.announce('kept')
  stdout.writableLength++
  log.announce('dropped')
  expect([stdout.write.mock.calls, log.onDrop.mock.calls.length, stdout.on.mock.lastCall[0]]).toEqual([
    [['kept']],
    1,
    'error',
  ])
})

it.each([
  ['is answered', 'reply', 2, 1],
  ['is stopped', 'error', 3, 0],
])('probes for a loop every second until it %s', async (_, kind, probes, answers) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [exchange, answered] = [vi.fn().mockResolvedValueOnce({ kind: 'error' }).mockResolvedValue({ kind }), vi.fn()]
  const stop = portsOf({ uncounted: { exchange }, addressOf: async () => ({}) }).probeLoop('a.test.', answered)
  await vi.advanceTimersByTimeAsync(2500)
  stop()
  await vi.advanceTimersByTimeAsync(5000)
  expect([exchange, answered].map(({ mock }) => mock.calls.length)).toEqual([probes, answers])
})

it('names the loop probe without Math.random', () => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.5)
  onTestFinished(() => random.mockRestore())
  const probeLoop = vi.fn(() => () => {})
  const loop = pluginRegistry.find(({ name }) => name === 'loop')
  const ports = { ...portsOf({ schedule: () => () => {} }), probeLoop }
  for (let start = 0; start < 2; start++) loop.create(null, ports, { zones: ['.'] })
  expect(new Set(probeLoop.mock.calls.map(([name]) => name)).size).toBe(2)
})
