import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@kubewire/daemon-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { withoutConfigId } from '../nginx/config-id.ts'
import { PushError, takenOverStatus } from '../nginx/data-push.ts'
import { createNginxFiles } from '../nginx/nginx-files.ts'
import { createConfigLoader, retryPush } from './handover.ts'

const text = 'events {\n}\nhttp {\n    access_log off;\n}\n'

/**
 * Begins a reload of a fake nginx whose workers respond with `state.id`. Its generation keeps growing, as it does when
 * workers crash.
 */
async function reloading(routes) {
  const runDir = mkdtempSync(join(tmpdir(), 'kw-'))
  const files = await createNginxFiles(runDir, userInfo().username)
  await files.writeConfig(text)
  const state = { id: '0', asked: 0, isDone: false }
  const workers = createServer((_, response) => response.end(`configuration-${state.id}`, () => state.asked++))
  await once(workers.listen(join(runDir, 'control/id.sock')), 'listening')
  onTestFinished(() => {
    workers.close()
    rmSync(runDir, { recursive: true })
  })
  const nginx = { pid: 1, reload: () => {} }
  const controlClient = { isOwner: async () => true, fetchConfigGeneration: async () => state.asked }
  const handover = createConfigLoader({
    files,
    nginx,
    controlClient,
    flags: { 'reload-drain': 0 },
    log: console,
    prepareReload() {},
  })
  const done = handover.reload({ text, files: [], data: { routes }, isForeign: false }).then(() => {
    state.isDone = true
  })
  await vi.waitUntil(() => state.asked > 2, 60_000)
  const load = () => {
    state.id = withoutConfigId(readFileSync(files.configFile, 'utf8')).id
    return done
  }
  return { files, state, nginx, handover, done, load }
}

it('a reload completes only when a worker responds with the new configuration ID', async () => {
  const { files, state, load } = await reloading({ a: '1' })
  expect([state.isDone, existsSync(files.routesFile)]).toEqual([false, true])
  await load()
  expect([withoutConfigId(readFileSync(files.configFile, 'utf8')).text, existsSync(files.routesFile)]).toEqual([
    text,
    false,
  ])
})

it('amendReload appends to the routes file, and keeps the files added during the reload', async () => {
  const { files, handover, load } = await reloading({ a: '1' })
  const passwords = { name: 'passwd-1', content: 'a:b', isSecret: true }
  await files.writeFiles([passwords])
  handover.amendReload({ a: null, b: '2' }, [passwords])
  expect(readFileSync(files.routesFile, 'utf8')).toBe('["a","1"]\n["a",null]\n["b","2"]\n')
  await load()
  expect(existsSync(join(files.filesDir, 'passwd-1'))).toBe(true)
})

it('a reload fails if the master exits', async () => {
  const { nginx, done } = await reloading({})
  nginx.pid = undefined
  await expect(done).rejects.toThrow('nginx exited')
})

/** Starts a fake nginx that loads any configuration, and records the calls made to it. Sleeps return immediately. */
async function obedient() {
  const runDir = mkdtempSync(join(tmpdir(), 'kw-'))
  const files = await createNginxFiles(runDir, userInfo().username)
  const world = { calls: [], isOwner: true, status: 'Active connections: 1', id: '' }
  const workers = createServer((_, response) => response.end(`configuration-${world.id}`))
  const note =
    (name) =>
    async (value = '') =>
      void world.calls.push(`${name} ${typeof value === 'object' ? JSON.stringify(value) : value}`.trim())
  const sleep = vi.spyOn(systemClock, 'sleep').mockImplementation(note('sleep'))
  onTestFinished(() => {
    sleep.mockRestore()
    workers.close()
    rmSync(runDir, { recursive: true })
  })
  const reload = () => {
    const handed = [files.routesFile, files.sharedDictSeedFile]
      .filter(existsSync)
      .map((file) => `${(statSync(file).mode & 0o777).toString(8)}:${readFileSync(file, 'utf8').trim()}`)
    world.id = withoutConfigId(readFileSync(files.configFile, 'utf8')).id
    world.calls.push(`load ${handed.join(' ')}`)
  }
  const start = async () => {
    await once(workers.listen(join(runDir, 'control/id.sock')), 'listening')
    nginx.pid = 1
    reload()
  }
  const nginx = { pid: undefined, start, reload }
  const controlClient = {
    ...{ takeOver: note('take over'), pushChange: note('push'), drainKeepAlive: note('drain') },
    ...{
      isOwner: async () => world.isOwner,
      fetchConfigGeneration: async () => 3,
      fetchStubStatus: async () => world.status,
    },
  }
  const parts = {
    files,
    nginx,
    controlClient,
    flags: { 'reload-drain': 200, 'dynamic-configuration-retries': 2 },
    log: { warn: () => {} },
    prepareReload: () => world.onPrepare?.(),
  }
  const handover = createConfigLoader(parts)
  const apply = (change = {}) =>
    handover
      .reload({ text, files: [], data: { routes: {}, certificates: 'keys' }, isForeign: false, ...change })
      .then(() => world.calls.splice(0))
  writeFileSync(join(runDir, 'control/id.sock'), '')
  expect(await apply()).toEqual(['load 600:', 'take over'])
  return { world, parts, apply, handover }
}

it('rejects a reload after another controller has taken over, unless the reload takes nginx back', async () => {
  const { world, parts, apply, handover } = await obedient()
  world.isOwner = false
  await expect(apply()).rejects.toMatchObject({ status: takenOverStatus })
  expect(await apply({ isForeign: true, text: `${text}lua_shared_dict a 1m;` })).toEqual([
    'push {"certificates":"keys","routes":{}}',
    'load 600: 600:{"certificates":"keys","generation":3}',
    'sleep 500',
    'take over',
  ])
  handover.amendReload({ late: '1' }, [])
  expect([parts.files.sharedDictSeedFile, parts.files.routesFile].filter(existsSync)).toEqual([])
})

it('rejects a reload if another controller takes over during the wait for old workers', async () => {
  const { world, apply } = await obedient()
  world.onPrepare = () => {
    world.isOwner = false
  }
  await expect(apply()).rejects.toMatchObject({ status: takenOverStatus })
  expect(world.calls).toEqual([])
})

it('drains connections before a reload unless --reload-drain is 0, and reloads even if the drain fails', async () => {
  const { world, parts, apply } = await obedient()
  world.status = 'Active connections: 12'
  expect(await apply()).toEqual(['drain 1200', 'sleep 200', 'load 600:'])
  parts.flags['reload-drain'] = 0
  expect(await apply()).toEqual(['load 600:'])
  parts.flags['reload-drain'] = 200
  parts.controlClient.drainKeepAlive = () => Promise.reject(new Error('no answer'))
  expect(await apply()).toEqual(['load 600:'])
})

it('drains again for a reload during a drain, even if no client is connected', async () => {
  const { world, apply } = await obedient()
  const now = vi.spyOn(systemClock, 'nowMs').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  world.status = 'Active connections: 12'
  await apply()
  world.status = 'Active connections: 1'
  expect(await apply()).toEqual(['drain 1200', 'sleep 200', 'load 600:'])
  now.mockReturnValue(1200)
  expect(await apply()).toEqual(['load 600:'])
})

it('keeps a password file for one reload after it is last used', async () => {
  const { parts, apply } = await obedient()
  const present = []
  for (const files of [[{ name: 'passwd-1', content: 'a:b', isSecret: true }], [], []]) {
    await apply({ files })
    present.push(existsSync(join(parts.files.filesDir, 'passwd-1')))
  }
  expect(present).toEqual([true, true, false])
})

it.each([
  ['succeeds on the retry after one failure', [500], 1, ['sleep 1000', 'done']],
  ['gives up after two retries', [500, 500, 500], 1, ['sleep 1000', 'sleep 1300', 'failed']],
  ['does not retry after another controller has taken over', [takenOverStatus], 1, ['failed']],
  ['does not retry after nginx has exited', [500], undefined, ['failed']],
])('retryPush %s', async (_, statuses, pid, calls) => {
  const { world, parts } = await obedient()
  const attempt = vi.fn()
  for (const status of statuses) attempt.mockRejectedValueOnce(new PushError('no', status))
  const result = await retryPush({ ...parts, nginx: { pid } }, attempt).then(
    () => 'done',
    () => 'failed',
  )
  expect([...world.calls, result]).toEqual(calls)
})
