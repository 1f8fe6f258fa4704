import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createStreamSync } from './stream-sync.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const clock = { nowMs: () => Date.now(), sleep: (ms) => new Promise((done) => setTimeout(done, ms)) }

function start() {
  const world = {
    calls: [],
    accepted: [],
    isOwner: true,
    isBroken: false,
    waitMs: 0,
    hasOldWorkers: false,
    desiredStreams: undefined,
  }
  const nginx = {
    pid: undefined,
    loadedConfig: undefined,
    files: {
      writeTables: (tables) => world.calls.push(`write ${tables}`),
      writeKeys: () => {},
      removeKeysExcept: () => {},
      invalidateTableCache: () => {},
    },
    load: async (text, beforeReload) => {
      if (nginx.pid !== undefined) await beforeReload()
      if (world.isBroken) throw new Error('the port is in use')
      world.calls.push(`load ${text}`)
      Object.assign(nginx, { pid: 7, loadedConfig: text })
    },
    quit: async () => Object.assign(nginx, { pid: undefined, loadedConfig: undefined }),
    hasOldWorkers: () => world.hasOldWorkers,
    isAnswering: async () => !world.isBroken,
  }
  const sync = createStreamSync({
    ...{
      nginx,
      clock,
      reloadsPerSecond: 0.1,
      desiredStreams: () => world.desiredStreams,
      isOwner: async () => world.isOwner,
      prepareReload: () => clock.sleep(world.waitMs),
    },
    report: (report) => report.kind === 'accepted' && world.accepted.push(report.streams.text),
  })
  const want = (text, tables = '', settings = {}) => {
    world.desiredStreams = { text, tables, hasStreams: text !== 'none', model: { settings } }
    sync.syncIfChanged()
    return vi.advanceTimersByTimeAsync(10)
  }
  return { world, nginx, sync, want }
}

it('does not start nginx without streams, and is unhealthy until the first sync', async () => {
  const { world, sync, want } = start()
  expect(await sync.whyNotServing()).toBeDefined()
  await want('none')
  expect([world.calls, await sync.whyNotServing(), sync.isUpToDate()]).toEqual([[], undefined, true])
})

it('writes tables at once while a reload waits for the rate limit, and reports only loaded configurations as accepted', async () => {
  const { world, want } = start()
  await want('a', '1')
  await want('b', '2')
  await want('c', '3')
  expect([world.calls, world.accepted]).toEqual([['write 1', 'load a', 'write 2', 'write 3'], ['a']])
  await vi.advanceTimersByTimeAsync(10_000)
  expect([world.calls.at(-1), world.accepted]).toEqual(['load c', ['a', 'c']])
})

it.each([
  { last: 'a', loads: ['load a', 'load b', 'load a'] },
  { last: 'b', loads: ['load a', 'load b'] },
])('ends with $last if that is wanted while the reload from a to b waits for old workers', async ({ last, loads }) => {
  const { world, sync, want } = start()
  await want('a', '1')
  await vi.advanceTimersByTimeAsync(10_000)
  world.waitMs = 3000
  await want('b', '2')
  await want(last, '3')
  expect([world.calls.at(-1), world.accepted]).toEqual(['write 3', ['a']])
  await vi.advanceTimersByTimeAsync(20_000)
  expect([world.calls.filter((call) => call.startsWith('load')), sync.isUpToDate()]).toEqual([loads, true])
})

it('waits for old workers with enable-serial-reloads', async () => {
  const { world, nginx, want } = start()
  await want('a')
  world.hasOldWorkers = true
  await want('b', '', { 'enable-serial-reloads': true })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(nginx.loadedConfig).toBe('a')
  world.hasOldWorkers = false
  await vi.advanceTimersByTimeAsync(1000)
  expect(nginx.loadedConfig).toBe('b')
})

it('stays healthy while a first stream cannot start, but not when nginx stops answering', async () => {
  const { world, sync, want } = start()
  await want('none')
  world.isBroken = true
  await want('a')
  expect([await sync.whyNotServing(), sync.isUpToDate()]).toEqual([undefined, false])
  world.isBroken = false
  await vi.advanceTimersByTimeAsync(1000)
  expect(sync.isUpToDate()).toBe(true)
  world.isBroken = true
  expect(await sync.whyNotServing()).toMatch(/does not answer/)
})

it('keeps nginx running if a stream is added again before its last session has ended', async () => {
  const { world, nginx, want } = start()
  await want('a')
  world.hasOldWorkers = true
  for (const text of ['none', 'b']) {
    await want(text)
    await vi.advanceTimersByTimeAsync(20_000)
    expect([nginx.pid, nginx.loadedConfig]).toEqual([7, text])
  }
})

it('neither writes tables nor restarts nginx after another controller has taken over', async () => {
  const { world, nginx, sync, want } = start()
  await want('a', '1')
  world.isOwner = false
  await want('b', '2')
  nginx.pid = undefined
  sync.restartAfterExit()
  await vi.advanceTimersByTimeAsync(60_000)
  expect(world.calls).toEqual(['write 1', 'load a'])
})

it('waitForPortsReleased waits only for a port on which the TCP/UDP nginx still listens', async () => {
  const { sync, want } = start()
  await want('listen 9000;\nlisten 80 udp reuseport;')
  await want('b')
  const freed = []
  for (const port of ['80', '[::]:9000'])
    void sync.waitForPortsReleased(`  listen ${port} ssl;`).then(() => freed.push(port))
  await vi.advanceTimersByTimeAsync(9000)
  expect(freed).toEqual(['80'])
  await vi.advanceTimersByTimeAsync(2000)
  expect(freed).toHaveLength(2)
})

it('is unhealthy after each crash, until nginx runs again', async () => {
  const { world, nginx, sync, want } = start()
  await want('a')
  for (let crashes = 0; crashes < 2; crashes++) {
    world.isBroken = true
    nginx.pid = undefined
    sync.restartAfterExit()
    await vi.advanceTimersByTimeAsync(20_000)
    expect(await sync.whyNotServing()).toMatch(/not running/)
    world.isBroken = false
    await vi.advanceTimersByTimeAsync(20_000)
    expect([await sync.whyNotServing(), sync.isUpToDate()]).toEqual([undefined, true])
  }
})

it.each([
  [true, undefined],
  [false, 7],
])('stops an nginx without streams or sessions only as its owner (isOwner=%s)', async (isOwner, pid) => {
  const { world, nginx, want } = start()
  const forget = vi.spyOn(nginx.files, 'invalidateTableCache')
  await want('a')
  world.hasOldWorkers = true
  await want('none')
  await vi.advanceTimersByTimeAsync(20_000)
  Object.assign(world, { isOwner, hasOldWorkers: false })
  await vi.advanceTimersByTimeAsync(1000)
  expect([nginx.pid, forget.mock.calls.length > 0]).toEqual([pid, !isOwner])
})

it('drops a pending reload at shutdown', async () => {
  const { nginx, sync, want } = start()
  await want('a')
  await want('b')
  await Promise.all([sync.close(), vi.advanceTimersByTimeAsync(20_000)])
  expect(nginx.loadedConfig).toBe('a')
})
