// Tests the control of nginx processes against shell scripts that imitate nginx's process titles.

import childProcess from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@kubewire/daemon-kit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withConfigId } from './config-id.ts'
import { detectNginxVersion } from './nginx-commands.ts'
import { killProcessGroup, listWorkers, readProcessTitle, waitForExit } from './nginx-proc.ts'
import { createNginxProcess } from './nginx-process.ts'
import { createOldWorkerLimiter } from './old-workers.ts'
import { findRunningNginx } from './running-nginx.ts'

// The code under test reads /proc.
const it = test.runIf(process.platform === 'linux')
const [current, old] = ['nginx: worker process', 'nginx: worker process is shutting down']

function create(script) {
  const runDir = mkdtempSync(join(tmpdir(), 'kubewire-processes-'))
  const [binary, file] = [join(runDir, 'nginx'), join(runDir, 'nginx.conf')]
  const onExit = vi.fn()
  writeFileSync(binary, `#!/bin/bash\n${script}`, { mode: 0o755 })
  onTestFinished(() => rmSync(runDir, { recursive: true }))
  return { runDir, file, onExit, nginx: createNginxProcess({ binary, runDir, onExit }) }
}

/** Starts a fake master that ignores SIGQUIT, with workers that have these process titles. */
async function start(...titles) {
  const children = titles.map((title) => `(exec -a '${title}' sleep 300) &`).join('\n')
  const made = create(
    `trap '' QUIT\necho $$ > "$2/nginx.pid"\n${children}\nexec -a "nginx: master process $2" sleep 300`,
  )
  await made.nginx.start(made.file)
  const { pid } = made.nginx
  onTestFinished(() => killProcessGroup(pid))
  await vi.waitUntil(
    () => listWorkers(pid).length === titles.length && readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith('nginx'),
    { timeout: 60_000, interval: 5 },
  )
  return { ...made, pid, workers: listWorkers(pid).map((one) => one.pid) }
}

it('a failed nginx -t returns the message and line, and a killed one throws', async () => {
  const test = (script, { nginx, file } = create(script)) => nginx.testConfig(file)
  expect(await test('[ "$1" = -t ]')).toBeUndefined()
  expect(await test('echo "nginx: [emerg] 12#12: unknown directive in $6:42" >&2; exit 1')).toEqual({
    message: 'unknown directive in nginx.conf:42',
    line: 42,
  })
  expect(await test('echo crashed >&2; exit 2')).toEqual({ message: 'crashed', line: undefined })
  for (const signal of ['KILL', 'TERM']) await expect(test(`kill -${signal} $$`)).rejects.toThrow(signal)
})

it('reports a crashed master, and kills its workers', async () => {
  const { nginx, pid, workers, onExit } = await start(current)
  expect(nginx.hasOldWorkers()).toBe(false)
  process.kill(pid, 'SIGKILL')
  await waitForExit(workers[0])
  expect([nginx.pid, onExit.mock.calls]).toEqual([undefined, [['SIGKILL']]])
})

it('kills the workers of a master that dies during quit', async () => {
  const { nginx, pid, workers, onExit } = await start(old)
  const quitting = nginx.quit(600_000)
  process.kill(pid, 'SIGKILL')
  await quitting
  await vi.waitUntil(() => readProcessTitle(workers[0]) === '', 20_000)
  expect(onExit).not.toHaveBeenCalled()
})

it('quit kills nginx at the time limit, and does not report an unexpected exit', async () => {
  const { nginx, workers, onExit } = await start(old, current)
  expect(nginx.hasOldWorkers()).toBe(true)
  await nginx.quit(10)
  await Promise.all(workers.map(waitForExit))
  expect([nginx.pid, onExit.mock.calls]).toEqual([undefined, []])
})

it.each([
  [[old, current], false],
  [[old], true],
  [[], false],
])('findRunningNginx finds a master with the workers %j, with isQuitting=%s', async (titles, isQuitting) => {
  const { runDir, file, pid } = await start(...titles)
  writeFileSync(file, withConfigId('http {\n}\n', runDir).text)
  // No worker confirms the configuration ID, so the file may never have been loaded.
  expect(await findRunningNginx(runDir)).toEqual({ pid, isQuitting, configText: undefined })
})

it('findRunningNginx ignores a PID file that is invalid or names another process', async () => {
  const [{ runDir }, other] = [create(''), await start(current)]
  for (const pid of ['', 'x', process.pid, other.pid]) {
    writeFileSync(join(runDir, 'nginx.pid'), String(pid))
    expect(await findRunningNginx(runDir)).toBeUndefined()
  }
})

it('keeps old workers until they exceed the memory budget, then stops one with a log line and a metric', async () => {
  const { pid, workers } = await start(old, old, current)
  const [warn, recordOldWorkers] = [vi.fn(), vi.fn()]
  const { enforceLimits } = createOldWorkerLimiter(
    { log: { warn }, controllerMetrics: { recordOldWorkers } },
    () => false,
  )
  const limit = vi.spyOn(process, 'constrainedMemory')
  onTestFinished(() => limit.mockRestore())
  for (const bytes of [0, 2 ** 64, 2 ** 20]) {
    limit.mockReturnValue(bytes)
    enforceLimits([pid], '0')
  }
  await waitForExit(workers[0])
  enforceLimits([], '0')
  expect(listWorkers(pid).map((one) => one.pid)).toEqual(workers.slice(1))
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { pid: workers[0], budgetBytes: 0 }]])
  expect(recordOldWorkers.mock.calls).toEqual([
    [2, 0],
    [2, 0],
    [1, 1],
    [0, 0],
  ])
})

it('orders an old worker that polls the controller to stop, and sends SIGTERM only if it is still running after 5 s', async () => {
  const { pid, workers } = await start(old, old, current)
  const reporting = { log: { warn: vi.fn() }, controllerMetrics: { recordOldWorkers: vi.fn() } }
  const { enforceLimits, isStopping } = createOldWorkerLimiter(reporting, () => true)
  const spies = [vi.spyOn(process, 'constrainedMemory'), vi.spyOn(performance, 'now'), vi.spyOn(process, 'kill')]
  onTestFinished(() => void spies.map((spy) => spy.mockRestore()))
  const [limit, now, kill] = spies
  limit.mockReturnValue(2 ** 20)
  now.mockReturnValue(0)
  expect(enforceLimits([pid], '0').map((one) => one.pid)).toEqual([workers[1]])
  expect([workers.map(isStopping), kill.mock.calls]).toEqual([[true, false, false], []])
  now.mockReturnValue(5000)
  enforceLimits([pid], '0')
  expect(kill.mock.calls).toEqual([[workers[0], 'SIGTERM']])
})

it.each([
  { limitBytes: 2 ** 20, timeout: '0', remaining: 1 },
  { limitBytes: 2 ** 20, timeout: '240s', remaining: 2 },
  { limitBytes: 2 ** 31, timeout: '0', remaining: 2 },
  { limitBytes: 0, timeout: '0', remaining: 2 },
])(
  'prepareReload with %j stops only old workers of the reloading nginx',
  async ({ limitBytes, timeout, remaining }) => {
    const [reloading, other] = [await start(old, current), await start(old, current)]
    const reporting = { log: { warn: vi.fn() }, controllerMetrics: { recordOldWorkers: vi.fn() } }
    const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(limitBytes)
    onTestFinished(() => limit.mockRestore())
    await createOldWorkerLimiter(reporting, () => false).prepareReload(
      [reloading.pid, other.pid],
      timeout,
      reloading.pid,
    )
    expect([reloading, other].map(({ pid }) => listWorkers(pid).length)).toEqual([remaining, 2])
  },
)

it('prepareReload waits 6 s for a worker that does not exit, and only once', async () => {
  const { pid, workers } = await start(old, current)
  const reporting = { log: { warn: vi.fn() }, controllerMetrics: { recordOldWorkers: vi.fn() } }
  const { prepareReload } = createOldWorkerLimiter(reporting, () => true)
  let nowMs = 0
  const kill = vi.spyOn(process, 'kill').mockReturnValue(true)
  const spies = [
    kill,
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(2 ** 20),
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs),
    vi.spyOn(systemClock, 'sleep').mockImplementation(async (ms) => {
      nowMs += ms
    }),
  ]
  onTestFinished(() => void spies.map((spy) => spy.mockRestore()))
  await prepareReload([pid], '0', pid)
  await prepareReload([pid], '0', pid)
  expect([nowMs, kill.mock.lastCall]).toEqual([6000, [workers[0], 'SIGTERM']])
})

it('reloads with SIGHUP, quits with SIGQUIT, and reports a crash after the next start', async () => {
  const { nginx, file, onExit } = create(
    `exec >> "$4"\ntrap 'echo HUP' HUP\ntrap 'echo QUIT; exit' QUIT\necho up\nwhile [ -e "$4" ]; do sleep 0.02; done`,
  )
  const logged = (text) => vi.waitFor(() => expect(readFileSync(file, 'utf8')).toBe(text), 60_000)
  await nginx.start(file)
  await logged('up\n')
  nginx.reload()
  await logged('up\nHUP\n')
  await nginx.quit(60_000)
  expect(readFileSync(file, 'utf8')).toBe('up\nHUP\nQUIT\n')
  await nginx.start(file)
  killProcessGroup(nginx.pid)
  await vi.waitFor(() => expect(onExit.mock.calls).toEqual([['SIGKILL']]), 60_000)
})

it('reload and quit do not fail if an nginx that was taken over has just exited', async () => {
  const { nginx, pid, runDir } = await start(current)
  await nginx.quit(10)
  const takenOver = createNginxProcess({ runDir, onExit: vi.fn() }, pid)
  expect(takenOver.pid).toBe(pid)
  takenOver.reload()
  await takenOver.quit(60_000)
  expect(takenOver.pid).toBeUndefined()
})

it('reload and quit fail if sending the signal gives EPERM', async () => {
  const { nginx } = await start(current)
  const kill = vi.spyOn(process, 'kill').mockImplementation(() => {
    throw Object.assign(new Error('kill EPERM'), { code: 'EPERM' })
  })
  onTestFinished(() => kill.mockRestore())
  expect(nginx.reload).toThrow('EPERM')
  await expect(nginx.quit(60_000)).rejects.toThrow('EPERM')
})

it('writes the output of nginx -t, which quotes the configuration, with mode 0600', async () => {
  const { nginx, file } = create('')
  await nginx.testConfig(file)
  expect(statSync(`${file}.log`).mode & 0o777).toBe(0o600)
})

it('does not report the exit of an nginx after leave', async () => {
  const { nginx, pid, onExit } = await start()
  nginx.detach()
  killProcessGroup(pid)
  await vi.waitUntil(() => nginx.pid === undefined, 60_000)
  expect(onExit).not.toHaveBeenCalled()
})

it('runs nginx in the foreground with inherited output, and nginx -t with a timeout', async () => {
  const spawn = vi.spyOn(childProcess, 'spawn')
  syncBuiltinESMExports()
  onTestFinished(() => {
    spawn.mockRestore()
    syncBuiltinESMExports()
  })
  const { nginx, file } = create('')
  await nginx.testConfig(file)
  expect(spawn.mock.lastCall[2].timeout).toBe(120_000)
  await start()
  const [, args, { stdio }] = spawn.mock.lastCall
  expect([args.slice(-4), stdio]).toEqual([
    ['-e', 'stderr', '-g', 'daemon off;'],
    ['ignore', 'inherit', 'inherit'],
  ])
})

it('a missing binary has no version, and makes test and start reject', async () => {
  const { nginx, runDir, file } = create('')
  rmSync(join(runDir, 'nginx'))
  expect(await detectNginxVersion(join(runDir, 'nginx'))).toBeUndefined()
  await expect(nginx.testConfig(file)).rejects.toThrow('ENOENT')
  await expect(nginx.start(file)).rejects.toThrow('ENOENT')
  expect(nginx.pid).toBeUndefined()
})

it('findRunningNginx returns an unknown configuration if nginx.conf is missing', async () => {
  const { runDir, pid } = await start(current)
  expect(await findRunningNginx(runDir)).toEqual({ pid, isQuitting: false, configText: undefined })
})
