import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseSettings } from '@kubewire/nginx-gen/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { serveSessions } from './serve-sessions.ts'
import { collectCrashedWorkers, reauthorizesSessions } from './worker-files.ts'

vi.mock('node:fs', { spy: true })

function createDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'sessions-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

/** The session rules of a cluster that has no TCP or UDP ports. */
const empty = { settings: () => parseSettings({}).value, isConfigMapStreamPort: () => false }
const session = { text: 'socket 9000\tTCP\t192.0.2.1\t\t' }

async function start(accessRules) {
  const path = join(createDirectory(), 'sessions.sock')
  mkdirSync(join(path, '../files'))
  const parts = {
    accessRules,
    instructionsFor: (pid) => ({ stop: pid === 7, endsShared: false }),
    reporter: { recordRequest: vi.fn(), recordResponse: vi.fn(), forgetWorker: vi.fn() },
    log: { error: vi.fn() },
  }
  const server = await serveSessions(path, parts)
  onTestFinished(() => server.close())
  const ask = (line) => {
    const socket = connect(path)
    socket.write(`${typeof line === 'string' ? line : JSON.stringify(line)}\n`)
    return text(socket).catch(() => '')
  }
  return { ...parts, path, ask }
}

it('denies a session whose port is no longer served, and reports it as stuck', async () => {
  const { ask, reporter } = await start(() => empty)
  const reason = 'client 192.0.2.1 to port 9000: the ConfigMap no longer serves it'
  const answer = JSON.parse(await ask({ pid: 7, sequence: 1, sessions: [session], stuck: [reason] }))
  expect([answer.refusals, answer.stop, reporter.recordResponse.mock.calls[0][0].stuckSessionReasons]).toEqual([
    [reason],
    true,
    [reason],
  ])
})

it('sends an empty response before the first sync', async () => {
  const { ask } = await start(() => undefined)
  expect(await ask({ pid: 1, sequence: 1, sessions: [session] })).toBe('')
})

it('passes on an order to stop before the first sync, and decides on no session', async () => {
  const { ask } = await start(() => undefined)
  expect(await ask({ pid: 7, sequence: 1, sessions: [session] })).toBe('{"refusals":[],"changed":[],"stop":true}\n')
})

it('still responds to a worker while others are silent or send invalid requests', async () => {
  const { ask, path, log } = await start(() => empty)
  const silent = connect(path)
  onTestFinished(() => void silent.destroy())
  expect([await ask('{'), await ask([])]).toEqual(['', ''])
  expect([JSON.parse(await ask({ pid: 1, sequence: 1 })).refusals, log.error.mock.calls.length]).toEqual([[], 2])
})

it.runIf(process.platform === 'linux')(
  'collectCrashedWorkers returns an exited worker with a leftover file only once',
  () => {
    const directory = createDirectory()
    const ended = 2 ** 22 + 1
    for (const name of [process.pid, ended]) writeFileSync(join(directory, String(name)), '')
    expect([collectCrashedWorkers(directory), collectCrashedWorkers(directory)]).toEqual([[ended], []])
    expect(readdirSync(directory)).toEqual([String(process.pid)])
    expect([reauthorizesSessions(directory, process.pid), reauthorizesSessions(directory, 1)]).toEqual([true, false])
  },
)

it('collectCrashedWorkers finds a crashed worker on the next call after EMFILE', () => {
  const directory = createDirectory()
  writeFileSync(join(directory, '4194305'), '')
  vi.mocked(readdirSync).mockImplementationOnce(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' })
  })
  expect([collectCrashedWorkers(directory), collectCrashedWorkers(directory)]).toEqual([[], [4194305]])
})
