// Gets a configuration and its routes into nginx: a start, or a reload of one that runs.

import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type Log, systemClock } from '@kubewire/daemon-kit'
import type { DataChange, IngressFlags } from '@kubewire/nginx-gen'
import type { ReloadRequest, SyncPort } from '@kubewire/nginx-gen/internal'
import { type HandoverStep, handoverSteps } from '@kubewire/nginx-gen/internal'
import { waitForConfig, withConfigId } from '../nginx/config-id.ts'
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
/** A master that fails to load tells nobody. A large configuration gets more time, by how long its test took. */
const loadLimitMs = (testMs: number): number => 30_000 + 3000 * Math.floor(testMs / 1000)

/** What a reload that is under way leaves for the new workers. */
interface Handed {
  /** Lines of the routes file that are not written yet. */
  lines: string[] | undefined
  readonly files: Set<string>
}

/** Creates the functions that start or reload nginx. */
export function createHandover(
  parts: NginxParts,
  testMs: () => number = () => 0,
): Pick<SyncPort, 'reload' | 'amendReload'> {
  const { files, nginx, push } = parts
  const drainConnections = createDrain(parts)
  let previousFiles: ReadonlySet<string> = new Set()
  let current: Handed | undefined
  /** After a reload that failed, the file no longer says what nginx runs. */
  let textBefore: string | undefined
  const load = async (
    { text, data: { routes: _, ...data }, isForeign, ...request }: ReloadRequest,
    handed: Handed,
  ): Promise<void> => {
    const loadBy = async (act: () => Promise<void>): Promise<void> => {
      const config = withConfigId(text, files.runDir)
      await files.writeConfig(config.text)
      await act()
      await waitForConfig(nginx, files.runDir, config.id, loadLimitMs(testMs()))
    }
    const steps: Record<HandoverStep, () => unknown> = {
      'remove-sockets': () => files.removeSockets(),
      'check-owner': async () => {
        if (!(await push.isOwner())) throw new PushError('another controller has taken over', takenOver)
      },
      'push-data': () => push.pushChange({ ...data, routes: {} }),
      'write-files': async () => {
        await files.writeFiles(request.files)
        writeFileSync(files.routesFile, (handed.lines ?? []).join(''), { mode: 0o600 })
        handed.lines = undefined
      },
      seed: async () =>
        writeFileSync(files.seedFile, JSON.stringify({ ...data, generation: await push.generation() }), {
          mode: 0o600,
        }),
      start: () => loadBy(() => nginx.start(files.configFile)),
      reload: () => loadBy(() => drainConnections().then(nginx.reload)),
      'await-old-workers': () => systemClock.sleep(oldWorkersMs),
      'take-over': () => push.takeOver(),
    }
    textBefore = nginx.pid === undefined ? undefined : (textBefore ?? readFileSync(files.configFile, 'utf8'))
    const running = textBefore === undefined ? undefined : { text: textBefore, isForeign }
    for (const step of handoverSteps(text, running)) await steps[step]()
    textBefore = undefined
  }
  return {
    reload: async (request) => {
      const handed = { lines: linesOf(request.data.routes), files: new Set(request.files.map(({ name }) => name)) }
      current = handed
      try {
        await load(request, handed)
      } finally {
        current = undefined
        for (const file of [files.routesFile, files.seedFile]) rmSync(file, { force: true })
      }
      // The old workers may still read a password file.
      files.removeFilesExcept(new Set([...handed.files, ...previousFiles]))
      previousFiles = handed.files
    },
    amendReload: (routes, more) => {
      if (current === undefined) return
      for (const { name } of more) current.files.add(name)
      if (Object.keys(routes).length === 0) return
      if (current.lines === undefined) appendFileSync(files.routesFile, linesOf(routes).join(''))
      else current.lines = current.lines.concat(linesOf(routes))
    },
  }
}

function linesOf(routes: DataChange['routes']): string[] {
  return Object.entries(routes).map((entry) => `${JSON.stringify(entry)}\n`)
}

/** A reload closes idle connections, and loses a request that is on its way. So responses first ask clients to reconnect. */
function createDrain({ push, flags, log }: NginxParts): () => Promise<void> {
  let drainsUntilMs = Number.NEGATIVE_INFINITY
  return async () => {
    const drainMs = flags['reload-drain']
    if (drainMs <= 0) return
    try {
      // During the drain of the reload before, every client may be between two connections.
      const isDraining = systemClock.nowMs() < drainsUntilMs
      // This request is one of the connections.
      if (!isDraining && Number(/Active connections: (\d+)/.exec(await push.status())?.[1] ?? 0) <= 1) return
      // The old workers go on for as long as the new ones take to start.
      await push.drain(drainMs + 1000)
      drainsUntilMs = systemClock.nowMs() + drainMs + 1000
      await systemClock.sleep(drainMs)
    } catch (error) {
      log.warn('connections are not drained before the reload', { error: error instanceof Error ? error.message : '' })
    }
  }
}

/** Retries after 1 s, then 1.3 times as long each time (ingress-nginx 1.15, dynamic configuration back-off). */
export async function retryPush(
  parts: NginxParts,
  attempt: () => Promise<void>,
  onRetry?: (error: unknown) => void,
): Promise<void> {
  let delayMs = 1000
  for (let left = parts.flags['dynamic-configuration-retries']; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      // The next sync restarts an nginx that has exited.
      const isOver = parts.nginx.pid === undefined || (error instanceof PushError && error.status === takenOver)
      if (left <= 0 || isOver) throw error
      onRetry?.(error)
      parts.log.warn('failed to push data to nginx, retrying', {
        error: error instanceof Error ? error.message : '',
      })
    }
    await systemClock.sleep(delayMs)
    delayMs *= 1.3
  }
}
