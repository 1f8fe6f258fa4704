// Gets a configuration and its routes into nginx: a start, or a reload of one that runs.

import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type Log, systemClock } from '@kubewire/daemon-kit'
import type { IngressFlags } from '@kubewire/nginx-gen'
import type { ReloadRequest } from '@kubewire/nginx-gen/internal'
import { type DataPush, PushError, takenOver } from '../nginx/data-push.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import type { NginxProcess } from '../nginx/nginx-process.ts'

/** The means to control nginx. */
export interface NginxParts {
  readonly files: NginxFiles
  readonly nginx: NginxProcess
  readonly push: DataPush
  readonly flags: IngressFlags
  readonly log: Log
}

/** Old workers accept connections for 100 ms after the new ones start (ngx_master_process_cycle). */
const oldWorkersMs = 500

/** Creates the function that starts or reloads nginx. */
export function createHandover(parts: NginxParts): (request: ReloadRequest) => Promise<void> {
  const { files, nginx, push } = parts
  let previousFiles: readonly string[] = []
  return async ({ text, data: { routes, ...data }, isForeign, ...request }) => {
    const isStart = nginx.pid === undefined
    if (!isStart && !isForeign && !(await push.isOwner()))
      throw new PushError('another controller has taken over', takenOver)
    const isResized = !isStart && dictionariesOf(readFileSync(files.configFile, 'utf8')) !== dictionariesOf(text)
    const generation = isStart ? 0 : await push.generation()
    if (isStart) files.removeSockets()
    else if (isForeign) await push.pushChange({ ...data, routes: {} })
    await files.writeFiles(request.files)
    try {
      const lines = Object.entries(routes).map((entry) => `${JSON.stringify(entry)}\n`)
      writeFileSync(files.routesFile, lines.join(''), { mode: 0o600 })
      if (isResized) writeFileSync(files.seedFile, JSON.stringify({ ...data, generation }), { mode: 0o600 })
      await files.writeConfig(text)
      if (isStart) await nginx.start(files.configFile)
      else await drainConnections(parts).then(nginx.reload)
      await waitForGeneration(parts, generation + 1)
    } finally {
      for (const file of [files.routesFile, files.seedFile]) rmSync(file, { force: true })
    }
    // An old worker would put a push into its old dictionaries, or handle it with the code of another release.
    if (isResized || isForeign) await systemClock.sleep(oldWorkersMs)
    if (isStart || isResized || isForeign) await push.takeOver()
    // The old workers may still read a password file.
    const names = request.files.map(({ name }) => name)
    files.removeFilesExcept(new Set([...names, ...previousFiles]))
    previousFiles = names
  }
}

function dictionariesOf(text: string): string | undefined {
  return text.match(/^ *lua_shared_dict .*/gm)?.join()
}

/** A reload closes idle connections, and loses a request that is on its way. So responses first ask clients to reconnect. */
async function drainConnections({ push, flags, log }: NginxParts): Promise<void> {
  const drainMs = flags['reload-drain']
  try {
    // This request is one of the connections.
    if (drainMs <= 0 || Number(/Active connections: (\d+)/.exec(await push.status())?.[1] ?? 0) <= 1) return
    // The old workers go on for as long as the new ones take to start.
    await push.drain(drainMs + 1000)
    await systemClock.sleep(drainMs)
  } catch (error) {
    log.warn('connections are not drained before the reload', { error: error instanceof Error ? error.message : '' })
  }
}

const generationLimitMs = 60_000

/** A new nginx of a small configuration is there after 20 ms. */
const generationPollMs = 3

async function waitForGeneration({ nginx, push }: NginxParts, wanted: number): Promise<void> {
  const untilMs = systemClock.nowMs() + generationLimitMs
  for (;;) {
    const found = await push.generation().catch(() => 0)
    if (found >= wanted) return
    if (nginx.pid === undefined) throw new Error('nginx exited before it loaded the new configuration')
    if (systemClock.nowMs() > untilMs) throw new Error('nginx did not load the new configuration within a minute')
    await systemClock.sleep(generationPollMs)
  }
}

/** Retries after 1 s, then 1.3 times as long each time (ingress-nginx 1.15, dynamic configuration back-off). */
export async function retryPush(parts: NginxParts, attempt: () => Promise<void>): Promise<void> {
  let delayMs = 1000
  for (let left = parts.flags['dynamic-configuration-retries']; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      // The next sync restarts an nginx that has exited.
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
