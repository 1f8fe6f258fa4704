// Tests the daemon from its command line to its exit status, with simulated signals and IPC messages.

import cluster from 'node:cluster'
import { EventEmitter, once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import v8 from 'node:v8'
import { expect, it, onTestFinished, vi } from 'vitest'
// Imported here so that its compile time does not count against a test.
import './serve.ts'
import { workerNumberVariable } from './workers/run-workers.ts'

// Use ports below the ephemeral range, so that the kernel does not assign them to other sockets.
const [port, http] = [0, 1].map((at) => 26_000 + (process.pid % 500) * 2 + at)
const eventually = (read) => expect.poll(read, { timeout: 60_000, interval: 10 })
const page = (path) =>
  once(get(`http://127.0.0.1:${http}${path}`, { agent: false }), 'response').then(
    ([body]) => text(body),
    ({ code }) => code,
  )
let runs = 0

function createProcess(lines = '', env = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-main-'))
  const [conf, pidFile] = [join(directory, 'Corefile'), join(directory, 'pid')]
  const write = (more) =>
    writeFileSync(
      conf,
      `.:${port} {\nbind 127.0.0.1\nready 127.0.0.1:${http}\nprometheus 127.0.0.1:${http}\n${more}\n}`,
    )
  const [events, exit, send, output] = [new EventEmitter(), vi.fn(), vi.fn(), { on() {}, write() {} }]
  const own = {
    on: events.on.bind(events),
    exit,
    send,
    connected: true,
    stdout: output,
    stderr: output,
    env: { ...process.env, ...env },
    argv: [],
    listenerCount: () => 2,
  }
  const real = process
  vi.stubGlobal('process', new Proxy(real, { get: (_, name) => own[name] ?? real[name] }))
  vi.spyOn(v8, 'setFlagsFromString').mockReturnValue()
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks().unstubAllGlobals()
    syncBuiltinESMExports()
    rmSync(directory, { recursive: true })
  })
  write(lines)
  const run = (...flags) => {
    own.argv = ['node', 'coredns', '-conf', conf, '-pidfile', pidFile, ...flags]
    const entry = `./main.ts?run=${runs++}`
    return import(entry)
  }
  return { run, write, events, exit, send, pidFile, statuses: () => exit.mock.calls.flat() }
}

it.each([
  [['-nonsense'], '', 2],
  [['argument'], '', 1],
  [['-workers', '0'], '', 1],
  [[], 'nonsense', 1],
])('with the arguments %j and "%s" in the Corefile, exits with status %i', async (flags, lines, status) => {
  const { run, exit, pidFile } = createProcess(lines)
  exit.mockImplementation((code) => {
    throw new Error(`exit ${code}`)
  })
  await expect(run(...flags)).rejects.toThrow(`exit ${status}`)
  expect(existsSync(pidFile)).toBe(false)
})

it('survives and counts uncaught exceptions and a failed reload, and removes its pid file on SIGTERM', async () => {
  const { run, write, events, pidFile, statuses } = createProcess()
  await run()
  expect([await page('/ready'), readFileSync(pidFile, 'utf8')]).toEqual(['OK', `${process.pid}\n`])
  expect(v8.setFlagsFromString).toHaveBeenCalledWith(expect.stringContaining('--heap-growing-percent'))
  write('nonsense')
  for (const event of ['uncaughtException', 'unhandledRejection', 'SIGUSR1']) events.emit(event, new Error('bug'))
  await eventually(() => page('/metrics')).toContain('\ncoredns_reload_failed_total 1\n')
  expect(await page('/metrics')).toContain('\ncoredns_panics_total 2\n')
  events.emit('SIGTERM')
  await eventually(statuses).toEqual([0])
  expect([await page('/ready'), existsSync(pidFile)]).toEqual(['ECONNREFUSED', false])
})

it('as a worker, is ready only if the others are, reports the result of a reload, and exits on request', async () => {
  const { run, write, events, send, statuses } = createProcess('', { [workerNumberVariable]: '1' })
  const ask = (message) =>
    new Promise((resolve) => {
      send.mockImplementationOnce(resolve)
      events.emit('message', { id: 7, ...message })
    })
  await run()
  expect([send.mock.lastCall[0].kind, events.emit('SIGTERM')]).toEqual(['serving', true])
  for (const [others, body] of [
    [['kubernetes'], 'kubernetes'],
    [[], 'OK'],
  ]) {
    send.mockImplementationOnce(({ id }) => events.emit('message', { kind: 'gathered', id, values: [[], others] }))
    expect(await page('/ready')).toBe(body)
  }
  expect(await ask({ kind: 'tell', reportKind: 'waiting' })).toEqual({ kind: 'told', id: 7, value: [] })
  for (const [lines, value] of [
    ['nonsense', false],
    ['whoami', true],
  ]) {
    write(lines)
    expect(await ask({ kind: 'reload' })).toMatchObject({ value })
  }
  events.emit('message', { kind: 'end' })
  await eventually(statuses).toEqual([0])
  expect(await page('/ready')).toBe('ECONNREFUSED')
})

it.each([
  [0, 1],
  [9, 9],
])('stops the other workers when one exits with %i, and exits with %i', async (code, status) => {
  const { run, statuses } = createProcess()
  const fork = vi.spyOn(cluster, 'fork').mockImplementation(() => {
    const worker = Object.assign(new EventEmitter(), {
      isConnected: () => true,
      send: vi.fn(() => worker.emit('exit', 0)),
    })
    setImmediate(() => worker.emit('message', { kind: 'serving', startupText: '' }))
    return worker
  })
  await run('-workers', '2')
  const [first, second] = fork.mock.results.map(({ value }) => value)
  first.emit('exit', code)
  await eventually(statuses).toEqual([status])
  expect(second.send).toHaveBeenCalledWith({ kind: 'end' })
})
