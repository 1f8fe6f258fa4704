import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import timersPromises from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createStreamRuntime, streamNginxOptions } from './start-streams.ts'

function createDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-streams-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

it.each([
  [
    'writes the stream tables if the HTTP nginx reports this controller as its owner',
    async () => true,
    'accepted',
    ['hosts'],
  ],
  [
    'writes the stream tables if the HTTP nginx is down',
    () => Promise.reject(new Error('ECONNREFUSED')),
    'accepted',
    ['hosts'],
  ],
  ['writes the stream tables if the HTTP nginx does not respond', () => new Promise(() => {}), 'accepted', ['hosts']],
  ['writes no stream tables if the HTTP nginx reports another owner', async () => false, 'Warning', []],
])('createStreamRuntime %s', async (_, isOwner, expected, tables) => {
  const runDir = createDirectory()
  const sleep = vi
    .spyOn(timersPromises, 'setTimeout')
    .mockImplementation((_ms, value) => timersPromises.setImmediate(value))
  syncBuiltinESMExports()
  onTestFinished(() => {
    sleep.mockRestore()
    syncBuiltinESMExports()
  })
  // With tables but no stream port, nginx is not started.
  const wanted = {
    hasStreams: false,
    hasHeadlessPassthrough: true,
    keyFiles: [],
    tables: new Map([['hosts', '']]),
    model: { stream: [] },
  }
  const outcome = await new Promise((resolve) => {
    const events = { record: ({ type }) => resolve(type) }
    const streams = createStreamRuntime(
      { flags: {}, log: { error() {}, debug() {} }, events, controllerMetrics: { recordReload() {} } },
      {
        pipeline: { streams: wanted },
        files: { runDir },
        controlClient: { isOwner },
        onPortsChanged: () => resolve('accepted'),
      },
    )
    onTestFinished(streams.close)
    streams.syncIfChanged()
  })
  expect([outcome, readdirSync(join(runDir, 'streams/tables'))]).toEqual([expected, tables])
  expect(sleep).toHaveBeenCalledWith(1000, true, { ref: false })
})

it('logs an error once while the retries of an update fail in the same way', async () => {
  const wanted = {
    hasStreams: false,
    hasHeadlessPassthrough: true,
    keyFiles: [],
    tables: new Map([['hosts', '']]),
    model: { stream: [] },
  }
  const log = { error: vi.fn(), debug: vi.fn() }
  const streams = createStreamRuntime(
    { flags: {}, log, events: { record() {} }, controllerMetrics: { recordReload() {} } },
    {
      pipeline: { streams: wanted },
      files: { runDir: createDirectory() },
      controlClient: { isOwner: async () => false },
    },
  )
  onTestFinished(streams.close)
  streams.syncIfChanged()
  await vi.waitUntil(() => log.debug.mock.calls.length > 0, { timeout: 60_000 })
  expect(log.error).toHaveBeenCalledOnce()
})

it.each([
  [true, undefined, true],
  [false, undefined, false],
  [true, '/closed', false],
])(
  'with njs installed=%s and inaccessible directory %s, uses the script: %s',
  (isInstalled, inaccessibleDirectory, expected) => {
    const runDir = createDirectory()
    if (isInstalled) writeFileSync(join(runDir, 'ngx_stream_js_module.so'), '')
    const { script } = streamNginxOptions(
      { flags: { 'nginx-modules-directory': runDir } },
      { runDir, inaccessibleDirectory: inaccessibleDirectory },
    )
    expect(script !== undefined).toBe(expected)
  },
)
