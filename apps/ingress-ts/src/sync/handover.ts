// Gets a configuration and its data into nginx: start, reload, or take-over of one that is running.

import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { systemClock } from '@kubewire/daemon-kit'
import { foundState, planUpdate } from '@kubewire/nginx-gen'
import type { WantedState } from '@kubewire/nginx-gen/quarantine'
import { PushError, takenOver } from '../nginx/data-push.ts'
import { workersOf } from '../nginx/running-nginx.ts'
import type { SyncParts } from './sync-parts.ts'

/** From one configuration of nginx to the next, and from another controller's nginx to ours. */
export function createHandover(parts: SyncParts): {
  /** Goes on with an nginx that runs already, where what it has read will do. */
  adopt(wanted: WantedState): Promise<WantedState | undefined>
  applyReload(wanted: WantedState, reasons: readonly string[], running: WantedState | undefined): Promise<void>
} {
  // What an nginx has read that another controller started, until we know what it holds.
  let { found } = parts
  const applyReload = async (
    wanted: WantedState,
    reasons: readonly string[],
    running: WantedState | undefined,
  ): Promise<void> => {
    const isStart = parts.nginx.pid === undefined
    const isOurs = !isStart && found === undefined
    if (isOurs && !(await parts.push.isOwner())) throw new PushError('another controller has taken over', takenOver)
    const isResized =
      !isStart && dictionariesOf(readFileSync(parts.files.configFile, 'utf8')) !== dictionariesOf(wanted.text)
    const oldWorkers = activeWorkers(parts)
    await swapConfig(parts, wanted, isStart, isResized)
    // The push cannot wait if the new workers lack a class of the old routes.
    if (wanted.classes.length === 0 || running?.classes.every((name) => wanted.rendered.includes(name)))
      await waitUntilExiting(parts, oldWorkers)
    if (!isOurs || isResized) await parts.push.takeOver()
    found = undefined
    await retryPush(parts, () => parts.push.pushAll(wanted.data))
    // The old routes may name a password file.
    parts.files.removeFilesExcept(new Set(wanted.files.map((file) => file.name)))
    parts.log.info(isStart ? 'nginx started' : 'nginx reloaded', { reasons: reasons.join('; ') })
    parts.onReload({ isAccepted: true, reasons })
  }
  const adopt = async (wanted: WantedState): Promise<WantedState | undefined> => {
    const state = found === undefined ? undefined : foundState(found, wanted)
    if (state === undefined || planUpdate(state, wanted).kind === 'reload') return undefined
    await parts.files.writeFiles(wanted.files)
    await parts.push.takeOver()
    await retryPush(parts, () => parts.push.pushAll(wanted.data))
    found = undefined
    parts.log.info('took over the running nginx without a reload', { pid: parts.nginx.pid })
    return state
  }
  return { adopt, applyReload }
}

function dictionariesOf(text: string): string | undefined {
  return text.match(/^ *lua_shared_dict .*/gm)?.join()
}

async function swapConfig(parts: SyncParts, wanted: WantedState, isStart: boolean, isResized: boolean): Promise<void> {
  const { files, nginx, push } = parts
  await files.writeFiles(wanted.files)
  await files.writeConfig(wanted.text)
  if (isStart) {
    files.removeSockets()
    await nginx.start(files.configFile)
    await waitForGeneration(parts, 1)
  } else {
    const before = await push.generation()
    if (isResized)
      writeFileSync(files.seedFile, JSON.stringify({ ...wanted.data, generation: before }), { mode: 0o600 })
    await drainConnections(parts)
    nginx.reload()
    await waitForGeneration(parts, before + 1).finally(() => rmSync(files.seedFile, { force: true }))
    // Old workers accept connections for 100 ms more (ngx_master_process_cycle), and would put pushes into the old dictionaries.
    if (isResized) await systemClock.sleep(500)
  }
}

// A reload closes connections that wait for their next request, and one that is on its way then is lost. Whoever asks
// within this time learns that the connection is over and opens another, where none is lost.
async function drainConnections({ push, drainMs, log }: SyncParts): Promise<void> {
  if (drainMs <= 0) return
  try {
    // The question itself is one.
    if (Number(/Active connections: (\d+)/.exec(await push.status())?.[1] ?? 0) <= 1) return
    // nginx takes its time to start the new workers; until the old ones end they go on saying it.
    await push.drain(drainMs + 1000)
    await systemClock.sleep(drainMs)
  } catch (error) {
    log.warn('connections are not drained before the reload', { error: error instanceof Error ? error.message : '' })
  }
}

const generationLimitMs = 60_000

/** A new nginx of a small configuration is there after 20 ms. */
const generationPollMs = 3

async function waitForGeneration({ nginx, push }: SyncParts, wanted: number): Promise<void> {
  const untilMs = systemClock.nowMs() + generationLimitMs
  for (;;) {
    const found = await push.generation().catch(() => 0)
    if (found >= wanted) return
    if (nginx.pid === undefined) throw new Error('nginx exited before it loaded the new configuration')
    if (systemClock.nowMs() > untilMs) throw new Error('nginx did not load the new configuration within a minute')
    await systemClock.sleep(generationPollMs)
  }
}

function activeWorkers({ nginx: { pid } }: SyncParts): readonly number[] {
  return pid === undefined ? [] : workersOf(pid).flatMap((worker) => (worker.isExiting ? [] : worker.pid))
}

const exitingLimitMs = 2000

/** Old workers lack the new settings classes, and follow the routing table until they begin to exit. */
async function waitUntilExiting(parts: SyncParts, workers: readonly number[]): Promise<void> {
  const untilMs = systemClock.nowMs() + exitingLimitMs
  while (systemClock.nowMs() < untilMs && activeWorkers(parts).some((pid) => workers.includes(pid)))
    await systemClock.sleep(10)
}

// 1 s, then 1.3 times as long each time (ingress-nginx 1.15, dynamic configuration back-off).
export async function retryPush(parts: SyncParts, attempt: () => Promise<void>): Promise<void> {
  let delayMs = 1000
  for (let left = parts.pushRetries; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      // An nginx that has ended takes nothing any more: it is started anew by the next sync.
      const isOver = parts.nginx.pid === undefined || (error instanceof PushError && error.status === takenOver)
      if (left <= 0 || isOver) throw error
      parts.log.warn('failed to push data to nginx, retrying', {
        error: error instanceof Error ? error.message : '',
      })
    }
    await systemClock.sleep(delayMs)
    delayMs *= 1.3
  }
}
